/**
 * Copies the mesh's volumes into the backup's folder `volumes`, which has generations of its own. An entry's name is
 * `SERVICE/VOLUME`, and its ETag the volume's snapshot.
 */
import { volumeDetails } from '#agent/features/deploy/volumes/public/remedies.ts';
import type { AgentClient } from '#agent/api/client.ts';
import { patient } from '#agent/features/storage/objects/public/transfer.ts';
import { withProgress } from '#agent/features/deploy/volumes/public/archive.ts';
import type { Inventory as MeshVolumes } from '#agent/features/deploy/volumes/public/schemas.ts';
import { type Advice, adviceOf, advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { ChunkSeries, type SeriesOptions, type SeriesResult } from '../format/chunk-series.ts';
import type { BackupFolder } from '../format/backup-folder.ts';
import type { Failure } from '../model/schemas.ts';
import { isSetAsideName, setAsideFolderOf } from '../model/set-aside.ts';
import { diskFault } from '../target/disk.ts';
import { isTargetFault } from '../storage/errors.ts';
import { type Entry, totalBytes } from '../model/generations.ts';
import { isNodeSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import { type Copied, copyConsistently } from '../live/consistent-copy.ts';
import { copiedChunks } from '../live/copied-chunks.ts';

/** The ETag of a volume that has no snapshots. */
export const LOCAL = 'local';

/** The error codes of a call that has timed out, or whose node is unreachable. */
const UNANSWERED: readonly string[] = [ERROR_CODE.peerTimeout, ERROR_CODE.noLinkToPeer];

export interface VolumeResult extends SeriesResult {
  /**
   * The volume sets that were skipped because their node is offline. Only sets of global apps, and of nodes that are
   * often offline, are skipped.
   */
  readonly offline: readonly string[];
  readonly names: readonly string[];
  readonly entries: readonly Entry[];
  /** The services whose volumes were imported, as by a restore. */
  readonly imported: readonly string[];
  readonly bytes: number;
  /** The volumes that could not be copied. The backup keeps its earlier copy of each. */
  readonly failed: readonly (Failure & { readonly name: string })[];
  /** The volume sets with a local volume that kept changing during the copy, each with the files that did. */
  readonly torn: readonly { readonly set: string; readonly text: string }[];
}

export const referenceOf = ({ service, name }: { readonly service: string; readonly name: string }): string =>
  `${service}/${name}`;

export function volumesOfMesh(client: AgentClient, context: WorkContext): Promise<MeshVolumes> {
  return client.call('volumes.inventory', {}, patient(context));
}

/** Returns the next step for a service whose volumes could not be copied. `isOrphaned`: their holder has left the mesh. */
function adviceForUncopied(service: string, isOrphaned: boolean, isInBackup: boolean): Advice {
  if (!isOrphaned) return advise`Check ${volumeDetails(service)} and ${listing('status')}.`;
  const restore = isInBackup ? `If none has, \`robonet backup restore ${service}\` brings back the last backup. ` : '';
  const removal = `\`robonet app down ${service}\` and \`robonet volume remove ${service}\``;
  return advise`${listing('status')} shows whether another node has a copy. ${inTerminal(`${restore}To do without that data, run ${removal}.`)}`;
}

/**
 * Whether the owner has deleted the unreplicated changes of this entry, or their volumes. A restored mesh merely lacks
 * them, so the backup has the only copy.
 */
function isGivenUp(name: string, inventory: MeshVolumes, allowsShrink: boolean): boolean {
  const { setAside = [], removedSnapshots = [], removed } = inventory;
  const isEntryOf = (kept: { service: string; snapshot: string }): boolean => name.startsWith(setAsideFolderOf(kept));
  if (setAside.some(isEntryOf)) return false;
  const [, service] = name.split('/');
  return allowsShrink || removedSnapshots.some(isEntryOf) || removed.some((volume) => volume.service === service);
}

/** Adds to each exclusion in the volumes of a renamed app the same exclusion under its present name. */
function withPresentNames(excludes: readonly string[], volumes: MeshVolumes['volumes']): readonly string[] {
  const renamed = volumes.flatMap(({ service, formerNames = [] }) =>
    formerNames.flatMap((former) =>
      excludes.flatMap((path) => (path.startsWith(`${former}/`) ? service + path.slice(former.length) : [])),
    ),
  );
  return [...new Set([...excludes, ...renamed])];
}

export class VolumeBackup {
  readonly #client: AgentClient;
  readonly #context: WorkContext;
  readonly #folder: BackupFolder;
  #excludes: readonly string[];
  #series: ChunkSeries | undefined;

  constructor(client: AgentClient, context: WorkContext, backup: BackupFolder, excludes: readonly string[] = []) {
    this.#excludes = excludes;
    this.#client = client;
    this.#context = context;
    this.#folder = backup.volumes();
  }

  /** Copies all volumes as a new generation. Undefined if neither the mesh nor the backup has a volume. */
  async run(options: SeriesOptions): Promise<VolumeResult | undefined> {
    const folder = this.#folder;
    const inventory = await volumesOfMesh(this.#client, this.#context);
    const { volumes, removed } = inventory;
    if (volumes.length === 0 && (await folder.numbers()).length === 0) return undefined;
    this.#excludes = withPresentNames(this.#excludes, volumes);
    const series = await ChunkSeries.open(this.#client, this.#context, folder, options);
    this.#series = series;
    // Verify first, because that may take longer than a holder keeps a snapshot.
    await series.snapshots.verify();
    const { earlier } = series;
    const next = new Map(earlier);
    const failed: VolumeResult['failed'][number][] = [];
    const torn: VolumeResult['torn'][number][] = [];
    const offline: string[] = [];
    for (const [service, own] of Map.groupBy(volumes, (volume) => volume.service)) {
      // One sensor that is off must not fail the backup of all apps. Its earlier archives stay.
      const mayBeSkipped = isNodeSet(service) || own[0]?.mayBeAway === true;
      if (mayBeSkipped && own[0]?.isOffline === true) {
        offline.push(service);
        continue;
      }
      try {
        // All of a service's volumes are from one run, or its database would not match its files.
        const { result: archives, torn: text } = await this.#copyService(service, own, series);
        for (const [name, entries] of archives) next.set(name, entries);
        if (text !== undefined) torn.push({ set: service, text });
      } catch (cause) {
        this.#context.signal.throwIfAborted();
        if (isTargetFault(cause)) throw cause;
        if (mayBeSkipped && (await this.#hasLeft(service))) {
          offline.push(service);
          continue;
        }
        const error = diskFault(cause, folder.path);
        const hasAdvice = isFault(error) && error.code.startsWith('RN-BACKUP-');
        const isInBackup = own.some((volume) => earlier.has(referenceOf(volume)));
        const advice = hasAdvice
          ? adviceOf(error)
          : adviceForUncopied(service, own[0]?.isOrphaned === true, isInBackup);
        failed.push({
          name: service,
          service,
          cause: `the volumes of ${service} could not be copied: ${messageOf(error)}`,
          ...advice,
        });
      }
    }
    const missed = [...offline, ...failed.map(({ name }) => name)];
    for (const kept of inventory.setAside?.filter(({ service }) => !missed.includes(service)) ?? [])
      try {
        for (const [name, entries] of await this.#copySetAside(kept, series)) next.set(name, entries);
      } catch (cause) {
        this.#context.signal.throwIfAborted();
        if (isTargetFault(cause)) throw cause;
        const { service, snapshot } = kept;
        failed.push({
          name: setAsideFolderOf(kept),
          cause: `the unreplicated changes of ${service} in ${snapshot} could not be copied: ${messageOf(cause)}`,
          ...inTerminal(
            `Check \`robonet volume snapshots ${service}\`. If no node has them any more, run \`robonet volume remove ${service} --snapshot ${snapshot}\`.`,
          ),
        });
      }
    for (const name of earlier.keys().filter(isSetAsideName))
      if (isGivenUp(name, inventory, options.allowsShrink)) next.delete(name);
    for (const name of earlier.keys().filter((each) => !isSetAsideName(each))) {
      if (volumes.some((volume) => referenceOf(volume) === name)) continue;
      if (options.allowsShrink || removed.some((volume) => referenceOf(volume) === name)) next.delete(name);
      else {
        const advice = advise`That may be its only copy. ${inTerminal(`Restore it with \`robonet backup restore --from FOLDER --volume ${name}\`. Only if you no longer want its data, run \`robonet backup run FOLDER --allow-shrink\`.`)}`;
        failed.push({
          name,
          cause: `the mesh has no record of the volume ${name}, so the backup keeps it`,
          ...advice,
        });
      }
    }

    const entries = [...next.values()].flat();
    const result = await series.finish(entries, {
      hasFailures: failed.length > 0,
      isPartial: failed.length + offline.length > 0,
    });
    const imported = volumes.filter(({ lastImport }) => lastImport !== undefined).map(({ service }) => service);
    return {
      ...result,
      entries,
      imported,
      names: [...next.keys()].filter((name) => !isSetAsideName(name)),
      bytes: totalBytes(entries),
      failed,
      torn,
      offline,
    };
  }

  /**
   * Deletes the generations of volumes that no generation of state needs any more. Call it after the state has been
   * copied.
   */
  async expireReleased(): Promise<Failure | undefined> {
    return this.#series?.expireReleased();
  }

  /**
   * Whether the holder of the service's volumes is offline. Contacts the holder, because the failure detector may not
   * have noticed yet.
   */
  async #hasLeft(service: string): Promise<boolean> {
    const isSilent = await this.#client.call('volumes.fingerprint', { volume: service }, patient(this.#context)).then(
      () => false,
      (error: unknown) => isFault(error) && UNANSWERED.includes(error.code),
    );
    const { volumes } = await volumesOfMesh(this.#client, this.#context);
    return isSilent || volumes.some((each) => each.service === service && each.isOffline === true);
  }

  /** Copies a service's volumes from one point in time. The local ones must not change from before the others' snapshot. */
  #copyService(
    service: string,
    volumes: MeshVolumes['volumes'],
    series: ChunkSeries,
  ): Promise<Copied<Map<string, Entry[]>>> {
    const local = volumes.filter(({ kind }) => kind === 'local');
    return copyConsistently(this.#client, this.#context, {
      sources: local.map((volume) => ({ path: referenceOf(volume), source: { service, volume: volume.name } })),
      ignored: this.#excludes,
      maySnapshot: local.length === volumes.length,
      copy: (token) => this.#copyOnce(service, volumes, series, token),
      chunksOf: (copy, path, file) => copiedChunks(this.#folder.repository, copy.get(path) ?? [], file),
    });
  }

  async #copyOnce(
    service: string,
    volumes: MeshVolumes['volumes'],
    series: ChunkSeries,
    token: string | undefined,
  ): Promise<Map<string, Entry[]>> {
    const archives = new Map<string, Entry[]>();
    const copy = async (volume: string, snapshot?: string, isFollowed?: boolean): Promise<void> => {
      const name = referenceOf({ service, name: volume });
      const etag = snapshot ?? LOCAL;
      const source = { service, volume, ...(snapshot !== undefined && { snapshot, isFollowed }) };
      const files = { name, path: name, etag, source, excludes: this.#excludes, token };
      archives.set(name, await series.copyFiles(files, () => this.#export(name, etag)));
    };
    const local = volumes.filter(({ kind }) => kind === 'local');
    const replicated = volumes.filter(({ kind }) => kind !== 'local');
    // The holder keeps the snapshot only while it is read, so the replicated volumes come first.
    let snapshot: string | undefined;
    for (const { name } of replicated) {
      snapshot ??= await this.#client.call('volumes.checkpoint', { volume: service }, patient(this.#context));
      await copy(name, snapshot, name !== replicated.at(-1)?.name);
    }
    for (const { name } of local) await copy(name);
    return archives;
  }

  /** Copies the volumes of a snapshot with unreplicated changes, each with the exclusions of its volume. */
  async #copySetAside(
    kept: NonNullable<MeshVolumes['setAside']>[number],
    series: ChunkSeries,
  ): Promise<Map<string, Entry[]>> {
    const { service, snapshot } = kept;
    const folder = setAsideFolderOf(kept);
    const excludes = this.#excludes.flatMap((path) =>
      path.startsWith(`${service}/`) ? folder + path.slice(service.length + 1) : [],
    );
    const archives = new Map<string, Entry[]>();
    for (const volume of kept.volumes) {
      const name = folder + volume;
      const files = { name, path: name, etag: snapshot, source: { service, volume, snapshot }, excludes };
      archives.set(name, await series.copyFiles(files, () => this.#export(`${service}/${volume}`, snapshot)));
    }
    return archives;
  }

  #export(name: string, etag: string): AsyncIterable<Uint8Array> {
    const archive = this.#client.stream(
      'volumes.export',
      { volume: name, snapshot: etag === LOCAL ? undefined : etag },
      { signal: this.#context.signal },
    );
    return withProgress(archive, this.#context, { bytes: 0 });
  }
}
