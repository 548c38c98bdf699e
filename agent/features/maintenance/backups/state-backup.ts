/** Copies the features' state into the backup's folder `mesh`: the blobs, and then the manifest. */
import type { AgentClient } from '#agent/api/client.ts';
import { withProgress } from '#agent/features/deploy/volumes/public/archive.ts';
import type { OptionalPart } from '#agent/platform/contract/backup.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { printable } from '#core/terminal/table.ts';
import type { BackupFolder } from './backup-folder.ts';
import { ChunkSeries, type SeriesOptions, type SeriesResult } from './chunk-series.ts';
import { patternsWithin } from './exclusions.ts';
import { isTargetFault } from './storage/errors.ts';
import { type Entry, totalBytes } from './generations.ts';
import type { Head } from './inventory.ts';
import {
  blobName,
  hostPathOf,
  keyOf,
  MANIFEST,
  type Manifest,
  type SavedItem,
  SERVICE,
  titleOf,
} from './state/manifest.ts';
import { readManifest } from './saved-state.ts';
import type { VolumeResult } from './volume-backup.ts';
import { isUnsupportedByPeer } from '#agent/platform/calls/older-agents.ts';

export interface Listing {
  readonly items: SavedItem[];
  readonly omitted: string[];
  readonly unlisted: { readonly kind: string; readonly error: string }[];
}

export interface StateResult extends SeriesResult {
  readonly items: readonly SavedItem[];
  readonly bytes: number;
  readonly omitted: readonly string[];
  /** The mesh has secrets, and no recovery key to seal them to. */
  readonly lacksSecrets: boolean;
  /** The public recovery key. Null if nothing is sealed. */
  readonly sealedTo: string | null;
  /** The backup keeps its earlier copy of each. */
  readonly failed: readonly { readonly name: string; readonly error: string }[];
}

export const omissionsOf = ({ items, omitted }: Pick<Listing, 'items' | 'omitted'>): string[] => [
  ...new Set([...items.flatMap((item) => item.omitted), ...omitted]),
];

/** Undefined for an older agent. */
export async function stateOfMesh(
  client: AgentClient,
  parts: readonly OptionalPart[],
  { signal }: WorkContext,
): Promise<Listing | undefined> {
  const listing: Listing = { items: [], omitted: [], unlisted: [] };
  try {
    for await (const line of client.stream('backups.state', { parts }, { signal })) {
      if ('item' in line) listing.items.push(line.item);
      else if ('omitted' in line) listing.omitted.push(line.omitted);
      else listing.unlisted.push(line);
    }
  } catch (error) {
    if (isUnsupportedByPeer(error)) return undefined;
    throw error;
  }
  return listing;
}

function withInconsistency(item: SavedItem, volumes: VolumeResult | undefined): SavedItem {
  if (item.kind !== SERVICE || volumes?.inconsistent.includes(item.name) !== true) return item;
  const text = `one point in time for the volumes of ${item.name} (all were copied, but a local one changed meanwhile; give it copies, or stop the service for the backup)`;
  return { ...item, omitted: [...item.omitted, text] };
}

export class StateBackup {
  /** Those that were given, or else those of the last run. */
  readonly excludes: readonly string[];
  readonly #client: AgentClient;
  readonly #context: WorkContext;
  readonly #series: ChunkSeries;
  readonly #earlier: Manifest | undefined;
  /** By name, the blobs of the next generation. */
  readonly #blobs = new Map<string, Entry[]>();

  private constructor(
    client: AgentClient,
    context: WorkContext,
    series: ChunkSeries,
    earlier: Manifest | undefined,
    excludes: readonly string[] | undefined,
  ) {
    this.excludes = excludes ?? earlier?.excludes ?? [];
    this.#client = client;
    this.#context = context;
    this.#series = series;
    this.#earlier = earlier;
  }

  /** Call it before the volumes are copied, so that a loss of their folder is noticed. */
  static async open(
    client: AgentClient,
    context: WorkContext,
    backup: BackupFolder,
    options: SeriesOptions,
    excludes?: readonly string[],
  ): Promise<StateBackup> {
    const series = await ChunkSeries.open(client, context, backup.mesh(), options);
    const entries = series.unchanged(MANIFEST, '');
    const earlier =
      entries &&
      (await readManifest(backup.mesh(), entries).catch(async (error: unknown) => {
        if (!isFault(error, 'RN-OBJECT-008')) throw error;
        await series.setDamagedAside(entries);
        return undefined;
      }));
    if (earlier?.volumes !== undefined) await backup.volumes().expectGeneration(earlier.volumes);
    return new StateBackup(client, context, series, earlier, excludes);
  }

  /** The generations of the state that the backup has now. */
  heads(): Head[] {
    return this.#series.heads();
  }

