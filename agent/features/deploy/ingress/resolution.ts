/** Checks from this computer that the names of the mesh's domain lead to the mesh. */
import { randomBytes } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { findZone, targetsOf } from './acme/zone.ts';
import type { DomainSettings } from './https-records.ts';

export interface Resolution {
  readonly state: 'ok' | 'missing' | 'blocked' | 'elsewhere';
  readonly lines: readonly string[];
}

/**
 * Checks whether a name under the domain resolves to the mesh on this computer, and returns advice if not. `floating`
 * lists the mesh's floating addresses, which are also accepted.
 */
export async function checkResolution(
  settings: DomainSettings,
  addresses: readonly string[],
  floating: readonly string[],
): Promise<Resolution> {
  const { domain, resolver, provider, endpoint } = settings;
  // A random name cannot be in any DNS cache.
  const host = `check-${randomBytes(4).toString('hex')}.${domain}`;
  const isMesh = (targets: readonly string[]): boolean =>
    targets.length > 0 && targets.every((each) => addresses.includes(each) || floating.includes(each));
  const published = await findZone(domain, resolver, provider === 'rfc2136' ? endpoint : undefined)
    .then((zone) => targetsOf(zone, host))
    .catch((): string[] => []);
  const answers = await lookup(host, { all: true, family: 4 }).catch(() => []);
  const seen = answers.map(({ address }) => address).filter((address) => address !== '0.0.0.0');
  if (isMesh(seen)) return { state: 'ok', lines: [`*.${domain} leads to the mesh (${seen.sort().join(', ')}).`] };
  if (seen.length === 0 && isMesh(published))
    return {
      state: 'blocked',
      lines: [
        `The record *.${domain} is right, but this computer's DNS server does not return it.`,
        'Many routers drop answers with private addresses, as "DNS rebind protection".',
        `Add ${domain} to the exceptions of that setting; for dnsmasq and OpenWrt: rebind-domain-ok=/${domain}/`,
      ],
    };
  const found = seen.length === 0 ? 'does not resolve' : `leads to ${seen.join(', ')}`;
  return {
    state: seen.length === 0 ? 'missing' : 'elsewhere',
    lines: [
      `On this computer, *.${domain} ${found}. Your DNS provider or router needs:`,
      ...addresses.map((address) => `  *.${domain}.  60  IN  A  ${address}`),
    ],
  };
}
