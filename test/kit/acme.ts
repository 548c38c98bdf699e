/** A certificate authority (pebble) and the name server of home.test (Knot). */
import { randomBytes, X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { selfSignedCertificate } from '#agent/platform/http/certificate.ts';

interface Options {
  readonly address: string;
  readonly lifetimeSeconds: number;
  readonly ports?: { readonly dns: number; readonly acme: number; readonly management: number };
}

/** Writes their files. The caller starts `commands`. */
export function acmeServers({
  address,
  lifetimeSeconds,
  ports = { dns: 53, acme: 14_000, management: 15_000 },
}: Options) {
  const folder = mkdtempSync(join(tmpdir(), 'acme-'));
  const write = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const secret = randomBytes(32).toString('base64');
  const zone = write('zone', `$TTL 1\n@ SOA ns admin 1 60 60 600 1\n@ NS ns\nns A ${address}\n*.taken A 192.0.2.1\n`);
  const knot = `server:
  listen: ${address}@${ports.dns}
  rundir: ${folder}
database:
  storage: ${folder}
key:
  - id: acme
    algorithm: hmac-sha256
    secret: ${secret}
acl:
  - id: update
    key: acme
    action: update
zone:
  - domain: home.test
    file: ${zone}
    acl: update
`;
  const pair = join(folder, 'pebble.pem');
  const ca = new X509Certificate(selfSignedCertificate(pair, [address], [])).toString();
  const pebble = {
    listenAddress: `${address}:${ports.acme}`,
    managementListenAddress: `${address}:${ports.management}`,
    certificate: pair,
    privateKey: pair,
    certificateValidityPeriod: lifetimeSeconds,
  };
  const dns = `${address}:${ports.dns}`;
  return {
    ca,
    dns,
    token: `hmac-sha256:acme:${secret}`,
    directory: `https://${pebble.listenAddress}/dir`,
    rootUrl: `https://${pebble.managementListenAddress}/roots/0`,
    commands: [
      ['knotd', '-c', write('knot.conf', knot)],
      [
        'env',
        'PEBBLE_VA_NOSLEEP=1',
        'PEBBLE_AUTHZREUSE=0',
        'pebble',
        '-config',
        write('pebble.json', JSON.stringify({ pebble })),
        '-dnsserver',
        dns,
      ],
    ],
    write,
    remove: () => rmSync(folder, { recursive: true, force: true }),
  };
}
