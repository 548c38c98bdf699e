/** Images for the tests, and what the LAN needs beside boards: somebody who gives out addresses. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type RunningCommand, runChecked, startCommand } from '../lan/lab/command.ts';

/** Where `npm run test:images` has put the images. */
export const IMAGES = process.env['ROBONET_IMAGES'] ?? join(import.meta.dirname, '../../dist/images');

/** The router serves the release folder of the tests. */
export const RELEASE_URL = 'http://10.77.0.1:8080/served/';

/** The image of a recipe, as it was built. */
export function imageOf(name: 'robonet-raspberry-pi' | 'robonet-mini-pc'): string {
  const path = join(IMAGES, `${name}.img`);
  if (!existsSync(path)) throw new Error(`${path} is missing; \`npm run test:images\` builds it first`);
  return path;
}

/** A router's part: addresses for who asks. Ends with the test. */
export async function serveAddresses(bridge: string, folder: string): Promise<RunningCommand> {
  await runChecked(['ip', 'addr', 'add', '10.77.0.1/24', 'dev', bridge]);
  const words = [
    '--keep-in-foreground',
    '--conf-file=/dev/null',
    '--port=0',
    `--interface=${bridge}`,
    '--bind-interfaces',
    '--dhcp-range=10.77.0.100,10.77.0.200,1h',
  ];
  return startCommand(
    ['dnsmasq', ...words, `--dhcp-leasefile=${join(folder, 'leases')}`, '--pid-file=', '--user=root'],
    { timeoutMs: 4 * 3_600_000 },
  );
}
