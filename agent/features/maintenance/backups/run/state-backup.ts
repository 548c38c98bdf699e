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
import { contentsOfMesh, type RunChoice } from '../contents/run-choice.ts';
import { select } from '../contents/selection.ts';
import { copyConsistently } from '../live/consistent-copy.ts';
import { copiedChunks } from '../live/copied-chunks.ts';
import { type Contents, isWithin, partsOf, type Undecided, UNDECIDED, undecidedOf } from '../model/contents.ts';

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
  readonly undecided: readonly Undecided[];
  /** For each app whose host paths or local volumes kept changing, which files did. */
  readonly torn: readonly string[];
  readonly excludes: readonly string[];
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

/** Lists the state of the mesh's features, with only the host paths and images that the backup holds. */
export async function chosenState(
  client: AgentClient,
  context: WorkContext,
  { include }: RunChoice,
  contents: Contents,
): Promise<Listing> {
  const listing = await stateOfMesh(client, [...new Set([...partsOf(include), 'host-paths' as const])], context);
  const { items, excluded } = select(listing.items, contents, include);
  return { ...listing, items, omitted: [...listing.omitted, ...excluded] };
}

const tornText = (app: string, torn: string): string => `one point in time for ${app}: ${torn}`;

function withTornVolumes(item: SavedItem, volumes: VolumeResult | undefined): SavedItem {
  const own = (volumes?.torn ?? []).filter(({ set }) => item.kind === SERVICE && serviceOfSet(set) === item.name);
  return { ...item, omitted: [...item.omitted, ...own.map(({ set, text }) => tornText(set, text))] };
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
  /** The manifest of the last run. */
  readonly earlier: Manifest | undefined;
  readonly #client: AgentClient;
  readonly #context: WorkContext;
  readonly #backup: BackupFolder;
  readonly #options: SeriesOptions;
  readonly #series: ChunkSeries;
  readonly #torn: string[] = [];
  /** The entries of the next generation's blobs, by blob name. */
  readonly #blobs = new Map<string, Entry[]>();

  private constructor(
    client: AgentClient,
    context: WorkContext,
    { backup, options, series }: { backup: BackupFolder; options: SeriesOptions; series: ChunkSeries },
    earlier: Manifest | undefined,
  ) {
    this.#client = client;
    this.#context = context;
    this.#backup = backup;
    this.#options = options;
    this.#series = series;
    this.earlier = earlier;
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
    return new StateBackup(client, context, { backup, options, series }, earlier);
  }

  /** Returns the summaries of the state's generations that the backup has now. */
  heads(): Head[] {
    return this.#series.heads();
  }

  /** Copies the features' state as a new generation. */
  async run(choice: RunChoice, volumes: VolumeResult | undefined): Promise<StateResult> {
    const { include, excludes } = choice;
    const contents = await contentsOfMesh(this.#client, this.#context, choice, false);
    const listing = await chosenState(this.#client, this.#context, choice, contents);
    const { key, lineage } = await this.#client.call('backups.recovery-key', {});
    const failed: FailedItem[] = listing.unlisted.map(({ kind, error }) => ({ name: `each ${kind}`, error }));
    const items = this.#carryOver((item) => listing.unlisted.some(({ kind }) => kind === item.kind));
    for (const item of listing.items.map((each) => withTornVolumes(each, volumes)))
      try {
        items.push(await this.#copyBlobs(item, key, listing.optionalBlobs, excludes));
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
      parts: partsOf(include),
      include: include.filter((word) => word !== UNDECIDED),
      ...(excludes.length > 0 && { excludes: [...excludes] }),
      nodes,
      lineage,
      recoveryKey: key,
      volumes: volumes?.generation,
      items: items.map((item) => withLeftOut(item, losses, leftOut)),
      omitted: [...listing.omitted, ...this.#omittedFiles(volumes, excludes, contents)],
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
      undecided: undecidedOf(contents),
      torn: [...(volumes?.torn.map(({ text }) => text) ?? []), ...this.#torn],
      excludes,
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

  #omittedFiles(volumes: VolumeResult | undefined, all: readonly string[], { hostPaths }: Contents): string[] {
    const excludes = all.filter((excluded) => !hostPaths.some(({ path }) => isWithin(path, excluded)));
    const roots = [...(volumes?.names ?? []), ...[...this.#blobs.keys()].flatMap((name) => hostPathOf(name) ?? [])];
    const applied = excludes.filter((path) => roots.some((root) => patternsWithin(root, [path]).length > 0));
    for (const path of excludes.filter((each) => !applied.includes(each)))
      this.#context.output.note(printable(`--exclude ${path} is in none of ${roots.join(', ') || 'the volumes'}`));
    return [
      ...applied.map((path) => `${path} (excluded)`),
      ...this.#series.emptied.map(
        (path) => `the deletion of all of ${path} (the backup keeps its files until a run with --allow-shrink)`,
      ),
    ];
  }

  /**
   * Copies an item's blobs, and returns the item as the backup holds it. An optional blob whose node is unreachable
   * keeps its earlier copy, if any.
   */
  async #copyBlobs(
    item: SavedItem,
    recoveryKey: string | null,
    optional: ReadonlySet<string>,
    excludes: readonly string[],
  ): Promise<SavedItem> {
    const blobs: SavedItem['blobs'] = [];
    const omitted = [...item.omitted];
    let hostPaths: Promise<string[]> | undefined;
    for (const blob of item.blobs)
      try {
        if (blob.access === 'host') {
          hostPaths ??= this.#copyHostPaths(item, excludes);
          await hostPaths;
        } else await this.#copyBlob(item.kind, blob, recoveryKey);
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
    // The loop has dealt with a failure.
    const torn = (await hostPaths?.catch(() => undefined)) ?? [];
    this.#torn.push(...torn);
    return { ...item, blobs, omitted: [...omitted, ...torn.map((text) => tornText(item.name, text))] };
  }

  /** Copies all host paths of an app from one point in time. Returns which files kept changing, if any did. */
  async #copyHostPaths({ kind, blobs }: SavedItem, excludes: readonly string[]): Promise<string[]> {
    const sources = blobs
      .filter(({ access }) => access === 'host')
      .map((blob) => {
        const name = blobName(kind, blob.id);
        return { blob, name, path: hostPathOf(name) ?? name, source: { kind, id: blob.id, node: blob.on?.[0] ?? '' } };
      });
    const { result, torn } = await copyConsistently(this.#client, this.#context, {
      sources,
      ignored: [...excludes, this.#backup.storage.name],
      maySnapshot: true,
      copy: (token) =>
        Array.fromAsync(sources, async ({ blob, ...files }) => {
          const read = (): AsyncIterable<Uint8Array> => this.#read(kind, blob);
          return [files.name, await this.#series.copyFiles({ ...files, etag: '', excludes, token }, read)] as const;
        }),
      chunksOf: (copy, path, file) => {
        const [, entries = []] = copy[sources.findIndex((source) => source.path === path)] ?? [];
        return copiedChunks(this.#backup.mesh().repository, entries, file);
      },
    });
    for (const [name, entries] of result) this.#blobs.set(name, entries);
    return torn === undefined ? [] : [torn];
  }

  #read(kind: string, { id, on }: SavedItem['blobs'][number]): AsyncIterable<Uint8Array> {
    const content = this.#client.stream('backups.blob', { kind, id, on }, { signal: this.#context.signal });
    return withProgress(content, this.#context, { bytes: 0 });
  }

  async #copyBlob(kind: string, blob: SavedItem['blobs'][number], recoveryKey: string | null): Promise<void> {
    const name = blobName(kind, blob.id);
    const etag = blob.access === 'private' ? recoveryKey : '';
    if (etag === null || this.#blobs.has(name)) return;
    const entries = this.#series.unchanged(name, etag) ?? (await this.#series.copy(name, etag, this.#read(kind, blob)));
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
    const items = this.earlier?.items.filter(isWanted) ?? [];
    for (const name of items.flatMap(({ kind, blobs }) => blobs.map(({ id }) => blobName(kind, id)))) {
      const entries = this.#blobs.get(name) ?? this.#series.earlier.get(name);
      if (entries !== undefined) this.#blobs.set(name, entries);
    }
    return items;
  }
}
