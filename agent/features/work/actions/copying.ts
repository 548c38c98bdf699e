/**
 * Copies new files from another node's named folder into the local folder of the same name. Only folders named in the configuration are read or written.
 * Existing files are never touched, so the next copy resumes an interrupted one.
 */
import { lstatSync, readdirSync, statfsSync } from 'node:fs';
import { dirname } from 'node:path';
import type { StagingArea, Transfers } from '#agent/features/work/files/contract.ts';
import { FILE_LIMITS as LIMITS } from '#agent/features/work/files/public/limits.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { Performer } from './performer.ts';

export interface CopyingOptions {
  readonly mesh: Pick<MeshNode, 'status' | 'record'>;
  readonly folders: Readonly<Record<string, string>>;
  readonly transfers: Transfers;
  readonly staging: StagingArea;
  /** Moves a received file into place, which needs privileges the agent has dropped. */
  readonly placer: Performer;
}

interface Listed {
  readonly name: string;
  readonly size: number;
}

/** Returns the `copy-folder` action, whose arguments are the folder's name and the source node. */
export function copyFolder({ mesh, folders, transfers, staging, placer }: CopyingOptions): Performer {
  const placeOf = (folder: string): string => {
    const path = folders[folder];
    if (path === undefined)
      throw new Fault(
        ERROR_CODE.approvedCommandFailed,
        `it has no folder named ${folder}: add \`folders: { ${folder}: /ABSOLUTE/PATH }\` to its configuration`,
      );
    return path;
  };
  const compare = async ([folder = '', from = '']: readonly string[]) => {
    const to = placeOf(folder);
    const there = new Set(namesIn(to));
    const source = await transfers.list(from, folder);
    // Reports files that were copied while still being written. Otherwise the user might delete the only complete version.
    const short = source.files.filter(
      ({ name, size }) =>
        there.has(name) && (lstatSync(`${to}/${name}`, { throwIfNoEntry: false })?.size ?? size) < size,
    );
    return {
      to,
      short,
      source: source.path,
      all: source.files.length,
      fresh: source.files.filter(({ name }) => !there.has(name)),
    };
  };
  const copyOne = async (from: string, path: string, to: string, { size }: Listed, deadline: number): Promise<void> => {
    const { bavail, blocks, bsize } = statfsSync(dirname(to));
    if ((bavail - blocks * LIMITS.freeShareMin) * bsize < size)
      throw new Fault(ERROR_CODE.noSpaceForFile, `not enough disk space for ${formatBytes(size)}`);
    const self = mesh.status().self.aid;
    const { digest, version } = await transfers.digest(from, path);
    // Resumes from the bytes an interrupted copy left.
    let offset = staging.take({ digest, size, offset: 0, data: new Uint8Array(0) }, self);
    for await (const data of transfers.download(from, { path, offset, version })) {
      if (systemClock.mono() > deadline)
        throw new Fault(
          ERROR_CODE.fileTransferFailed,
          `timed out after ${formatBytes(offset)}; the next copy resumes there`,
        );
      offset = staging.take({ digest, size, offset, data }, self);
    }
    if (offset < size) throw new Fault(ERROR_CODE.fileTransferFailed, 'it was truncated during the copy');
    try {
      await placer.act([to, digest, '0644', 'new'], self);
    } finally {
      staging.remove(digest, self);
    }
  };
  return {
    look: async (words) => {
      try {
        const { to, all, fresh } = await compare(words);
        const bytes = fresh.reduce((sum, { size }) => sum + size, 0);
        return {
          can: true,
          text: `${String(fresh.length)} of ${String(all)} files are new (${formatBytes(bytes)}), for ${to}`,
        };
      } catch (error) {
        if (!isFault(error)) throw error;
        return { can: false, text: error.message };
      }
    },
    act: async (words) => {
      const [, from = ''] = words;
      const { to, source, all, fresh, short } = await compare(words);
      const deadline = systemClock.mono() + LIMITS.copyMsMax;
      const copied: string[] = [];
      const failed: string[] = [];
      for (const file of fresh) {
        if (systemClock.mono() > deadline) break;
        try {
          await copyOne(from, `${source}/${file.name}`, `${to}/${file.name}`, file, deadline);
          copied.push(file.name);
        } catch (error) {
          if (!isFault(error)) throw error;
          failed.push(`${file.name}: ${error.message}`);
        }
      }
      const left = fresh.length - copied.length - failed.length;
      for (const { name } of short)
        failed.push(`${name}: the local file is shorter than on ${from}; delete it to copy it again`);
      const already = `${String(all - fresh.length)} already present`;
      const counts =
        fresh.length === 0
          ? `nothing new, ${already}`
          : `${String(copied.length)} of ${String(fresh.length)} new files copied, ${already}`;
      const isWell = failed.length === 0 && left === 0;
      if (fresh.length > 0)
        mesh.record({
          code: 'FILES_COPIED',
          severity: isWell ? 'notice' : 'warning',
          text: `from ${from} into ${to}: ${[`${counts}${copied.length === 0 ? '' : ` (${named(copied)})`}`, ...failed.slice(0, LIMITS.copiesNamedMax)].join('; ')}`,
        });
      if (isWell) return counts;
      throw new Fault(
        ERROR_CODE.approvedCommandFailed,
        [counts, ...(left > 0 ? [`${String(left)} not copied before the timeout`] : []), ...failed].join('; '),
      );
    },
  };
}

function named(names: readonly string[]): string {
  const more = names.length - LIMITS.copiesNamedMax;
  return more > 0 ? `${names.slice(0, LIMITS.copiesNamedMax).join(', ')} and ${String(more)} more` : names.join(', ');
}

function namesIn(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : '';
    throw new Fault(
      ERROR_CODE.approvedCommandFailed,
      code === 'ENOENT' ? `there is no folder ${folder}` : `${folder} cannot be read: ${code}`,
      { cause: error },
    );
  }
}
