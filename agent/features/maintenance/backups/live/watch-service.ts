/** On the node that has an app's files: looks for changes, and takes a snapshot or pauses the app for a run. */
import { randomUUID } from 'node:crypto';
import { writtenPathsOf } from '#agent/features/deploy/services/public/host-data.ts';
import { serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import type { ApiContext } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { HOUR, MINUTE } from '#core/time/time.ts';
import { isWithin } from '../model/contents.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import type { JobSource } from '../restic/job.ts';
import { RESTIC } from '../restic/port.ts';
import { hostPathHere } from '../state/exporter.ts';
import { appOfHostPath, blobName, hostPathOf } from '../state/manifest.ts';
import { errors } from '../storage/errors.ts';
import { LIVE_FILES, type LiveFiles } from './port.ts';
import type { Observation, WatchRequest } from './schemas.ts';

/** How long a snapshot that nothing reads is kept, for a run that has ended without its last step. */
const UNUSED_MS = 30 * MINUTE;
export const SCAN_MS_MAX = 6 * HOUR;

export interface Folder {
  readonly path: string;
  readonly release?: (() => void) | undefined;
}

interface Snapshot {
  /** The place in the snapshot, by the path of the live files. */
  readonly copies: ReadonlyMap<string, string>;
  readonly remove: () => Promise<void>;
  readers: number;
  usedAt: number;
}

interface Watches {
  readonly snapshots: Map<string, Snapshot>;
  /** The node has one pause at a time, because the end of one would end another of the same app. */
  pause?: { readonly token: string; readonly ended: Promise<unknown>; end?: () => void } | undefined;
}

const watchesByPort = new WeakMap<LiveFiles, Watches>();

function watchesOf({ machine }: Platform): Watches {
  const port = machine.use(LIVE_FILES);
  const watches = watchesByPort.get(port) ?? { snapshots: new Map() };
  watchesByPort.set(port, watches);
  return watches;
}

/** Returns the identity of the node that has the source. Throws if it is offline. */
export async function nodeOfSource(platform: Platform, source: JobSource): Promise<string> {
  const node = 'node' in source ? source.node : (await platform.use('volumes')).holderOf(source.service)?.node;
  if (node === undefined || !platform.members.online().some(({ aid }) => aid === node))
    throw new Fault(ERROR_CODE.noLinkToPeer, `${platform.members.get(node ?? '')?.name ?? 'its node'} is offline`);
  return node;
}

/** Returns where this node has the source: in the snapshot with this token if that still exists, or else in place. */
export async function folderOf(platform: Platform, source: JobSource, token?: string): Promise<Folder> {
  const live: Folder =
    'node' in source
      ? { path: await hostPathHere(platform, source) }
      : (await platform.use('volumes')).holdFolder(source.service, source.volume, source.snapshot);
  const snapshot = token === undefined ? undefined : watchesOf(platform).snapshots.get(token);
  const path = snapshot?.copies.get(live.path);
  if (snapshot === undefined || path === undefined) return live;
  snapshot.readers += 1;
  const release = (): void => {
    snapshot.readers -= 1;
    snapshot.usedAt = platform.clock.mono();
    live.release?.();
  };
  return { path, release };
}

export async function watch(platform: Platform, request: WatchRequest, context: ApiContext): Promise<Observation> {
  const [node = ''] = await Array.fromAsync(request.sources, ({ source }) => nodeOfSource(platform, source));
  const options = { signal: context.signal, timeoutMs: SCAN_MS_MAX };
  return platform.as(context.principal).rpc.call(node, 'backups.watch-here', request, options);
}

export async function watchHere(platform: Platform, request: WatchRequest): Promise<Observation> {
  const folders: Folder[] = [];
  try {
    for (const { source } of request.sources) folders.push(await folderOf(platform, source));
    return await perform(platform, request, folders);
  } catch (cause) {
    if (isFault(cause)) throw cause;
    throw new Fault(errors.resticFailed, `on ${platform.members.self().name}: ${messageOf(cause)}`, { cause });
  } finally {
    if (request.step === 'end') await end(platform, request.token ?? '');
    for (const { release } of folders) release?.();
  }
}

async function perform(platform: Platform, request: WatchRequest, folders: readonly Folder[]): Promise<Observation> {
  const { sources, step, since, copied, token = '' } = request;
  const { machine, clock } = platform;
  const observe = async (precedesCopy: boolean): Promise<Observation> => {
    const at = clock.wall();
    const scans = await Array.fromAsync(folders, ({ path }, index) =>
      machine.use(LIVE_FILES).scan(path, {
        excludes: sources[index]?.excludes ?? [],
        separate: sources[index]?.separate,
        since,
        precedesCopy,
      }),
    );
    const fingerprint = scans.map((scan) => scan.fingerprint).join();
    return {
      fingerprint,
      at,
      changed: scans.map(({ changed }) => [...changed]),
      states: scans.map(({ states }) => [...states]),
    };
  };
  if (step === 'compare') {
    const [folder] = folders;
    const isMatch =
      folder && copied && (await machine.use(LIVE_FILES).hasChunks(folder.path, copied.file, copied.chunks));
    return { fingerprint: '', at: clock.wall(), changed: [], isMatch };
  }
  const ofSnapshot = (id: string): Observation => ({ fingerprint: id, at: clock.wall(), changed: [], token: id });
  if (step === 'end') return watchesOf(platform).snapshots.has(token) ? ofSnapshot(token) : observe(false);
  // Only restic reads from such a snapshot.
  const maySnapshot = step === 'snapshot' && machine.use(RESTIC).isInstalled();
  const snapshot = maySnapshot ? await takeSnapshot(platform, folders) : undefined;
  if (snapshot !== undefined) return ofSnapshot(snapshot);
  // Before a pause, this also brings the folders into memory, which shortens the pause.
  const running = await observe(true);
  if (step !== 'pause') return running;
  const paused = await pause(platform, await writersOf(platform, request));
  return 'refusal' in paused ? { ...running, ...paused } : { ...(await observe(false)), ...paused };
}

async function takeSnapshot(platform: Platform, folders: readonly Folder[]): Promise<string | undefined> {
  const { machine, clock } = platform;
  const taken = await machine.use(LIVE_FILES).snapshot(folders.map(({ path }) => path));
  if (taken === undefined) return undefined;
  const token = randomUUID();
  const copies = new Map(folders.map(({ path }, index) => [path, taken.paths[index] ?? path]));
  const snapshot = { copies, remove: () => taken.remove(), readers: 0, usedAt: clock.mono() };
  const { snapshots } = watchesOf(platform);
  snapshots.set(token, snapshot);
  const expire = async (): Promise<void> => {
    const isInUse = (): boolean => snapshot.readers > 0 || clock.mono() - snapshot.usedAt < UNUSED_MS;
    while (snapshots.has(token) && isInUse()) await clock.sleep(UNUSED_MS, { signal: platform.signal });
  };
  // The sleep fails only when the agent stops.
  void expire()
    .catch(() => undefined)
    .then(() => end(platform, token));
  return token;
}

/** Returns the sources' app, and the other apps that may write to the same folders of this node. */
async function writersOf({ api, members }: Platform, { sources }: WatchRequest): Promise<string[]> {
  const names = sources.map(({ source }) => ('node' in source ? blobName(source.kind, source.id) : ''));
  const paths = names.flatMap((name) => hostPathOf(name) ?? []);
  const overlaps = (written: string): boolean =>
    paths.some((path) => isWithin(path, written) || isWithin(written, path));
  const sharers = (paths.length === 0 ? [] : await api.call('services.definitions', {}))
    .filter(({ spec }) => spec.on.length === 0 || spec.on.includes(members.self().aid))
    .filter(({ spec }) => writtenPathsOf(spec).some(overlaps));
  const own = sources.flatMap(({ source }, index) =>
    'node' in source ? (appOfHostPath(names[index] ?? '') ?? []) : serviceOfSet(source.service),
  );
  return [...new Set([...own, ...sharers.map(({ name }) => name)])];
}

async function pause(platform: Platform, apps: readonly string[]): Promise<{ token: string } | { refusal: string }> {
  const watches = watchesOf(platform);
  const holds = await platform.use('holds');
  while (watches.pause !== undefined) await watches.pause.ended;
  const { promise: ended, resolve } = Promise.withResolvers<undefined>();
  const own: NonNullable<Watches['pause']> = { token: randomUUID(), ended };
  watches.pause = own;
  const finish = (): void => {
    watches.pause = undefined;
    resolve(undefined);
  };
  try {
    for (const app of apps) {
      const interruption = { what: `the pause of ${app} for a backup`, app, isPreview: true };
      const postponement = await holds.check(platform.members.self().aid, interruption);
      if (postponement === null) continue;
      finish();
      return { refusal: `${app} was not paused because of ${postponement.text}` };
    }
    const paused = await platform.machine.use(LIVE_FILES).pause(apps, LIMITS.pauseMsMax);
    own.end = () => paused.end();
    void paused.ended
      .catch((error: unknown) => platform.log('warning', `${apps.join(', ')} may still be paused: ${messageOf(error)}`))
      .then(finish);
    return { token: own.token };
  } catch (error) {
    finish();
    return { refusal: `${apps.join(', ')} could not be paused: ${messageOf(error)}` };
  }
}

/** Ends the pause, or removes the snapshot, that has this token. */
async function end(platform: Platform, token: string): Promise<void> {
  const { snapshots, pause: present } = watchesOf(platform);
  if (present?.token === token) {
    present.end?.();
    await present.ended;
  }
  const snapshot = snapshots.get(token);
  snapshots.delete(token);
  await snapshot
    ?.remove()
    .catch((error: unknown) => platform.log('warning', `a backup's snapshot was not removed: ${messageOf(error)}`));
}
