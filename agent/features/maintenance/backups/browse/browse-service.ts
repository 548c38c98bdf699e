/** Opens a known backup for browsing, on the node that has its disk or its credentials. */
import { accountedTo } from '#agent/platform/contract/activity.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import { readDisk } from '../target/backup-disk.ts';
import { fetchFiles, listFiles } from './browse.ts';
import { datesOf } from './dates.ts';
import type { FileRequest } from '../model/schemas.ts';
import { ANY_NODE, secretOf } from '../model/keys.ts';
import type { Parts } from '../operations/parts.ts';
import type { Registry } from '../records/registry.ts';
import type { IndexCache } from '../restic/repository.ts';
import { addressOf } from '../storage/address.ts';
import { credentialsSchema } from '../storage/credentials.ts';
import { errors } from '../storage/errors.ts';
import { nodeStorage } from '../storage/node-storage.ts';
import { RemoteStorage } from '../storage/remote-storage.ts';
import { identify } from '../target/target.ts';

interface Caller {
  readonly principal: Principal;
  readonly signal: AbortSignal;
}

/**
 * The largest generation file that a node reads for browsing. A larger file lists archives of some 100 GB, and parsing
 * it would keep the agent from renewing its leases.
 */
const GENERATION_BYTES_MAX = 1024 ** 2;
/**
 * How long the restic index stays cached. A person opens one folder after another, and the index of 500 GB has 30 MB.
 */
const INDEX_CACHE_MS = 5 * MINUTE;
const indexCaches = new WeakMap<Registry, IndexCache>();

function indexCacheOf(registry: Registry): IndexCache {
  const cache = indexCaches.get(registry) ?? {};
  if (!indexCaches.has(registry)) systemClock.after(INDEX_CACHE_MS, () => void indexCaches.delete(registry)).unref();
  indexCaches.set(registry, cache);
  return cache;
}

/** Reads from the newest backup that an online node can read. Yields the file content, or the listing as JSON. */
export async function* browse(
  { platform, registry, scheduler }: Pick<Parts, 'platform' | 'registry' | 'scheduler'>,
  { node, ...request }: FileRequest & { readonly node?: string | undefined },
  { principal, signal }: Caller,
): AsyncGenerator<Uint8Array> {
  const secrets = await platform.use('secrets');
  const online = platform.members
    .online()
    .filter(({ aid }) => node === undefined || aid === platform.members.find(node).aid);
  const known = registry.readable(request.target);
  for (const { host, path } of known.sort((a, b) => (b.lastGood?.at ?? 0) - (a.lastGood?.at ?? 0))) {
    const readers = host === ANY_NODE ? secrets.readers(secretOf(path)) : [];
    const reader = online.find(({ aid, name }) => name === host || readers.includes(aid));
    if (reader === undefined) continue;
    const { streams } = platform.as(principal);
    return yield* streams.open(reader.aid, 'backups.browse-here', { ...request, target: path }, { signal });
  }
  await scheduler.refuseDuringFirstRun(request.target);
  throw new Fault(errors.backupNotFound, `no online node can read ${request.target ?? 'a backup'}`);
}

export async function* browseHere(
  platform: Platform,
  registry: Registry,
  { target = '', isListing, datesOf: app, ...request }: FileRequest,
  { principal, signal }: Caller,
): AsyncGenerator<Uint8Array> {
  const selection = { ...request, generationBytesMax: GENERATION_BYTES_MAX };
  if (!isListing) platform.activity.record(principal.node, 'files', accountedTo(principal));
  const address = addressOf(target);
  // Credentials can make rclone run a program, so they are used only with an approved schedule.
  const known = address === undefined ? registry.list() : registry.schedules();
  if (!known.some(({ path }) => path === target))
    throw new Fault(errors.backupNotFound, `no backup to ${target} is known`);
  const keys = { storeKey: await platform.api.call('backups.key', {}), secretsKeys: [], targets: {} };
  const { folder, found } = await identify(keys, {}, async (subfolder) => {
    const prefix = subfolder === undefined ? '' : `${subfolder}/`;
    if (address === undefined)
      return nodeStorage(target, (file) => readDisk(platform, { ...file, path: target, folder: prefix + file.folder }));
    const secret = await (await platform.use('secrets')).read(secretOf(target), 'backups');
    return RemoteStorage.open({
      address: subfolder === undefined ? address : { ...address, path: `${address.path}/${subfolder}` },
      credentials: credentialsSchema.parse(JSON.parse(secret)),
      bytesPerSecond: undefined,
      limited: 'both',
      env: { PATH: process.env['PATH'] },
      signal,
    });
  });
  try {
    if (found !== 'ours')
      throw new Fault(errors.backupNotFound, `${target} holds no backup`, {
        next: 'Check that its disk is mounted.',
      });
    folder.repository.indexCache = indexCacheOf(registry);
    if (app !== undefined) yield Buffer.from(JSON.stringify(await datesOf(folder, app, GENERATION_BYTES_MAX)));
    else if (isListing) yield Buffer.from(JSON.stringify(await listFiles(folder, selection)));
    else yield* fetchFiles(folder, selection);
  } finally {
    await folder.storage.close();
  }
}
