/**
 * Copies the mesh's volumes into the backup's folder `volumes`, which has generations of its own. An entry is a chunk of a volume's tar
 * archive: its name is `SERVICE/VOLUME`, its version a keyed hash of its content, and its ETag the snapshot.
 */
import { mkdir } from 'node:fs/promises';
import type { AgentClient } from '#agent/api/client.ts';
import { patient } from '#agent/lib/objects/transfer.ts';
import { withProgress } from '#agent/lib/volumes/archive.ts';
import type { Inventory as MeshVolumes } from '#agent/features/deploy/volumes/contract.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { chunksOf } from './archive-chunks.ts';
import type { BackupFolder } from './backup-folder.ts';
import type { Failure } from './contract.ts';
import { diskFault } from './disk.ts';
import { errors } from './errors.ts';
import { dueForVerification, type Entry, totalBytes } from './generations.ts';
import { Inventory } from './inventory.ts';
import { BACKUP_LIMITS as LIMITS } from './limits.ts';
import type { RunOptions } from './run-backup.ts';

/** The ETag of a volume that has no snapshots. */
export const LOCAL = 'local';

export interface VolumeResult {
  readonly names: readonly string[];
  /** Volumes have generations of their own. Undefined until one has been copied. */
  readonly generation: number | undefined;
  readonly bytes: number;
  readonly copiedBytes: number;
  readonly verifiedBytes: number;
  /** The backup keeps its earlier copy of each. */
  readonly failed: readonly (Failure & { readonly name: string })[];
  /** Damaged chunks that could not be copied again, and generations that were set aside. */
  readonly lostChunks: number;
  readonly lostGenerations: number;
}

export const referenceOf = ({ service, name }: { readonly service: string; readonly name: string }): string =>
  `${service}/${name}`;

export async function volumesOfMesh(client: AgentClient, context: VerbContext): Promise<MeshVolumes> {
  return client.call('volumes.inventory', {}, patient(context)).catch((error: unknown) => {
    if (isFault(error, 'RN-AGENT-008')) return { volumes: [], removed: [] }; // an agent from before volumes
    throw error;
  });
}

export class VolumeBackup {
  readonly #client: AgentClient;
  readonly #context: VerbContext;
  readonly #folder: BackupFolder;
  #present = new Set<string>();
  #copiedBytes = 0;
  #verifiedBytes = 0;

  constructor(client: AgentClient, context: VerbContext, backup: BackupFolder) {
    this.#client = client;
    this.#context = context;
    this.#folder = backup.volumes();
  }

