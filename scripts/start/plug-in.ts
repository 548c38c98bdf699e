/** The demonstration's third Pi, which a provisioning node adds to the mesh automatically. */
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Host } from '#test/lan/lab/host/host.ts';
import type { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { robonetOk } from '#test/lan/stage/documents.ts';
import type { Volume } from './app.ts';
import { enableControllers, USER } from './hosts.ts';
import { note, seconds, show, strong } from './screen.ts';

const NAME = 'pi-kitchen';
const WATCH_OPTIONS = ['--user', USER, '--every', '5s'];

interface Role {
  readonly publicKey: string;
  readonly reports: readonly string[];
  readonly machines: readonly { readonly state: string }[];
}

/**
 * Adds a blank Pi to the LAN, waits until it has proved itself and is a confirmed node, and returns it. Automatic
 * provisioning is then turned off, so that its scans do not slow the later steps.
 */
export async function plugIn(lab: Lab, laptop: Host): Promise<Host> {
  // Only the admin sees the whole key line.
  const readRole = async (): Promise<Role> =>
    (await robonetOk<{ role: Role }>(laptop, ['colonize'], { user: USER })).role;
  const reports = async (): Promise<string> => (await readRole()).reports.join('\n');

  await show(laptop, 'robonet', 'colonize', 'on', '--on', laptop.name, '--', ...WATCH_OPTIONS);
  const { publicKey } = await readRole();
  const addKey = (root: string): Promise<void> =>
    appendFile(join(root, 'home', USER, '.ssh/authorized_keys'), `\n${publicKey}\n`);

  note(`${NAME} has that key line and no roboNet. It is plugged in now.`);
  const pluggedAt = performance.now();
  const pi = await lab.addHost({ name: NAME, kind: 'full', maker: 'raspberry-pi-4', alterations: [addKey] });
  await enableControllers(pi);
  await waitFor(`${NAME} has joined`, { withinMs: 240_000, everyMs: 2_000, evidence: reports }, async () =>
    (await readRole()).machines.some(({ state }) => state === 'confirmed'),
  );
  note(
    strong(
      `${NAME} has proved that it is yours, and joined by itself after ${seconds(performance.now() - pluggedAt)}.`,
    ),
  );
  await show(laptop, 'robonet', 'colonize', 'off');
  return pi;
}

/** Waits until the plugged-in Pi has the app's data, which shows that the mesh treats it as the owner's. */
export async function awaitCopy(laptop: Host, app: string): Promise<void> {
  const volumeOf = async (): Promise<Volume | undefined> =>
    (await robonetOk<{ volumes: readonly Volume[] }>(laptop, ['volume', 'show', app])).volumes[0];
  const evidence = async (): Promise<string> => JSON.stringify(await volumeOf());
  await waitFor(`${NAME} has the data of ${app}`, { withinMs: 180_000, everyMs: 1_000, evidence }, async () => {
    const { holder, copies = [] } = (await volumeOf()) ?? {};
    return holder === NAME || copies.some(({ node, isComplete }) => node === NAME && isComplete === true);
  });
  note(strong(`${NAME}, which was only plugged in, holds the data of ${app}.`));
}
