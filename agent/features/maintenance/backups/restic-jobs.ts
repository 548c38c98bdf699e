/** Runs restic for a backup: on the node that has the files, or for a prune on the node that the command talks to. */
import { join } from 'node:path';
import { accountedTo } from '#agent/platform/contract/activity.ts';
import type { ApiContext, StreamContext } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { MINUTE } from '#core/time/time.ts';
import type { BackupJob, Job } from './restic/job.ts';
import { RESTIC, type Restic } from './restic/port.ts';
import type { ExportPolicy } from './state/exporter.ts';
import { errors } from './storage/errors.ts';
import { SNAPSHOT_PREFIX } from './live/port.ts';
import { folderOf, nodeOfSource } from './live/watch-service.ts';

const INSTALL_AGAIN_MS = 10 * MINUTE;
/**
 * How long a volume snapshot is kept between two volumes. The run checks one volume's copy before it requests the next
 * volume of the same snapshot.
 */
const BETWEEN_VOLUMES_MS = 30 * MINUTE;

/**
 * The latest attempt to install restic, by port, so that twenty volumes on a node without the Internet do not each wait
 * for apt.
 */
const installs = new WeakMap<Restic, { readonly at: number; readonly ended: Promise<void> }>();

export async function* runJob(platform: Platform, job: Job, context: ApiContext): AsyncGenerator<Uint8Array> {
  const { principal, signal, body } = context;
  const isScheduled = principal.kind === 'agent' && principal.name === 'backups';
  if (!('source' in job)) {
    const restic = await installed(platform, isScheduled);
    const connection = { cacheFolder: cacheOf(platform), responses: body, signal };
    yield* explained(platform, restic.prune(job.repackBytesMax, connection));
    return;
  }
  const node = await nodeOfSource(platform, job.source);
  const { streams } = platform.as(principal);
  yield* streams.open(node, 'backups.restic-here', { ...job, isScheduled }, { signal, upload: body });
}

export async function* runJobHere(
  platform: Platform,
  policy: ExportPolicy,
  {
    source,
    parent,
    excludes,
    marker,
    token,
    isFullReadDue = false,
    isScheduled,
  }: BackupJob & { readonly isScheduled: boolean },
  { from, principal, upload, signal }: StreamContext<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const isApproved = isScheduled && policy.runsSchedule(from);
  if (!isApproved) platform.activity.record(from, 'files', accountedTo(principal));
  const { path, release } = await folderOf(platform, source, token);
  try {
    const restic = await installed(platform, isApproved);
    const node = platform.members.self().aid;
    const files = {
      path,
      node,
      parent: parent?.id,
      isFullReadDue,
      excludes: [...excludes, `${SNAPSHOT_PREFIX}*`],
      marker,
    };
    yield* explained(platform, restic.backUp(files, { cacheFolder: cacheOf(platform), responses: upload, signal }));
  } finally {
    const isFollowed = 'service' in source && source.isFollowed === true;
    if (release !== undefined) systemClock.after(isFollowed ? BETWEEN_VOLUMES_MS : 0, release).unref();
  }
}

/**
 * Returns the restic port, or throws if restic is missing. Installs the package first if `mayInstall`, which only a
 * schedule that an admin has approved may set.
 */
async function installed(platform: Platform, mayInstall: boolean): Promise<Restic> {
  const restic = platform.machine.use(RESTIC);
  if (!restic.isInstalled() && mayInstall) {
    const at = platform.clock.mono();
    const warn = (error: unknown): void => platform.log('warning', `restic was not installed: ${messageOf(error)}`);
    if (at - (installs.get(restic)?.at ?? -Infinity) > INSTALL_AGAIN_MS)
      installs.set(restic, { at, ended: restic.install().catch(warn) });
    await installs.get(restic)?.ended;
  }
  if (restic.isInstalled()) return restic;
  const { name } = platform.members.self();
  throw new Fault(errors.resticUnavailable, `${name} lacks restic`, {
    next: inTerminal(`Run \`robonet image setup --on ${name}\`, or \`sudo apt install restic\` there.`),
  });
}

function cacheOf({ dataDisk }: Platform): string {
  return join(dataDisk.folder('backups') ?? dataDisk.folderOn(null, 'backups'), 'restic-cache');
}

async function* explained({ members }: Platform, requests: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  try {
    yield* requests;
  } catch (cause) {
    if (isFault(cause)) throw cause;
    throw new Fault(errors.resticFailed, `restic on ${members.self().name}: ${messageOf(cause)}`, { cause });
  }
}
