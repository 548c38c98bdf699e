/** Stores one file in a volume that this node holds, whether or not its service runs. */
import { createHash, randomUUID } from 'node:crypto';
import { dirname } from 'node:path/posix';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { FILE_FAILURES } from '../disk/calls.ts';
import type { Holder } from '../holder/holder.ts';
import { errors, refused } from '../public/errors.ts';
import { trialOf } from '../public/records.ts';
import type { FileEntry } from '../public/schemas.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { faultOf, listFiles, readFile, type Target } from './files.ts';
import type { LocalVolumes } from './local-volumes.ts';

interface Order extends Target {
  readonly path: string;
  readonly bytes: number;
  readonly replace: boolean;
  readonly ifSha256?: string | undefined;
  readonly dryRun: boolean;
}

/** The app never sees a part of a new file. The checks come before the upload, and again after it. */
export async function writeFile(
  local: LocalVolumes,
  order: Order,
  content: AsyncIterable<Uint8Array>,
): Promise<{ readonly isReplaced: boolean }> {
  const { service, name, path, bytes, replace, ifSha256 } = order;
  const holder = local.holder(service);
  const { set } = local.get(service);
  const { disk, space } = set.parts.pool;
  const folder = await holder.folderOf(name);
  requireWritable(set, holder);
  const isReplaced = await isReplacement(local, order);
  // A file that is mounted by itself gets a copy of the upload.
  const neededBytes = isReplaced ? 2 * bytes : bytes;
  if (space !== undefined && neededBytes > space.freeBytes)
    throw refused(
      `${path} needs ${formatBytes(neededBytes)}, but the disk of ${service} has ${formatBytes(space.freeBytes)} free`,
      'Free some space, and try again.',
    );
  if (order.dryRun) return { isReplaced };

  const id = randomUUID();
  const hasSnapshots = set.record.volumes[name] === 'replicated';
  try {
    await disk.stageFile(folder, id, bytes, content);
    await set.disk.runExclusive(async () => {
      requireWritable(set, holder);
      if (hasSnapshots && replace) holder.replicator.hold(await holder.replicator.snapshot())();
      await disk.placeFile(folder, id, path, ifSha256 ?? (replace ? 'any' : 'absent'));
      // The file is written by now, and the replicator repeats and reports a snapshot that fails.
      if (hasSnapshots) await holder.replicator.snapshot().catch(() => undefined);
    });
  } catch (error) {
    throw writeFaultOf(order, error);
  } finally {
    // A later upload deletes what stays.
    await disk.discardFile(folder, id).catch(() => undefined);
  }
  if (hasSnapshots) holder.replicator.sendAll();
  return { isReplaced };
}

/** An undone update, a move or a takeover would drop the file. */
function requireWritable({ record, service }: LocalSet, holder: Holder): void {
  if (record.epoch !== holder.epoch || trialOf(record) !== undefined || record.waitMs > 0 || holder.activity !== null)
    throw refused(`${service} is being moved or updated`, 'Try again when that has ended.');
  if (!holder.mayWrite)
    throw refused(
      `another node may be taking over ${service}`,
      'Try again when its node reaches the other nodes again.',
    );
}

/** Returns whether the order replaces a file. Throws if it may not, or if the file's folder is missing. */
async function isReplacement(local: LocalVolumes, order: Order): Promise<boolean> {
  const { path, replace, ifSha256 } = order;
  const present = await entryAt(local, order, path);
  if (present === undefined) {
    if (ifSha256 !== undefined) throw changed(path);
    const parent = dirname(path);
    if (parent !== '.' && (await entryAt(local, order, parent))?.type !== 'folder')
      throw refused(`${order.service}/${order.name} has no folder ${parent}`, 'Choose a folder that it has.');
    return false;
  }
  if (!replace) throw existing(path);
  if (present.type !== 'file') throw refused(`${path} is not a plain file`, 'Choose another name.');
  if (ifSha256 === undefined) return true;
  const sum = createHash('sha256');
  for await (const piece of readFile(local, order)) sum.update(piece);
  if (sum.digest('hex') !== ifSha256) throw changed(path);
  return true;
}

async function entryAt(local: LocalVolumes, { service, name }: Target, path: string): Promise<FileEntry | undefined> {
  try {
    return (await Array.fromAsync(listFiles(local, { service, name, path, depth: 0 })))[0];
  } catch (error) {
    if (isFault(error, ERROR_CODE.volumeNotFound)) return undefined;
    throw error;
  }
}

const changed = (path: string): Fault =>
  new Fault(errors.volumeFileDiffers, `${path} has changed since it was opened`, {
    next: 'Copy your text, open the file again, and repeat your edit.',
  });

const existing = (path: string): Fault => refused(`${path} exists already`, 'Choose another name, or replace it.');

function writeFaultOf(order: Order, error: unknown): Fault {
  const text = messageOf(error);
  if (isFault(error) || text === FILE_FAILURES.missing) return faultOf(order, error);
  if (text === FILE_FAILURES.differs) return changed(order.path);
  if (text === FILE_FAILURES.exists) return existing(order.path);
  return refused(`${order.path} cannot be written: ${text}`, 'Try again.');
}
