/** An app that writes without end. */
import { AdviceFollower } from './advice.ts';
import type { App } from './app.ts';
import { largeFile, sizeOf } from './fakes/file-sizes.ts';
import type { VolumeFiles } from './fakes/host.ts';
import type { SimMachine } from './machine.ts';
import { sleep } from './os/time.ts';
import type { World } from './world.ts';

export const LOG_FILE = 'app.log';
const BYTES_PER_SECOND = 20e6;
const ROOM_BYTES = 1.5e9;

export function volumeOf(app: App): VolumeFiles | undefined {
  return app.holder?.programs(app.name).flatMap(({ context }) => [...context.volumes.values()])[0];
}

/** Other files take the rest. */
export function leaveFree({ disk }: SimMachine, bytes = ROOM_BYTES): void {
  disk.otherFiles.set('other', (disk.otherFiles.get('other') ?? 0) + disk.space().freeBytes - bytes);
}

function appendToLog(app: App, bytes: number): void {
  const volume = volumeOf(app)!;
  volume.write(LOG_FILE, largeFile(sizeOf(volume.read(LOG_FILE)) + bytes));
}

/** Writes until the app is stopped, which must happen in time, in place, and to it alone. */
export async function runAway(world: World, app: App, write = appendToLog): Promise<void> {
  const fail = (text: string): void => world.history.fail('culprit-stops', text);
  const starts = (): string => world.apps.map((each) => each.starts.length).join();
  const startsBefore = starts();
  const others = world.apps.filter((each) => each !== app && world.serves(each));
  world.history.note(`${app.name} writes without end`);
  app.wanted = 'unknown';
  while (app.holder!.programs(app.name).length > 1) {
    write(app, BYTES_PER_SECOND);
    const full = world.members.find(({ disk }) => disk.space().freeBytes < 100e6);
    if (full !== undefined) return fail(`the disk of ${full.name} is full`);
    await sleep(1_000);
  }
  await sleep(20_000);
  if (starts() !== startsBefore || !others.every((each) => world.serves(each)))
    fail('an app has started again, or another has stopped');
  const { out } = await world.robonet('status');
  world.history.note(`status:\n${out}`);
  if (!out.includes(`${app.name} was stopped`)) fail(`status does not name ${app.name}`);
}

/** The printed steps must free the space on every node, and start the app. */
export async function cleanUp(world: World, app: App): Promise<void> {
  const follower = new AdviceFollower(world);
  const hasLog = ({ disk }: SimMachine): boolean =>
    disk.stored(app.name).some(({ volumes }) => volumes.values().some((files) => sizeOf(files.get(LOG_FILE)) > 150e6));
  const isDone = async (): Promise<boolean> => {
    await follower.step(({ code }) => code === 'SERVICE_FILLS_DISK');
    return world.serves(app) && !world.members.some(hasLog);
  };
  if (!(await world.until(isDone, 120_000, 8_000)))
    world.history.fail('advice-recovers', `after a full disk:\n${(await world.robonet('status')).out}`);
  app.wanted = 'running';
}

export async function playRunaway(world: World, app: App): Promise<void> {
  const end = world.faults.begin(world.members, 'runaway');
  for (const machine of world.members) leaveFree(machine);
  await runAway(world, app);
  await cleanUp(world, app);
  for (const { disk } of world.members) disk.otherFiles.clear();
  end();
}
