/** Lists, reads and deletes single files of this node's volumes and snapshots, whether or not their service runs. */
import { Fault, isFault } from '#core/errors/fault.ts';
import { trialOf } from '../public/records.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { FILE_FAILURES, type FolderCalls } from '../disk/calls.ts';
import { errors, notFound, refused } from '../public/errors.ts';
import type { FileEntry, FileStart } from '../public/schemas.ts';
import type { LocalVolumes } from './local-volumes.ts';

export interface Target {
  readonly service: string;
  readonly name: string;
  readonly path?: string | undefined;
}

export function listFiles(
  local: LocalVolumes,
  target: Target & { readonly depth: number; readonly snapshot?: string | undefined },
): AsyncGenerator<FileEntry> {
  return readFrom(local, target, (disk, volume) => disk.listFiles(volume, target.path, target.depth));
}

export function readFile(
  local: LocalVolumes,
  target: Target & { readonly path: string; readonly after?: FileStart | undefined; readonly snapshot?: string },
): AsyncGenerator<Uint8Array> {
  return readFrom(local, target, (disk, volume) => disk.readFile(volume, target.path, target.after));
}

export function readFiles(
  local: LocalVolumes,
  target: Target & { readonly folder?: string | undefined; readonly names: readonly string[] },
): AsyncGenerator<Uint8Array> {
  const { folder, names } = target;
  return readFrom(local, { ...target, path: folder }, (disk, volume) => disk.readFiles(volume, folder, names));
}

/** Runs `read` on the volume's folder, or on its folder in the target's snapshot, which a standby may have too. */
async function* readFrom<Item>(
  local: LocalVolumes,
  target: Target & { readonly snapshot?: string | undefined },
  read: (disk: FolderCalls, volume: string) => AsyncIterable<Item>,
): AsyncGenerator<Item> {
  const { service, name, snapshot } = target;
  const { set, holder, standby } = local.get(service);
  const { pool } = set.parts;
  let release: (() => void) | undefined;
  try {
    if (snapshot === undefined) {
      const folder = await local.holder(service).folderOf(name);
      release = pool.beginRead();
      yield* read(pool.disk, folder);
    } else if (holder === undefined) {
      yield* standby.receiver.read(name, snapshot, (folder) => read(pool.disk, folder));
    } else {
      const held = holder.holdFolder(name, snapshot);
      release = held.release;
      yield* read(pool.disk, held.path);
    }
  } catch (error) {
    throw faultOf(target, error);
  } finally {
    release?.();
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

export function faultOf({ service, name, path = '' }: Target, error: unknown): Fault {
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