  /** Without `given`, it includes the same parts as the last run. Undefined for an older agent. */
  async run(
    given: readonly OptionalPart[] | undefined,
    volumes: VolumeResult | undefined,
  ): Promise<StateResult | undefined> {
    const parts = [...(given ?? this.#earlier?.parts ?? [])];
    const listing = await stateOfMesh(this.#client, parts, this.#context);
    if (listing === undefined) return undefined;
    const { key, lineage } = await this.#client.call('backups.recovery-key', {});
    const failed = listing.unlisted.map(({ kind, error }) => ({ name: `each ${kind}`, error }));
    const items = this.#carryOver((item) => listing.unlisted.some(({ kind }) => kind === item.kind));
    for (const item of listing.items.map((each) => withInconsistency(each, volumes)))
      try {
        await this.#copyBlobs(item, key);
        items.push(item);
      } catch (error) {
        this.#context.signal.throwIfAborted();
        if (!isFault(error) || isTargetFault(error)) throw error;
        failed.push({
          name: titleOf(item),
          error: messageOf(error) + (isFault(error, 'RN-BACKUP-020') ? ` (${error.next})` : ''),
        });
        const [earlier = item] = this.#carryOver((other) => keyOf(other) === keyOf(item));
        // With an earlier copy of a host path, the present definition is whole, and it matches the volumes.
        const isWhole = item.blobs.every(({ id }) => this.#blobs.has(blobName(item.kind, id)));
        items.push(isWhole ? item : earlier);
      }
    const unrestored = lineage !== undefined && lineage.length > 1 ? await this.#carryUnrestored(items) : [];
    items.push(...unrestored);
    // An earlier copy of an app may need an image or a secret that the mesh no longer has.
    const needed = new Set(items.flatMap(({ needs }) => needs));
    for (const item of items) needed.delete(keyOf(item));
    if (failed.length + unrestored.length > 0) items.push(...this.#carryOver((item) => needed.has(keyOf(item))));

    const nodes = (await this.#client.call('status', {})).nodes.map(({ name }) => name).sort();
    const outdated = [...(volumes?.failed ?? []), ...failed].map(({ name }) => name);
    const manifest: Manifest = {
      parts,
      ...(this.excludes.length > 0 && { excludes: [...this.excludes] }),
      nodes,
      lineage,
      recoveryKey: key,
      volumes: volumes?.generation,
      items,
      omitted: [...listing.omitted, ...this.#omittedFiles(volumes)],
      outdated,
    };
    const written = await this.#series.copy(MANIFEST, '', [Buffer.from(JSON.stringify(manifest))]);
    const entries = [...written, ...[...this.#blobs.values()].flat()];
    const hasSecrets = items.some(({ blobs }) => blobs.some(({ access }) => access === 'private'));
    const lacksSecrets = key === null && hasSecrets;
    const secrets = lacksSecrets ? ["secrets and apps' sources (run `robonet backup key`)"] : [];
    const outcome = {
      hasFailures: failed.length > 0,
      isRunComplete: outdated.length === 0,
      volumes: volumes?.generation,
    };
    return {
      ...(await this.#series.finish(entries, outcome)),
      items,
      bytes: totalBytes(entries),
      omitted: [...secrets, ...omissionsOf(manifest)],
      lacksSecrets,
      sealedTo: hasSecrets ? key : null,
      failed,
    };
  }

  #omittedFiles(volumes: VolumeResult | undefined): string[] {
    const roots = [...(volumes?.names ?? []), ...[...this.#blobs.keys()].flatMap((name) => hostPathOf(name) ?? [])];
    const applied = this.excludes.filter((path) => roots.some((root) => patternsWithin(root, [path]).length > 0));
    for (const path of this.excludes.filter((each) => !applied.includes(each)))
      this.#context.output.note(printable(`--exclude ${path} is in none of ${roots.join(', ') || 'the volumes'}`));
    const advice = 'it changed while it was copied; if it holds a database, give it copies';
    return [
      ...applied.map((path) => `${path} (excluded)`),
      ...this.#series.emptied.map(
        (path) => `the deletion of all of ${path} (the backup keeps its files until a run with --allow-shrink)`,
      ),
      ...(volumes?.changed ?? []).map((name) => `one point in time for ${name} (${advice})`),
    ];
  }

  async #copyBlobs({ kind, blobs }: SavedItem, recoveryKey: string | null): Promise<void> {
    for (const { id, on, access } of blobs) {
      const name = blobName(kind, id);
      const etag = access === 'private' ? recoveryKey : '';
      if (etag === null || this.#blobs.has(name)) continue;
      const read = (): AsyncIterable<Uint8Array> => {
        const content = this.#client.stream('backups.blob', { kind, id, on }, { signal: this.#context.signal });
        return withProgress(content, this.#context, { bytes: 0 });
      };
      const source = { kind, id, node: on?.[0] ?? '' };
      const files = { name, etag, path: hostPathOf(name) ?? name, source, excludes: this.excludes };
      const entries =
        access === 'host'
          ? await this.#series.copyFiles(files, read)
          : (this.#series.unchanged(name, etag) ?? (await this.#series.copy(name, etag, read())));
      this.#blobs.set(name, entries);
    }
  }

  /** What a restore has left out must stay in the backup, so that the restore can be repeated. */
  async #carryUnrestored(present: readonly SavedItem[]): Promise<SavedItem[]> {
    const last = await this.#client.call('backups.last-restore', {});
    if (last === null) return [];
    const mayBeMissing = (item: SavedItem): boolean =>
      !last.isFinished || last.more > 0 || last.missing.includes(titleOf(item).slice(0, 100));
    const keys = new Set(present.map(keyOf));
    return this.#carryOver((item) => !keys.has(keyOf(item)) && mayBeMissing(item));
  }

  #carryOver(isWanted: (item: SavedItem) => boolean): SavedItem[] {
    const items = this.#earlier?.items.filter(isWanted) ?? [];
    for (const name of items.flatMap(({ kind, blobs }) => blobs.map(({ id }) => blobName(kind, id)))) {
      const entries = this.#blobs.get(name) ?? this.#series.earlier.get(name);
      if (entries !== undefined) this.#blobs.set(name, entries);
    }
    return items;
  }
}
