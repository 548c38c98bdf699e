/** Chromium or Firefox on the network of a lab host. It resolves `.local` by multicast DNS, and no other name. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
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
  // The panel takes the focus, and the keyboard then presses no button of the page.
  'browser.download.alwaysOpenPanel': false,
};

/** `authority` is the PEM certificate that the owner has installed. Without `resolvesNames`, it has only IP addresses. */
export async function launchPhone(
  host: Host,
  authority: string,
  program: 'chromium' | 'firefox-esr' = 'chromium',
  { resolvesNames = true } = {},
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
  const resolver = resolvesNames
    ? host.startOnNetwork([process.execPath, RESOLVER, host.address], { timeoutMs: 2 ** 31 - 1 })
    : undefined;
  if (resolver !== undefined) await once(resolver.child.stdout ?? resolver.child, 'data');
  writeFileSync(join(home, 'nsswitch.conf'), 'hosts: dns\n');
  writeFileSync(join(home, 'resolv.conf'), 'nameserver 127.0.0.2\noptions no-aaaa timeout:2\n');
  const port = program === 'chromium' ? '' : `shift; set -- --remote-debugging-port=${await forwardPort(host)} "$@"`;
  // `ip netns exec` gives the browser mounts of its own.
  const script = `#!/bin/sh
${port}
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
    `--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE ${resolvesNames ? '*.local' : '10.*'}`,
  ];
  // This channel speaks WebDriver BiDi, which an unpatched Firefox has. Its profile holds the certificates.
  // Playwright 1.66 needs a command that Firefox 153 lacks.
  const options = { executablePath, channel: 'moz-firefox', firefoxUserPrefs: FIREFOX_PREFERENCES };
  const browser =
    program === 'chromium'
      ? await chromium.launch({ executablePath, args })
      : (await firefox.launchPersistentContext(database, options)).browser()!;
  return browser.on('disconnected', () => resolver?.child.kill());
}

/** Playwright connects to Firefox on loopback. Returns a port that leads to the same one on the host's loopback. */
async function forwardPort({ description }: Host): Promise<number> {
  const server = createServer((socket) => {
    const script = `process.stdin.pipe(net.connect(${port}, '127.0.0.1').setNoDelay()).pipe(process.stdout)`;
    const relay = spawn('ip', ['netns', 'exec', description.namespace, process.execPath, '-e', script]);
    relay.stdout
      .pipe(socket.setNoDelay().on('error', () => relay.kill()))
      .pipe(relay.stdin.on('error', () => socket.destroy()));
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  const { port } = server.address() as AddressInfo;
  return port;
}
