/** Copies the features' state into the backup's folder `mesh`: the blobs, and then the manifest. */
import type { AgentClient } from '#agent/api/client.ts';
import { withProgress } from '#agent/features/deploy/volumes/public/archive.ts';
import { serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import type { OptionalPart } from '#agent/platform/contract/backup.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { printable } from '#core/terminal/table.ts';
import type { BackupFolder } from '../format/backup-folder.ts';
import { ChunkSeries, type SeriesOptions, type SeriesResult } from '../format/chunk-series.ts';
import { type LastRestore, MISSED } from '../model/schemas.ts';
import { patternsWithin } from '../model/exclusions.ts';
import { lacksDataOf } from './missed-apps.ts';
import { isTargetFault } from '../storage/errors.ts';
import { type Entry, totalBytes } from '../model/generations.ts';
import { stampOf } from '../model/history.ts';
import { type Hold, type SourceLoss, openLosses } from '../model/holds.ts';
import type { Head } from '../format/inventory.ts';
import { copiesOf, holdsAfter } from './loss-watch.ts';
import { reachOf, removedAppsOf } from '../format/reach.ts';
import {
  blobName,
  hostPathOf,
  keyOf,
  MANIFEST,
  type Manifest,
  restorableApps,
  type SavedItem,
  SERVICE,
  titleOf,
} from '../state/manifest.ts';
import { readManifest } from '../format/saved-state.ts';
import type { VolumeResult } from './volume-backup.ts';
import { isLinkFailure } from '#agent/platform/calls/resume.ts';

export interface Listing {
  readonly items: SavedItem[];
  readonly omitted: string[];
  /** The names of the blobs that only nodes which are often offline can read. */
  readonly optionalBlobs: Set<string>;
  readonly unlisted: { readonly kind: string; readonly error: string }[];
}

export interface StateResult extends SeriesResult {
  readonly items: readonly SavedItem[];
  readonly bytes: number;
  readonly omitted: readonly string[];
  /** True if the mesh has secrets, and no recovery key to seal them to. */
  readonly lacksSecrets: boolean;
  /** The public recovery key to which the secrets are sealed. Null if nothing is sealed. */
  readonly sealedTo: string | null;
  readonly losses: readonly SourceLoss[];
  /** The date of each app's oldest generation. */
  readonly reach: Readonly<Record<string, number>>;
  /** For each app that only earlier generations have, the date of its newest generation. */
  readonly removedApps: Readonly<Record<string, number>>;
  /** The items that could not be copied. The backup keeps its earlier copy of each. */
  readonly failed: readonly FailedItem[];
}

interface FailedItem {
  readonly name: string;
  readonly error: string;
  readonly next?: string | undefined;
}

export const omissionsOf = ({ items, omitted }: Pick<Listing, 'items' | 'omitted'>): string[] => [
  ...new Set([...items.flatMap((item) => item.omitted), ...omitted]),
];

/** Lists the state of the mesh's features. */
export async function stateOfMesh(
  client: AgentClient,
  parts: readonly OptionalPart[],
  { signal }: WorkContext,
): Promise<Listing> {
  const listing: Listing = { items: [], omitted: [], optionalBlobs: new Set(), unlisted: [] };
  for await (const line of client.stream('backups.state', { parts }, { signal })) {
    if ('item' in line) {
      listing.items.push(line.item);
      for (const id of line.optionalBlobs ?? []) listing.optionalBlobs.add(blobName(line.item.kind, id));
    } else if ('omitted' in line) listing.omitted.push(line.omitted);
    else listing.unlisted.push(line);
  }
  return listing;
}

function withInconsistency(item: SavedItem, volumes: VolumeResult | undefined): SavedItem {
  if (item.kind !== SERVICE || volumes?.inconsistent.includes(item.name) !== true) return item;
  const text = `one point in time for the volumes of ${item.name} (all were copied, but a local one changed meanwhile; give it copies, or stop the service for the backup)`;
  return { ...item, omitted: [...item.omitted, text] };
}

/**
 * Returns the volumes that the last restore left out, each with its app. A volume that was imported since counts as
 * restored, unless the restore names the volume itself.
 */
function leftOutBy(last: LastRestore | null, volumes: VolumeResult | undefined): Map<string, string> {
  const isMissing = (title: string): boolean => last?.missing.includes(title.slice(0, 100)) === true;
  const leftOut = new Map<string, string>();
  for (const name of volumes?.names ?? []) {
    const [set = ''] = name.split('/');
    const app = serviceOfSet(set);
    const isAppMissing = isMissing(`${SERVICE} ${app}`) || isMissing(`volume ${set}`);
    if (isMissing(`volume ${name}`) || (isAppMissing && volumes?.imported.includes(set) !== true))
      leftOut.set(name, app);
  }
  return leftOut;
}

function withLeftOut(item: SavedItem, losses: readonly SourceLoss[], leftOut: ReadonlyMap<string, string>): SavedItem {
  const texts = losses
    .filter(({ cause, path }) => cause === 'restore' && item.kind === SERVICE && leftOut.get(path) === item.name)
    .map(
      ({ path }) =>
        `what the restore left out of ${path} (an earlier generation has it; to do without, run \`robonet backup restore --dismiss\`)`,
    );
  return { ...item, omitted: [...new Set([...item.omitted, ...texts])] };
}

/**
 * Returns the next step for an app whose node has refused to read a host path. Undefined if the app has no host path.
 */
function hostPathAdvice({ kind, blobs }: SavedItem): string | undefined {
  const paths = blobs.flatMap(({ id }) => hostPathOf(blobName(kind, id)) ?? []);
  if (paths.length === 0) return undefined;
  return `Check that the disk with ${paths.join(', ')} is connected to the app's node and mounted.`;
}

export class StateBackup {
  /** The paths to leave out: those given with `--exclude`, or else those of the last run. */
  readonly excludes: readonly string[];
  readonly #client: AgentClient;
  readonly #context: WorkContext;
  readonly #backup: BackupFolder;
  readonly #options: SeriesOptions;
  readonly #series: ChunkSeries;
  readonly #earlier: Manifest | undefined;
  /** The entries of the next generation's blobs, by blob name. */
  readonly #blobs = new Map<string, Entry[]>();

  private constructor(
    client: AgentClient,
    context: WorkContext,
    { backup, options, series }: { backup: BackupFolder; options: SeriesOptions; series: ChunkSeries },
    earlier: Manifest | undefined,
    excludes: readonly string[] | undefined,
  ) {
    this.excludes = excludes ?? earlier?.excludes ?? [];
    this.#client = client;
    this.#context = context;
    this.#backup = backup;
    this.#options = options;
    this.#series = series;
    this.#earlier = earlier;
  }

  /**
   * Opens the backup's series of state. Call it before the volumes are copied, so that a loss of their folder is
   * noticed.
   */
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
        if (!isFault(error, ERROR_CODE.fileStoreBackupUnusable)) throw error;
        await series.setDamagedAside(entries);
        return undefined;
      }));
    if (earlier?.volumes !== undefined) await backup.volumes().expectGeneration(earlier.volumes);
    return new StateBackup(client, context, { backup, options, series }, earlier, excludes);
  }

  /** Returns the summaries of the state's generations that the backup has now. */
  heads(): Head[] {
    return this.#series.heads();
  }

  /**
   * Copies the features' state as a new generation. Without `given`, includes the same optional parts as the last run.
   */
  async run(given: readonly OptionalPart[] | undefined, volumes: VolumeResult | undefined): Promise<StateResult> {
    const parts = [...(given ?? this.#earlier?.parts ?? [])];
    const listing = await stateOfMesh(this.#client, parts, this.#context);
    const { key, lineage } = await this.#client.call('backups.recovery-key', {});
    const failed: FailedItem[] = listing.unlisted.map(({ kind, error }) => ({ name: `each ${kind}`, error }));
    const items = this.#carryOver((item) => listing.unlisted.some(({ kind }) => kind === item.kind));
    for (const item of listing.items.map((each) => withInconsistency(each, volumes)))
      try {
        items.push(await this.#copyBlobs(item, key, listing.optionalBlobs));
      } catch (error) {
        this.#context.signal.throwIfAborted();
        if (!isFault(error) || isTargetFault(error)) throw error;
        failed.push({
          name: titleOf(item),
          error: messageOf(error) + (isFault(error, ERROR_CODE.resticUnavailable) ? ` (${error.next})` : ''),
          next: isFault(error, ERROR_CODE.serviceDefinitionRefused) ? hostPathAdvice(item) : undefined,
        });
        const [earlier = item] = this.#carryOver((other) => keyOf(other) === keyOf(item));
        // With an earlier copy of a host path, the present definition is whole, and it matches the volumes.
        const isWhole = item.blobs.every(({ id }) => this.#blobs.has(blobName(item.kind, id)));
        items.push(isWhole ? item : earlier);
      }
    const lastRestore = await this.#client.call('backups.last-restore', {});
    const unrestored = lineage !== undefined && lineage.length > 1 ? this.#carryUnrestored(items, lastRestore) : [];
    items.push(...unrestored);
    // An earlier copy of an app may need an image or a secret that the mesh no longer has.
    const needed = new Set(items.flatMap(({ needs }) => needs));
    for (const item of items) needed.delete(keyOf(item));
    if (failed.length + unrestored.length > 0) items.push(...this.#carryOver((item) => needed.has(keyOf(item))));

    const leftOut = leftOutBy(lastRestore, volumes);
    const holds = await this.#holds(volumes, new Set(leftOut.keys()));
    const losses = openLosses(holds);
    const nodes = (await this.#client.call('status', {})).nodes.map(({ name }) => name).sort();
    const outdated = [...(volumes?.failed ?? []), ...failed].map(({ name }) => name);
    const manifest: Manifest = {
      parts,
      ...(this.excludes.length > 0 && { excludes: [...this.excludes] }),
      nodes,
      lineage,
      recoveryKey: key,
      volumes: volumes?.generation,
      items: items.map((item) => withLeftOut(item, losses, leftOut)),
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
      details: {
        volumes: volumes?.generation,
        apps: restorableApps(manifest).filter((app) => !lacksDataOf(app, volumes)),
        holds,
      },
    };
    const result = await this.#series.finish(entries, outcome);
    return {
      ...result,
      losses,
      reach: await reachOf(this.#backup.mesh(), this.heads(), outcome.details.apps),
      removedApps: removedAppsOf(this.heads(), restorableApps(manifest)),
      items: manifest.items,
      bytes: totalBytes(entries),
      omitted: [...secrets, ...omissionsOf(manifest)],
      lacksSecrets,
      sealedTo: hasSecrets ? key : null,
      failed,
    };
  }

  async #holds(volumes: VolumeResult | undefined, unrestored: ReadonlySet<string>): Promise<Hold[]> {
    const previous = this.#series.newest;
    if (previous === undefined) return [];
    const { policy, time, isDue, allowsShrink } = this.#options;
    const { elapsedMs } = stampOf(this.heads(), policy, { time, isDue, isComplete: true });
    const copies = copiesOf(volumes?.entries ?? [], [...this.#blobs.values()].flat());
    for (const path of this.#series.emptied) copies.set(path, []);
    return holdsAfter(this.#backup, { previous, copies, unrestored, time, elapsedMs, allowsShrink });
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

  /**
   * Copies an item's blobs, and returns the item as the backup holds it. An optional blob whose node is unreachable
   * keeps its earlier copy, if any.
   */
  async #copyBlobs(item: SavedItem, recoveryKey: string | null, optional: ReadonlySet<string>): Promise<SavedItem> {
    const blobs: SavedItem['blobs'] = [];
    const omitted = [...item.omitted];
    for (const blob of item.blobs)
      try {
        await this.#copyBlob(item.kind, blob, recoveryKey);
        blobs.push(blob);
      } catch (error) {
        const name = blobName(item.kind, blob.id);
        if (!optional.has(name) || !isLinkFailure(error)) throw error;
        const path = hostPathOf(name);
        const what = path === undefined ? `the ${titleOf(item)}` : `${path} of ${item.name}`;
        const earlier = this.#series.earlier.get(name);
        omitted.push(`${earlier === undefined ? '' : MISSED}${what}, whose node was offline`);
        if (earlier === undefined) continue;
        this.#blobs.set(name, earlier);
        blobs.push(blob);
      }
    return { ...item, blobs, omitted };
  }

  async #copyBlob(
    kind: string,
    { id, on, access }: SavedItem['blobs'][number],
    recoveryKey: string | null,
  ): Promise<void> {
    const name = blobName(kind, id);
    const etag = access === 'private' ? recoveryKey : '';
    if (etag === null || this.#blobs.has(name)) return;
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

  /**
   * Returns the earlier items that the last restore may have left out. They must stay in the backup, so that the
   * restore can be repeated.
   */
  #carryUnrestored(present: readonly SavedItem[], last: LastRestore | null): SavedItem[] {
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
