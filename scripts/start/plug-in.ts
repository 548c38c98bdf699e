/** The demonstration's fourth Pi, which a provisioning node adds to the mesh automatically. */
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Host } from '#test/lan/lab/host/host.ts';
import type { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { robonetOk } from '#test/lan/stage/documents.ts';
import { enableControllers, USER } from './hosts.ts';
import { note, seconds, show, strong } from './screen.ts';

const NAME = 'pi-garage';
const WATCH_OPTIONS = ['--policy', 'known-vendor', '--user', USER, '--verify', '--every', '5s'];

interface Role {
  readonly publicKey: string;
  readonly reports: readonly string[];
}

/**
 * Adds a blank Pi to the LAN, waits until the laptop has provisioned it automatically, and returns it. Automatic
 * provisioning is then turned off, so that its scans do not slow the later steps.
 */
export async function plugIn(lab: Lab, laptop: Host): Promise<Host> {
  const readRole = async (): Promise<Role> => (await robonetOk<{ role: Role }>(laptop, ['colonize'])).role;
  const reports = async (): Promise<string> => (await readRole()).reports.join('\n');

  await show(laptop, 'robonet', 'colonize', 'on', '--on', laptop.name, '--', ...WATCH_OPTIONS);
  const { publicKey } = await readRole();
  const addKey = (root: string): Promise<void> =>
    appendFile(join(root, 'home', USER, '.ssh/authorized_keys'), `\n${publicKey}\n`);

  note(`${NAME} has that SSH key and no roboNet. It is plugged in now.`);
  const pluggedAt = performance.now();
  const pi = await lab.addHost({ name: NAME, kind: 'full', maker: 'raspberry-pi', alterations: [addKey] });
  await enableControllers(pi);
  await waitFor(`${NAME} has joined`, { withinMs: 240_000, everyMs: 2_000, evidence: reports }, async () =>
    (await reports()).includes('is a member'),
  );
  note(strong(`${NAME} has joined by itself after ${seconds(performance.now() - pluggedAt)}.`));
  await show(laptop, 'robonet', 'colonize', 'off');
  return pi;
}
