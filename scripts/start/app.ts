/** The demonstration's app: the example Compose file, a record written by name, and a power cut of the app's node. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { EXIT } from '#core/errors/exit-codes.ts';
import { appsTree } from '#test/lan/lab/base-tree.ts';
import { debianImages } from '#test/lan/lab/debian-images.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import type { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { robonetOk } from '#test/lan/stage/documents.ts';
import { startRegistry } from '#test/lan/stage/registry.ts';
import { USER } from './hosts.ts';
import { note, seconds, show, showEnd, strong } from './screen.ts';

const EXAMPLE = join(import.meta.dirname, '../../docs/examples/feeds/compose.yaml');
const PASSWORD = 'demonstration';
const CURL = ['curl', '-fsS', '-u', `admin:${PASSWORD}`, 'http://feeds.local/v1/categories'];
const RECORD = 'Written at the start';
const LAST_RECORD = 'Written just before the power cut';
const BAD_UPDATE = `services:
  db:
    command: [sh, -c, 'rm -r /var/lib/postgresql/data/*; echo the migration failed; exit 1']
`;

export interface Surroundings {
  /** The host that stands for a phone. It has curl and avahi, but no roboNet. */
  readonly phone: Host;
  readonly nas: Host;
  /** The address of the container image registry on `nas`. */
  readonly registry: string;
}

export interface Volume {
  readonly holder: string;
  readonly copies: readonly { readonly node: string; readonly isComplete?: boolean }[];
}

/**
 * Starts the phone, and a NAS with a container image registry. Call it after the scan, which would provision these
 * hosts too.
 */
export async function startSurroundings(lab: Lab): Promise<Surroundings> {
  const phone = await lab.addHost({ name: 'phone', base: await appsTree() });
  const nas = await lab.addHost({
    name: 'nas',
    kind: 'full',
    programs: { 'docker-registry': '/usr/bin/docker-registry' },
  });
  const [registry, images] = await Promise.all([startRegistry(nas), debianImages()]);
  await registry.push(await readFile(images.miniflux), 'miniflux/miniflux:latest');
  await registry.push(await readFile(images.postgres), 'library/postgres:17-alpine');
  return { phone, nas, registry: registry.address };
}

export async function deployApp(laptop: Host, { phone, registry }: Surroundings): Promise<void> {
  const env = `REGISTRY=${registry}\nDB_PASSWORD=${PASSWORD}\nADMIN_PASSWORD=${PASSWORD}\n`;
  for (const [name, stdin] of Object.entries({ 'compose.yaml': await readFile(EXAMPLE, 'utf8'), '.env': env }))
    await laptop.check(['sh', '-c', 'cd && mkdir -p feeds && cat >"feeds/$0"', name], { user: USER, stdin });
  await show(laptop, 'robonet', 'config', 'set', 'images.insecure', registry);
  await showEnd(laptop, 'robonet app up feeds --yes', { lines: 4 });
  await served(phone);
  await show(phone, ...CURL, '-w', '\\n', '-d', JSON.stringify({ title: RECORD }));
}

/** Returns the kernel feature that this computer lacks for replicated volumes, or undefined if it has all. */
export function missingForFailover(): string | undefined {
  if (!existsSync('/dev/loop-control')) return 'loop devices';
  return existsSync('/dev/btrfs-control') || existsSync('/sys/fs/btrfs') ? undefined : 'btrfs';
}

/**
 * Cuts the power of the registry and of the Pi that runs the app, and checks that the app fails over with its data.
 * Returns that Pi, which is still off.
 */
export async function cutPowerOfApp(laptop: Host, pis: readonly Host[], { phone, nas }: Surroundings): Promise<Host> {
  await nas.powerCut();
  const { value: holder } = await waitFor(
    'the standbys are complete',
    { withinMs: 180_000, everyMs: 1_000 },
    async () => {
      const [volume] = (await robonetOk<{ volumes: readonly Volume[] }>(laptop, ['volume', 'show', 'feeds'])).volumes;
      const hasCompleteStandby = volume?.copies.some(({ isComplete }) => isComplete === true) === true;
      return hasCompleteStandby && pis.find(({ name }) => name === volume.holder);
    },
  );
  note(`The registry is off. ${holder.name} loses power as soon as the app has confirmed one more record.`);
  await show(phone, ...CURL, '-w', '\\n', '-d', JSON.stringify({ title: LAST_RECORD }));
  const cutAt = performance.now();
  await holder.powerCut();
  await served(phone);
  note(strong(`http://feeds.local answers again ${seconds(performance.now() - cutAt)} after the power cut.`));
  await readRecord(phone, LAST_RECORD);
  return holder;
}

export async function failUpdate(laptop: Host, phone: Host): Promise<void> {
  note('The new version deletes the database, and exits.');
  await laptop.writeFile(`/home/${USER}/feeds/compose.override.yaml`, BAD_UPDATE);
  // The command fails, because the update is undone.
  await showEnd(laptop, 'robonet app up feeds --yes', { lines: 4, expected: EXIT.failed });
  await laptop.check(['rm', `/home/${USER}/feeds/compose.override.yaml`]);
  await readRecord(phone);
}

/** Ends the demonstration with an error if the app answers without the record. */
export async function readRecord(phone: Host, record = RECORD): Promise<void> {
  const answer = await served(phone);
  await show(phone, ...CURL, '-w', '\\n');
  if (!answer.includes(record)) throw new Error(`the app has lost the record "${record}"`);
}

async function served(phone: Host): Promise<string> {
  const { value } = await waitFor('feeds.local answers', { withinMs: 180_000, everyMs: 250 }, () =>
    phone.check([...CURL, '--max-time', '2']),
  );
  return value;
}