  /** Undefined if neither the mesh nor the backup has a volume. */
  async run({
    keep,
    time,
    verifiesAll,
    allowsShrink,
  }: RunOptions & { readonly keep: number; readonly time: number }): Promise<VolumeResult | undefined> {
    const folder = this.#folder;
    const { volumes, removed } = await volumesOfMesh(this.#client, this.#context);
    if (volumes.length === 0 && (await folder.numbers()).length === 0) return undefined;
    await mkdir(folder.path, { recursive: true });
    await folder.prepare();
    const inventory = await Inventory.read(folder);
    await inventory.prune(keep);
    await inventory.repair();
    await this.#verify(inventory.files(), verifiesAll);

    const earlier = Map.groupBy(inventory.newest?.entries ?? [], ({ name }) => name);
    const next = new Map(earlier);
    const failed: VolumeResult['failed'][number][] = [];
    for (const [service, own] of Map.groupBy(volumes, (volume) => volume.service)) {
      try {
        // All of a service's volumes are from one run, or its database would not match its files.
        for (const [name, entries] of await this.#copyService(own, earlier, verifiesAll)) next.set(name, entries);
      } catch (cause) {
        this.#context.signal.throwIfAborted();
        const error = diskFault(cause, folder.path);
        const next = isFault(error, 'RN-BACKUP-002')
          ? error.next
          : `Check \`robonet volume show ${service}\` and \`robonet status\`.${own.some(({ kind }) => kind === 'local') ? ' A local volume must not change while it is copied.' : ''}`;
        failed.push({
          name: service,
          cause: `the volumes of ${service} could not be copied: ${messageOf(error)}`,
          next,
        });
      }
    }
    for (const name of earlier.keys()) {
      if (volumes.some((volume) => referenceOf(volume) === name)) continue;
      if (allowsShrink || removed.some((volume) => referenceOf(volume) === name)) next.delete(name);
      else {
        const advice = `Restore it with \`robonet store restore --from FOLDER --volume ${name}\`, or let it go with \`robonet store backup FOLDER --allow-shrink\`.`;
        failed.push({
          name,
          cause: `the mesh has no record of the volume ${name}, so the backup keeps it`,
          next: advice,
        });
      }
    }

    const entries = [...next.values()].flat();
    if (JSON.stringify(entries) !== JSON.stringify([...earlier.values()].flat()))
      await inventory.write({
        number: await folder.nextNumber(),
        time,
        keep,
        isFinished: true,
        entries,
        fallbacks: [],
      });
    await inventory.prune(keep);
    const lostGenerations = await folder.countSetAside();
    // What a failed or interrupted run has left. A damaged or vanished generation may list more than is known.
    const listed = new Set(inventory.files().map(({ version }) => version));
    if (lostGenerations + (await folder.vanished()).length === 0)
      for (const version of await folder.versions()) if (!listed.has(version)) await folder.remove(version);
    const lostChunks = [...listed].filter((version) => !this.#present.has(version)).length;
    return {
      names: [...next.keys()],
      generation: inventory.newest?.number,
      bytes: totalBytes(entries),
      copiedBytes: this.#copiedBytes,
      verifiedBytes: this.#verifiedBytes,
      failed,
      lostChunks,
      lostGenerations,
    };
  }

  async #copyService(
    volumes: MeshVolumes['volumes'],
    earlier: ReadonlyMap<string, Entry[]>,
    verifiesAll: boolean,
  ): Promise<Map<string, Entry[]>> {
    const copied = new Map<string, Entry[]>();
    let snapshot: string | undefined;
    // The holder keeps the snapshot only while it is read, so those volumes come first.
    for (const volume of volumes.toSorted((a, b) => Number(a.kind === 'local') - Number(b.kind === 'local'))) {
      const name = referenceOf(volume);
      let etag: string = LOCAL;
      if (volume.kind !== 'local') {
        snapshot ??= await this.#client.call('volumes.checkpoint', { volume: name }, patient(this.#context));
        etag = snapshot;
      }
      const before = earlier.get(name);
      const isCurrent =
        etag !== LOCAL && before?.every((entry) => entry.etag === etag && this.#present.has(entry.version)) === true;
      copied.set(name, isCurrent ? before : await this.#copy(name, etag, verifiesAll));
    }
    return copied;
  }

  async #copy(name: string, etag: string, verifiesAll: boolean): Promise<Entry[]> {
    const archive = this.#client.stream(
      'volumes.export',
      { volume: name, snapshot: etag === LOCAL ? undefined : etag },
      { signal: this.#context.signal },
    );
    const entries: Entry[] = [];
    for await (const chunk of chunksOf(withProgress(archive, this.#context, { bytes: 0 }))) {
      const entry = { name, size: chunk.length, etag, metadata: {}, version: this.#folder.versionOf(chunk) };
      entries.push(entry);
      if (!this.#present.has(entry.version) && !(await this.#isIntact(entry))) {
        await this.#folder.write(entry, [chunk]);
        this.#copiedBytes += chunk.length;
        if (verifiesAll && !(await this.#isIntact(entry)))
          throw new Fault(errors['RN-BACKUP-002'], 'the disk damaged a file as it was written');
      }
      this.#present.add(entry.version);
    }
    return entries;
  }

  /** Sets damaged chunks aside, so that they are copied again if a volume still has them. */
  async #verify(files: readonly Entry[], verifiesAll: boolean): Promise<void> {
    const folder = this.#folder;
    this.#present = await folder.present(files);
    const stored = files.filter(({ version }) => this.#present.has(version));
    const budget = verifiesAll ? Infinity : Math.max(LIMITS.verifyBytesMin, totalBytes(stored) / LIMITS.verifyRuns);
    const due = dueForVerification(stored, await folder.readCursor(), budget);
    for (const entry of due) {
      if (await this.#isIntact(entry)) continue;
      await folder.setAside(entry.version);
      this.#present.delete(entry.version);
    }
    await folder.writeCursor(due.at(-1)?.version ?? '0');
  }

  async #isIntact(entry: Entry): Promise<boolean> {
    this.#context.signal.throwIfAborted();
    return Array.fromAsync(this.#folder.read(entry)).then(
      () => {
        this.#verifiedBytes += entry.size;
        return true;
      },
      (error: unknown) => (isFault(error, 'RN-OBJECT-008') ? false : Promise.reject(error)),
    );
  }
}
