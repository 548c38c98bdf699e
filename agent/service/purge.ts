/** What a purge destroys and what it leaves. This reads the disks, because the agent may be stopped or may have left its mesh. */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import * as z from 'zod';
import type { Holding } from '#agent/platform/workloads/workloads.ts';

type OnlyCopy = Pick<Holding, 'kind' | 'text'> & { readonly name?: string };

export interface Places {
  /** The folder that a purge deletes. */
  readonly state: string;
  /** Where the file system of the replicated volumes is mounted. */
  readonly pool: string;
  /** Where services keep files outside their volumes. */
  readonly homes: readonly string[];
}

export type AgentKnowledge =
  | { readonly kind: 'silent' | 'outside-mesh' }
  | { readonly kind: 'member'; readonly copies: readonly OnlyCopy[] };

export interface PurgeEffects {
  readonly copies: readonly OnlyCopy[];
  readonly keptFolders: readonly string[];
}

export function purgeEffects({ state, pool, homes }: Places, agent: AgentKnowledge): PurgeEffects {
  const features = join(state, 'features');
  const dataDisk = readRecord(join(state, 'data-disk.json'), z.object({ root: z.string() }))?.root;
  const volumeFolder = readRecord(join(features, 'volumes', 'location.json'), z.string());
  const roots = dataDisk === undefined ? [features] : [features, dataDisk];
  const isDeleted = (path: string): boolean => path.startsWith(`${state}/`);

  const volumeFolders = roots
    .filter(isDeleted)
    .map((root) => join(root, 'volumes', 'data'))
    .filter((folder) => existsSync(folder));
  const reported = agent.kind === 'member' ? agent.copies.map(forPurge) : [];
  const isDiskMissing = dataDisk !== undefined && matches(dataDisk, '*').length === 0;
  const copies = [
    ...(isDiskMissing
      ? [{ kind: 'objects', text: `the key of any stored files in ${dataDisk}, which is missing` }]
      : []),
    ...volumeFolders.flatMap((folder) => volumesIn(folder, pool, agent)),
    ...roots.flatMap((root) => storedFilesIn(join(root, 'objects'), agent)),
    ...reported.filter(({ kind }) => (kind === 'volume' ? volumeFolders.length > 0 : kind !== 'service')),
  ];
  const elsewhere = [dataDisk, volumeFolder].filter((path) => path !== undefined).filter((path) => !isDeleted(path));
  const outermost = elsewhere.filter((path) => !elsewhere.some((other) => path.startsWith(`${other}/`)));
  return { copies, keptFolders: [...outermost, ...homes.filter((home) => matches(home, '*/*').length > 0)] };
}

/**
 * Rewords a volume's description for a purge. The agent's own text is meant for a drain, in which the volume "stays".
 */
function forPurge(copy: OnlyCopy): OnlyCopy {
  return copy.kind === 'volume' && copy.name !== undefined ? { ...copy, text: `the data of ${copy.name}` } : copy;
}

function volumesIn(folder: string, pool: string, agent: AgentKnowledge): readonly OnlyCopy[] {
  const hasPool = matches(folder, '{pool,pool.img}').length > 0;
  const held = hasPool ? matches(pool, '*.*/live-*/*') : [];
  // Each path begins with SERVICE.ID.
  const names = [...held, ...matches(join(folder, 'local'), '*.*/*')].map(
    (path) => `${path.slice(0, path.indexOf('.'))}/${basename(path)}`,
  );
  const copies = [...new Set(names)].sort().map((name) => ({ kind: 'volume', text: `the volume ${name}` }));
  // Only a member knows whether the holders of its standby copies still exist.
  const hasUncheckedPool = hasPool && agent.kind !== 'member';
  return hasUncheckedPool ? [...copies, { kind: 'volume', text: `any copies of volumes in ${folder}` }] : copies;
}

/**
 * Returns the stored files in a folder that a purge may make unreadable. Files on another disk count too, because the
 * purge deletes their key.
 */
function storedFilesIn(folder: string, agent: AgentKnowledge): readonly OnlyCopy[] {
  if (agent.kind === 'member') return [];
  // A drained node has no chunks. Small files have none either, so any store of a silent agent counts.
  const found = matches(folder, agent.kind === 'silent' ? '*/chunks' : '*/chunks/*');
  return found.length === 0 ? [] : [{ kind: 'objects', text: `the stored files in ${folder}, and their key` }];
}

function matches(folder: string, pattern: string): readonly string[] {
  return globSync(pattern, { cwd: folder });
}

/** Reads a JSON file, or returns undefined if it is missing or damaged. */
function readRecord<Value>(file: string, schema: z.ZodType<Value>): Value | undefined {
  try {
    return schema.parse(JSON.parse(readFileSync(file, 'utf8')));
  } catch {
    return undefined;
  }
}
