/** Restores volumes from a backup, by importing their archives. */
import { nextForOrphaned } from '#agent/features/deploy/volumes/public/errors.ts';
import type { AgentClient } from '#agent/api/client.ts';
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import { localFault, patient, type TransferReport } from '#agent/features/storage/objects/public/transfer.ts';
import { withProgress } from '#agent/features/deploy/volumes/public/archive.ts';
import { joinParts } from '#agent/platform/codec/parts-stream.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { printable } from '#core/terminal/table.ts';
import type { BackupFolder } from '../format/backup-folder.ts';
import { type Entry, snapshotOf, totalBytes } from '../model/generations.ts';
import { isSetAsideName } from '../model/set-aside.ts';
import { chooseGeneration, type Chosen } from '../format/choose-generation.ts';
import { LOCAL, referenceOf, volumesOfMesh } from '../run/volume-backup.ts';
import type { RestoreStep } from '#agent/platform/contract/backup.ts';
import { contentOf, verifyContent } from '../format/chunk-series.ts';
import { VolumeReader } from '../format/volume-reader.ts';
import { isTargetFault } from '../storage/errors.ts';
import { isNodeSet, namesSet, nodeSetName, serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';

type Failures = TransferReport['failed'];
type Archive = readonly [volume: string, entries: readonly Entry[]];

interface VolumeOptions {
  /** The node that gets new volumes. */
  readonly on?: string | undefined;
  readonly isDryRun?: boolean;
}

const DATES_SHOWN = 5;

const serviceOf = (volume: string): string => volume.slice(0, volume.indexOf('/'));
const isLocal = (entries: readonly Entry[]): boolean => entries[0]?.etag === LOCAL;
const describeArchives = (archives: readonly Archive[]): { name: string; isLocal: boolean }[] =>
  archives.map(([volume, entries]) => ({ name: volume.slice(volume.indexOf('/') + 1), isLocal: isLocal(entries) }));

/** Restores the volumes of one generation. Volume names have the form `SERVICE/VOLUME`. */
export class VolumeRestore {
  /** The volumes that were restored or, in a dry run, would be restored. */
  readonly restored: string[] = [];
  readonly damaged: string[] = [];
  readonly #folder: BackupFolder;
  readonly #client: AgentClient;
  readonly #options: VolumeOptions;
  readonly #context: WorkContext;
  readonly #failed: Failures;
  readonly #attempted = new Set<string>();
  /** The archives that services will import, by the volume's name in the mesh. */
  readonly #planned = new Map<string, readonly Entry[]>();
  #reader: VolumeReader;
  #plannedOn: string | undefined;
  #archives = new Map<string, Entry[]>();
  #existing = new Set<string>();
  /** The existing volumes whose holder has left the mesh. */
  #orphaned = new Set<string>();
  /** The services whose nodes are expected to be offline at times. */
  #oftenAway = new Set<string>();
  #isPartial = false;
  /** The date of the generation. Undefined until one is chosen, and for one without a date. */
  #time: number | undefined;
  /** The service whose existing volumes are replaced, because they are lost. */
  #lost: string | undefined;
  /** The service whose data the owner wants replaced, and of which this generation has none. */
  #unreplaceable: string | undefined;
  /** True with `--volume SERVICE`, which leaves the volumes that the generation lacks as they are. */
  #keepsOthers = false;

  constructor(
    client: AgentClient,
    context: WorkContext,
    backup: BackupFolder,
    failed: Failures,
    options: VolumeOptions = {},
  ) {
    this.#folder = backup.volumes();
    this.#reader = new VolumeReader(this.#folder, 0);
    this.#client = client;
    this.#options = options;
    this.#context = context;
    this.#failed = failed;
  }

  /** Selects the generation to restore: `preferred` if it is intact, and otherwise the newest up to `asOf`. */
  async choose(preferred: number | undefined, asOf: number | undefined): Promise<void> {
    const numbers = await this.#folder.numbers();
    if (numbers.length > 0)
      await this.#attempt('volumes', async () => {
        const found = preferred === undefined ? undefined : (await this.#folder.readGeneration(preferred)).generation;
        await this.#load(
          found === undefined
            ? await chooseGeneration(this.#folder, undefined, asOf)
            : { generation: found, skipped: [] },
        );
      });
    // Pruning never removes the newest generation.
    const isLost = preferred !== undefined && numbers.every((number) => number < preferred);
    const name = `generation ${preferred} of volumes`;
    if (isLost && !this.#failed.some((each) => each.name === name)) this.#failed.push({ name, error: 'missing' });
  }

  bytesOf(volumes: readonly string[]): number {
    return totalBytes(volumes.flatMap((volume) => this.#archiveOf(volume)));
  }

  read(volume: string): AsyncIterable<Uint8Array> {
    return withProgress(contentOf(this.#folder, this.#archiveOf(volume)), this.#context, { bytes: 0 });
  }

  /** Whether the holder of the service's volumes is gone or has lost them, or the owner gives them up. `planService` then replaces them. */
  async findLoss(service: string, node: string, isGivenUp: boolean): Promise<boolean> {
    const archives = this.#archivesOf(service);
    if (isGivenUp && archives.length === 0) this.#unreplaceable = service;
    if (archives.length === 0 || !this.#hasVolumes(service)) return false;
    const checked = this.nodeSetsOf(service).length > 0 ? undefined : await this.#check(service, archives, node);
    if (checked?.isLost === true || isGivenUp) this.#lost = service;
    return this.#lost === service;
  }

  /** Returns the names of a global service's per-node volume sets in this generation. Empty for any other service. */
  nodeSetsOf(service: string): readonly string[] {
    return [...new Set(this.#archivesOf(service).map(([volume]) => serviceOf(volume)))].filter(
      (set) => set !== service,
    );
  }

  /**
   * Plans the import of a service's volumes. The step throws if the import fails, so that the service never starts on
   * empty data.
   */
  planService(
    service: string,
    names: readonly string[],
    newName: string,
    node: string | undefined,
    nodeFor = (name: string): string => name,
  ): RestoreStep {
    if (this.nodeSetsOf(service).length > 0) return this.#planNodeSets(service, newName, nodeFor);
    const kept = names.map((name) => `${newName}/${name}`).filter((volume) => this.#existing.has(volume));
    if (kept.length > 0 && newName !== service)
      throw new Error(`the volume ${kept.join(', ')} exists; choose another name`);
    if (names.length > 0 && this.#unreplaceable === newName)
      throw new Error(`this generation has no data of ${service}; choose another with --from or --as-of`);
    const isLost = this.#lost === serviceOfSet(newName);
    if (!isLost && kept.length === names.length) {
      const notes = kept.map((volume) => `it uses the data that is in ${volume} now (--volume replaces that)`);
      return { notes, apply: () => Promise.resolve() };
    }
    if (!isLost && kept.length > 0) throw new Error(onlySome(service));
    const used = names.map((name): Archive => [`${newName}/${name}`, this.#archiveOf(`${service}/${name}`)]);
    // Volumes that the service no longer uses are restored with it too, but not with a copy of it.
    const all = newName === service ? this.#archivesOf(service) : used;
    const archives = all.filter(([volume]) => isLost || !this.#existing.has(volume));
    for (const [volume, entries] of archives) this.#planned.set(volume, entries);
    this.#plannedOn = isNodeSet(service) ? undefined : node;
    const mayBeOlder = !isNodeSet(service) && (this.#isPartial || this.#oftenAway.has(service));
    return {
      notes: [
        ...(isLost ? ['its data returns to the backup, and any newer copy is kept as a snapshot'] : []),
        ...this.#datesOf(mayBeOlder ? [service] : []),
      ],
      apply: () => this.#import(newName, archives, node),
    };
  }

  /**
   * Returns the date of the data of a service or volume, or undefined if the generation has none. If its run missed a
   * node, only the copy itself tells how old it is. Of a global service, the node with the oldest copy counts.
   */
  dateOf(wanted: string): number | undefined {
    const archives = this.#archivesOf(wanted.split('/')[0] ?? '');
    if (archives.length === 0) return undefined;
    const sets = new Set(archives.map(([volume]) => serviceOf(volume)));
    const times = this.#isPartial ? [...sets].flatMap((set) => this.#lastChangeOf(set) ?? []) : [];
    return times.length === 0 ? this.#time : Math.min(...times);
  }

  /** Returns the time of the last run that found a change in a set's volumes. Undefined for a copy without restic. */
  #lastChangeOf(set: string): number | undefined {
    const entries = this.#archivesOf(set).flatMap(([, each]) => each);
    const times = entries.flatMap((entry) => Date.parse(snapshotOf(entry)?.time ?? '') || []);
    return times.length === 0 ? undefined : Math.max(...times);
  }

  /**
   * Returns notes with the dates of the oldest copies among these sets. A run keeps the earlier copy of a node that it
   * could not reach, so the backup's own date may be later.
   */
  #datesOf(sets: readonly string[]): string[] {
    const dated = sets.flatMap((set) => {
      const at = this.#lastChangeOf(set);
      return at === undefined ? [] : [{ set, at }];
    });
    const oldest = dated.toSorted((a, b) => a.at - b.at).slice(0, DATES_SHOWN);
    return oldest.map(({ set, at }) => `the copy of ${set} is from ${formatTimestamp(at)}`);
  }

  /**
   * Plans the import of a global service's per-node sets. Each node gets at most one set, and its own set takes
   * precedence over that of a node which it replaces.
   */
  #planNodeSets(service: string, newName: string, nodeFor: (name: string) => string): RestoreStep {
    const formerNodes = this.nodeSetsOf(service).map((set) => set.slice(service.length + 1));
    const steps = formerNodes.map((former): RestoreStep => {
      const set = nodeSetName(service, former);
      const target = nodeSetName(newName, former);
      const names = this.#archivesOf(set).map(([volume]) => volume.slice(set.length + 1));
      if (this.#hasVolumes(target)) {
        const step = this.planService(set, names, target, undefined);
        // A node that is offline keeps its data, and does not block the other nodes.
        return { ...step, apply: () => this.#attempt(`volume ${set}`, step.apply) };
      }
      const node = nodeFor(former);
      const heir = formerNodes.includes(node) ? node : formerNodes.find((other) => nodeFor(other) === node);
      if (heir === former) return this.planService(set, names, target, node);
      return { notes: [`without ${set}, for which no node is left`], apply: () => Promise.resolve() };
    });
    return {
      notes: [...new Set(steps.flatMap(({ notes = [] }) => notes)), ...this.#datesOf(this.nodeSetsOf(service))],
      apply: () => Array.fromAsync(steps, (step) => step.apply()),
    };
  }

  /** In a dry run, reads and checks the archives that the planned services would import. */
  verifyPlanned(): Promise<void> {
    return this.#importAll([...this.#planned], this.#plannedOn);
  }

  /** In a dry run, reads and checks the archives of the volumes that a restore would leave as they are. */
  async verifyExisting(): Promise<void> {
    for (const [name, entries] of this.#archives)
      if (this.#existing.has(name)) await this.#attempt(`volume ${name}`, () => verifyContent(this.#folder, entries));
  }

  /** Restores the volumes that the mesh lacks and that no service has imported. Replaces no volume. */
  async restoreAbsent(): Promise<void> {
    for (const name of [...this.#archives.keys()].filter((each) => this.#existing.has(each)))
      if (this.#orphaned.has(name)) this.#failOrphaned(name);
      else
        this.#context.output.note(
          printable(`volume ${name} exists and was not restored; to replace its contents, add --volume ${name}`),
        );
    const absent = [...this.#archives].filter(([name]) => !this.#existing.has(name) && !this.#attempted.has(name));
    const hasSibling = ([name]: Archive): boolean =>
      this.#archivesOf(serviceOf(name)).some(([other]) => this.#existing.has(other));
    for (const [name] of absent.filter(hasSibling))
      this.#failed.push({ name: `volume ${name}`, error: onlySome(serviceOf(name)) });
    await this.#importAll(absent.filter((archive) => !hasSibling(archive)));
  }

  /** Selects the generation that `replace` restores from. Throws if it lacks the `wanted` volume or service. */
  async select(chosen: Chosen, wanted: string, presentNames: ReadonlyMap<string, string> = new Map()): Promise<void> {
    await this.#load(chosen);
    const isBeforeRenaming = !this.#archives.has(wanted) && this.#archivesOf(wanted).length === 0;
    if (isBeforeRenaming)
      this.#archives = new Map([...this.#archives].map(([name, entries]) => [presentNames.get(name) ?? name, entries]));
    if (this.#archives.has(wanted) || this.#archivesOf(wanted).length > 0) return;
    const text = `that generation has no volume "${wanted}"; it has ${[...this.#archives.keys()].join(', ') || 'none'}`;
    throw new Fault(errors.storedFileNotFound, printable(text), {
      next: inTerminal(`See \`robonet backup list ${this.#folder.storage.name}\`.`),
    });
  }

  /** Replaces the contents of one volume, or of all volumes of a service, with the backup's copy. */
  async replace(wanted: string): Promise<void> {
    if (!wanted.includes('/')) return this.#replaceService(wanted);
    await this.#attempt(`volume ${wanted}`, () => this.#importVolume([wanted, this.#archiveOf(wanted)]));
  }

  async #replaceService(service: string): Promise<void> {
    const others = [...this.#existing].filter(
      (volume) => namesSet(service, serviceOf(volume)) && !this.#archives.has(volume),
    );
    for (const volume of others)
      this.#context.output.note(`that generation lacks ${volume}, which stays as it is and may not match the others`);
    this.#keepsOthers = true;
    await this.#importAll(this.#archivesOf(service));
  }

  async #load({ generation, skipped }: Chosen): Promise<void> {
    for (const each of skipped)
      this.#failed.push({
        name: `generation ${each.number} of volumes`,
        error: `${each.why}; generation ${generation.number} was used instead`,
      });
    const { volumes } = await volumesOfMesh(this.#client, this.#context);
    this.#existing = new Set(volumes.map(referenceOf));
    this.#orphaned = new Set(volumes.filter(({ isOrphaned }) => isOrphaned === true).map(referenceOf));
    this.#oftenAway = new Set(volumes.filter(({ mayBeAway }) => mayBeAway === true).map(({ service }) => service));
    this.#isPartial = generation.isPartial === true;
    this.#time = generation.time ?? undefined;
    this.#reader = new VolumeReader(this.#folder, generation.number);
    this.#archives = Map.groupBy(
      generation.entries.filter(({ name }) => !isSetAsideName(name)),
      ({ name }) => name,
    );
  }

  #archiveOf(volume: string): readonly Entry[] {
    const entries = this.#archives.get(volume);
    if (entries === undefined) throw new Fault(errors.storedFileNotFound, `the backup lacks the volume ${volume}`);
    return entries;
  }

  #archivesOf(service: string): readonly Archive[] {
    return [...this.#archives].filter(([volume]) => namesSet(service, serviceOf(volume)));
  }

  #hasVolumes(service: string): boolean {
    return [...this.#existing].some((volume) => namesSet(service, serviceOf(volume)));
  }

  async #importAll(archives: readonly Archive[], on = this.#options.on): Promise<void> {
    for (const [service, own] of Map.groupBy(archives, ([volume]) => serviceOf(volume)))
      await this.#attempt(
        own.map(([volume]) => `volume ${volume}`),
        () => this.#import(service, own, on),
      );
  }

  #failOrphaned(volume: string): void {
    const error = `its holder is no longer a member. ${nextForOrphaned(serviceOf(volume)).next}`;
    this.#failed.push({ name: `volume ${volume}`, error });
  }

  /** Checks the import in a dry run, and returns whether the present volumes are lost. */
  #check(service: string, archives: readonly Archive[], on: string | undefined): Promise<{ isLost: boolean }> {
    return this.#client.call(
      'volumes.import-all',
      { service, volumes: describeArchives(archives), on, keepsOthers: this.#keepsOthers, dryRun: true },
      patient(this.#context),
    );
  }

  async #import(service: string, archives: readonly Archive[], on: string | undefined): Promise<void> {
    const context = this.#context;
    for (const [volume] of archives) this.#attempted.add(volume);
    const checked = await this.#check(service, archives, on);
    await this.#verify(archives, this.#hasVolumes(service) && !checked.isLost);
    if (this.#options.isDryRun === true) return;
    const parts = joinParts(archives.map(([volume, entries]) => this.#reader.content(volume, entries)));
    const { node, undo } = await this.#client.call(
      'volumes.import-all',
      { service, volumes: describeArchives(archives), on, keepsOthers: this.#keepsOthers },
      { ...patient(context), body: withProgress(parts, context, { bytes: 0 }) },
    );
    for (const [index, archive] of archives.entries()) this.#report(archive, node, undo[index] ?? null);
  }

  /** Imports one volume of a service, and leaves its other volumes as they are. */
  async #importVolume(archive: Archive): Promise<void> {
    const [volume, entries] = archive;
    const context = this.#context;
    const { on } = this.#options;
    await this.#client.call('volumes.import', { volume, on, dryRun: true }, patient(context));
    await this.#verify([archive], this.#hasVolumes(serviceOf(volume)));
    if (this.#options.isDryRun === true) return;
    const body = withProgress(this.#reader.content(volume, entries), context, { bytes: 0 });
    const input = { volume, on, isLocal: isLocal(entries) };
    const { node, undo } = await this.#client.call('volumes.import', input, { ...patient(context), body });
    this.#report(archive, node, undo);
  }

  /**
   * Reads the archives before an import that would stop a running service, so that damage is found first. A dry run
   * ends after this step.
   */
  async #verify(archives: readonly Archive[], mayBeRunning: boolean): Promise<void> {
    const isDryRun = this.#options.isDryRun === true;
    if (!isDryRun && !mayBeRunning) return;
    for (const [volume, entries] of archives) {
      const { signal } = this.#context;
      const present = (path: string): AsyncIterable<Uint8Array> =>
        this.#client.stream('volumes.export', { volume, path }, { signal });
      await this.#reader.verify(volume, entries, mayBeRunning ? present : undefined).catch((error: unknown) => {
        if (isFault(error, ERROR_CODE.fileStoreBackupUnusable)) this.damaged.push(volume);
        throw error;
      });
      if (isDryRun) this.#failed.push(...this.#reader.losses(volume));
    }
    if (isDryRun) this.restored.push(...archives.map(([volume]) => volume));
  }

  #report([volume, entries]: Archive, node: string, undo: string | null): void {
    // A copy of an app has another name in the backup.
    const at = this.dateOf(entries[0]?.name ?? volume);
    const date = at === undefined ? '' : `, with its data of ${formatTimestamp(at)}`;
    const earlier =
      undo === null ? '' : `; its earlier contents are in ${undo.startsWith('/') ? '' : 'snapshot '}${undo}`;
    this.#context.output.line(printable(`restored volume ${volume} on ${node}${date}${earlier}`));
    this.restored.push(volume);
    this.#failed.push(...this.#reader.losses(volume));
  }

  async #attempt(names: string | readonly string[], work: () => Promise<unknown>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.#context.signal.throwIfAborted();
      if (isTargetFault(error) || isFault(error, ERROR_CODE.invalidCommandLine)) throw error;
      const next = isFault(error, ERROR_CODE.volumeChangeRefused) ? `. ${error.next}` : '';
      for (const name of [names].flat()) this.#failed.push({ name, error: messageOf(localFault(error)) + next });
    }
  }
}

function onlySome(service: string): string {
  return `the mesh has only some volumes of ${service}, and the others would be from another time; replace them all with --volume ${service}`;
}
