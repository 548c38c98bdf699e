/** Chromium on the network of a lab host. It resolves `.local` by multicast DNS, and no other name. */
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Browser, chromium } from 'playwright-core';
import { runChecked } from '../lab/command.ts';
import type { Host } from '../lab/host/host.ts';
import { LAB_DIRECTORY } from '../lab/outer-namespace.ts';

const RESOLVER = join(import.meta.dirname, 'mdns-resolver.ts');

/** `authority` is the PEM certificate that the owner has installed. */
export async function launchPhone(host: Host, authority: string): Promise<Browser> {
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
HOME=${home} exec /usr/bin/chromium "$@"' sh "$@"
`;
  writeFileSync(join(home, 'chromium'), script, { mode: 0o755 });
  const args = [
    '--no-proxy-server',
    '--disable-gpu',
    '--disable-background-networking',
    '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE *.local',
  ];
  const browser = await chromium.launch({ executablePath: join(home, 'chromium'), args });
  return browser.on('disconnected', () => resolver.child.kill());
}
