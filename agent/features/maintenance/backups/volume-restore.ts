/** Restores volumes from a backup, by importing their archives. */
import { nextForOrphaned } from '#agent/features/deploy/volumes/public/errors.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import {
  localFault,
  patient,
  rethrowLocal,
  type TransferReport,
} from '#agent/features/storage/objects/public/transfer.ts';
import { withProgress } from '#agent/features/deploy/volumes/public/archive.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { BackupFolder } from './backup-folder.ts';
import { type Entry, totalBytes } from './generations.ts';
import { chooseGeneration, withBackup } from './open-backup.ts';
import { LOCAL, referenceOf, volumesOfMesh } from './volume-backup.ts';
import type { RestoreStep } from '#agent/platform/contract/backup.ts';
import { contentOf, verifyContent } from './chunk-series.ts';
import { isTargetFault } from './storage/errors.ts';

type Failures = TransferReport['failed'];

/** `store restore --from FOLDER --volume NAME`, which replaces the present contents. */
export async function restoreNamedVolumes(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output } = context;
  const path = invocation.text('from');
  if (path === undefined || invocation.argument(0) !== undefined)
    throw new Fault('RN-CLI-001', '--volume needs --from FOLDER, and no name of an object');
  const failed: Failures = [];
  const restored = await withBackup(path, invocation, context, async ({ folder }) => {
    const volumes = new VolumeRestore(folder, invocation, context, failed);
    await volumes.replace(invocation.text('volume') ?? '');
    return volumes.restored;
  });
  if (invocation.flag('dryRun'))
    sayWould(
      context,
      ...restored.map((name) => `restore volume ${name}`),
      ...failed.map(({ name, error }) => `fail to restore ${name}: ${error}`),
    );
  else {
    output.document('store-transfer', { done: [], unchanged: [], failed, volumes: restored });
    if (!output.json) for (const { name, error } of failed) output.complain(printable(`failed: ${name}: ${error}`));
  }
  return failed.length > 0 ? EXIT.partlyFailed : EXIT.ok;
}

/** The volumes of one generation. Names are `SERVICE/VOLUME`. */
export class VolumeRestore {
  /** In a dry run, those that would be. */
  readonly restored: string[] = [];
  readonly #folder: BackupFolder;
  readonly #invocation: Invocation;
  readonly #context: VerbContext;
  readonly #failed: Failures;
  readonly #attempted = new Set<string>();
  /** By their name in the mesh, the archives that services will import. */
  readonly #planned = new Map<string, readonly Entry[]>();
  #archives = new Map<string, Entry[]>();
  #existing = new Set<string>();
  /** Those of them whose holder has left the mesh. */
  #orphaned = new Set<string>();

  constructor(backup: BackupFolder, invocation: Invocation, context: VerbContext, failed: Failures) {
    this.#folder = backup.volumes();
    this.#invocation = invocation;
    this.#context = context;
    this.#failed = failed;
  }

