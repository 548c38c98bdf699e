/** Chromium or Firefox on the network of a lab host. It resolves `.local` by multicast DNS, and no other name. */
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Browser, chromium, firefox } from 'playwright-core';
import { runChecked } from '../lab/command.ts';
import type { Host } from '../lab/host/host.ts';
import { LAB_DIRECTORY } from '../lab/outer-namespace.ts';

const RESOLVER = join(import.meta.dirname, 'mdns-resolver.ts');
const FIREFOX_PREFERENCES = {
  'network.proxy.type': 0,
  'network.trr.mode': 5,
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
  'network.dns.native_https_query': false,
};

/** `authority` is the PEM certificate that the owner has installed. */
export async function launchPhone(
  host: Host,
  authority: string,
  program: 'chromium' | 'firefox-esr' = 'chromium',
): Promise<Browser> {
  const home = mkdtempSync(join(LAB_DIRECTORY, 'phone-'));
  const database = join(home, '.pki/nssdb');
  mkdirSync(database, { recursive: true });
  writeFileSync(join(home, 'authority.pem'), authority);
  await runChecked(['certutil', '-d', `sql:${database}`, '-N', '--empty-password']);
  await runChecked([
    'certutil',
    '-d',
    `sql:${database}`,
    '-A',
    '-n',
    'mesh',
    '-t',
    'C,,',
    '-i',
    join(home, 'authority.pem'),
  ]);
  const resolver = host.startOnNetwork([process.execPath, RESOLVER, host.address], { timeoutMs: 2 ** 31 - 1 });
  await once(resolver.child.stdout ?? resolver.child, 'data');
  writeFileSync(join(home, 'nsswitch.conf'), 'hosts: dns\n');
  writeFileSync(join(home, 'resolv.conf'), 'nameserver 127.0.0.2\noptions no-aaaa timeout:2\n');
  // `ip netns exec` gives the browser mounts of its own.
  const script = `#!/bin/sh
exec ip netns exec ${host.description.namespace} sh -ec '
for file in nsswitch.conf resolv.conf; do mount --bind ${home}/$file /etc/$file; done
HOME=${home} exec /usr/bin/${program} "$@"' sh "$@"
`;
  const executablePath = join(home, program);
  writeFileSync(executablePath, script, { mode: 0o755 });
  const args = [
    '--no-proxy-server',
    '--disable-gpu',
    '--disable-background-networking',
    '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE *.local',
  ];
  // This channel speaks WebDriver BiDi, which an unpatched Firefox has. Its profile holds the certificates.
  const options = { executablePath, channel: 'moz-firefox', firefoxUserPrefs: FIREFOX_PREFERENCES };
  const browser =
    program === 'chromium'
      ? await chromium.launch({ executablePath, args })
      : (await firefox.launchPersistentContext(database, options)).browser()!;
  return browser.on('disconnected', () => resolver.child.kill());
}
