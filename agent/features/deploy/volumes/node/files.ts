/** Lists, reads and deletes single files of the volumes that this node holds, whether or not their service runs. */
import { Fault, isFault } from '#core/errors/fault.ts';
import { trialOf } from '../public/records.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { FILE_FAILURES, type FolderCalls } from '../disk/calls.ts';
import { errors, notFound, refused } from '../public/errors.ts';
import type { FileEntry, FileStart } from '../public/schemas.ts';
import type { LocalVolumes } from './local-volumes.ts';

interface Target {
  readonly service: string;
  readonly name: string;
  readonly path?: string | undefined;
}

export async function* listFiles(
  local: LocalVolumes,
  target: Target & { readonly depth: number; readonly snapshot?: string | undefined },
): AsyncGenerator<FileEntry> {
  const { service, name, path, depth, snapshot } = target;
  const holder = local.holder(service);
  const held = snapshot === undefined ? undefined : holder.holdFolder(name, snapshot);
  try {
    yield* local.get(service).set.parts.pool.disk.listFiles(held?.path ?? (await holder.folderOf(name)), path, depth);
  } catch (error) {
    throw faultOf(target, error);
  } finally {
    held?.release?.();
  }
}

export function readFile(
  local: LocalVolumes,
  target: Target & { readonly path: string; readonly after?: FileStart | undefined },
): AsyncGenerator<Uint8Array> {
  return readLive(local, target, (disk, volume) => disk.readFile(volume, target.path, target.after));
}

export function readFiles(
  local: LocalVolumes,
  target: Target & { readonly folder?: string | undefined; readonly names: readonly string[] },
): AsyncGenerator<Uint8Array> {
  const { folder, names } = target;
  return readLive(local, { ...target, path: folder }, (disk, volume) => disk.readFiles(volume, folder, names));
}

async function* readLive(
  local: LocalVolumes,
  target: Target,
  read: (disk: FolderCalls, volume: string) => AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const { service, name } = target;
  const folder = await local.holder(service).folderOf(name);
  const { pool } = local.get(service).set.parts;
  const release = pool.beginRead();
  try {
    yield* read(pool.disk, folder);
  } catch (error) {
    throw faultOf(target, error);
  } finally {
    release();
  }
}

export async function deleteCopied(
  local: LocalVolumes,
  target: Target & { readonly path: string; readonly sha256: string },
): Promise<void> {
  const { service, name, path, sha256 } = target;
  const holder = local.holder(service);
  const folder = await holder.folderOf(name);
  const { record, parts } = local.get(service).set;
  if (record.epoch !== holder.epoch || trialOf(record) !== undefined || record.waitMs > 0)
    throw refused(`${service} is being moved or updated`, 'Try again when that has ended.');
  await parts.pool.disk.deleteCopied(folder, path, sha256).catch((error: unknown) => {
    throw faultOf(target, error);
  });
}

function faultOf({ service, name, path = '' }: Target, error: unknown): Fault {
  if (isFault(error)) return error;
  const text = messageOf(error);
  if (text === FILE_FAILURES.missing)
    return notFound(
      `${service}/${name} has no ${JSON.stringify(path)}`,
      "Give a path from the volume's top, without links.",
    );
  if (text === FILE_FAILURES.differs || text === FILE_FAILURES.open) return new Fault(errors.volumeFileDiffers, text);
  return refused(`${service}/${name} cannot be read at ${JSON.stringify(path)}: ${text}`, 'Try again.');
}