  /** Takes the preferred generation if it is intact, and otherwise goes by the time. */
  async choose(preferred: number | undefined, asOf: number | undefined): Promise<void> {
    const numbers = await this.#folder.numbers();
    if (numbers.length > 0)
      await this.#attempt('volumes', async () => {
        const found = preferred === undefined ? undefined : (await this.#folder.readGeneration(preferred)).generation;
        await (found === undefined ? this.#load(undefined, asOf) : this.#load(found.number, undefined));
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

  /** The step throws if an import fails, so that the service never starts on empty data. */
  planService(service: string, names: readonly string[], newName: string, node: string): RestoreStep {
    const kept = names.map((name) => `${newName}/${name}`).filter((volume) => this.#existing.has(volume));
    if (kept.length > 0 && newName !== service)
      throw new Error(`the volume ${kept.join(', ')} exists; choose another name`);
    const absent = names
      .filter((name) => !kept.includes(`${newName}/${name}`))
      .map((name) => [`${newName}/${name}`, this.#archiveOf(`${service}/${name}`)] as const);
    for (const [volume, entries] of absent) this.#planned.set(volume, entries);
    return {
      notes: kept.map((volume) => `it uses the data that is in ${volume} now (--volume replaces that)`),
      apply: async () => {
        for (const [volume, entries] of absent) await this.#import(volume, entries, kept.length > 0 ? undefined : node);
      },
    };
  }

  /** For a dry run. */
  verifyPlanned(): Promise<void> {
    return this.#importAll([...this.#planned]);
  }

  /** For a dry run: reads the archives of the volumes that a restore would leave as they are. */
  async verifyExisting(): Promise<void> {
    for (const [name, entries] of this.#archives)
      if (this.#existing.has(name)) await this.#attempt(`volume ${name}`, () => verifyContent(this.#folder, entries));
  }

  /** Those that no service has imported. It replaces no volume. */
  async restoreAbsent(): Promise<void> {
    for (const name of [...this.#archives.keys()].filter((each) => this.#existing.has(each)))
      if (this.#orphaned.has(name)) this.#failOrphaned(name);
      else
        this.#context.output.note(
          printable(`volume ${name} exists and was not restored; to replace its contents, add --volume ${name}`),
        );
    await this.#importAll(
      [...this.#archives].filter(([name]) => !this.#existing.has(name) && !this.#attempted.has(name)),
    );
  }

  /** `wanted` is a volume or a service. */
  async replace(wanted: string): Promise<void> {
    const path = this.#folder.storage.name;
    const next = `See \`robonet store backups ${path}\`.`;
    if ((await this.#folder.numbers()).length === 0)
      throw new Fault(errors['RN-OBJECT-001'], `${path} holds no volumes`, { next });
    await this.#load(this.#invocation.number('generation'), this.#invocation.number('asOf'));
    const chosen = [...this.#archives].filter(([name]) => name === wanted || name.startsWith(`${wanted}/`));
    if (chosen.length === 0) {
      const text = `that generation has no volume "${wanted}"; it has ${[...this.#archives.keys()].join(', ') || 'none'}`;
      throw new Fault(errors['RN-OBJECT-001'], printable(text), { next });
    }
    const { volumes } = await volumesOfMesh(clientFor(this.#invocation), this.#context);
    if (chosen.length > 1 && volumes.some(({ service, isInUse }) => service === wanted && isInUse))
      throw new Fault('RN-CLI-001', `${wanted} would start between the restores of its volumes`, {
        next: `Run \`robonet service update ${wanted} --replicas 0\` first.`,
      });
    await this.#importAll(chosen);
  }

  async #load(number: number | undefined, asOf: number | undefined): Promise<void> {
    const { generation, skipped } = await chooseGeneration(this.#folder, number, asOf).catch(rethrowLocal);
    for (const each of skipped)
      this.#failed.push({
        name: `generation ${each.number} of volumes`,
        error: `${each.why}; generation ${generation.number} was used instead`,
      });
    const { volumes } = await volumesOfMesh(clientFor(this.#invocation), this.#context);
    this.#existing = new Set(volumes.map(referenceOf));
    this.#orphaned = new Set(volumes.filter(({ isOrphaned }) => isOrphaned === true).map(referenceOf));
    this.#archives = Map.groupBy(generation.entries, ({ name }) => name);
  }

  #archiveOf(volume: string): readonly Entry[] {
    const entries = this.#archives.get(volume);
    if (entries === undefined) throw new Fault(errors['RN-OBJECT-001'], `the backup lacks the volume ${volume}`);
    return entries;
  }

  async #importAll(archives: readonly (readonly [string, readonly Entry[]])[]): Promise<void> {
    for (const [volume, entries] of archives)
      if (this.#orphaned.has(volume)) this.#failOrphaned(volume);
      else await this.#attempt(`volume ${volume}`, () => this.#import(volume, entries, this.#invocation.text('on')));
  }

  #failOrphaned(volume: string): void {
    const [service = ''] = volume.split('/');
    const error = `its holder is no longer a member. ${nextForOrphaned(service)}`;
    this.#failed.push({ name: `volume ${volume}`, error });
  }

  async #import(volume: string, entries: readonly Entry[], on: string | undefined): Promise<void> {
    const context = this.#context;
    const client = clientFor(this.#invocation);
    const dryRun = this.#invocation.flag('dryRun');
    const input = { volume, on, isLocal: entries[0]?.etag === LOCAL };
    this.#attempted.add(volume);
    await client.call('volumes.import', { ...input, dryRun: true }, patient(context));
    // An import stops the service, so damage must show before it.
    const hasService = [...this.#existing].some((other) => other.split('/')[0] === volume.split('/')[0]);
    if (dryRun || hasService) await verifyContent(this.#folder, entries);
    if (!dryRun) {
      const body = withProgress(contentOf(this.#folder, entries), context, { bytes: 0 });
      const { node, undo } = await client.call('volumes.import', input, { ...patient(context), body });
      const earlier =
        undo === null ? '' : `; its earlier contents are in ${undo.startsWith('/') ? '' : 'snapshot '}${undo}`;
      context.output.line(printable(`restored volume ${volume} on ${node}${earlier}`));
    }
    this.restored.push(volume);
  }

  async #attempt(name: string, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.#context.signal.throwIfAborted();
      if (isTargetFault(error)) throw error;
      this.#failed.push({ name, error: messageOf(localFault(error)) });
    }
  }
}
