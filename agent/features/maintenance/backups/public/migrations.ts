/**
 * What earlier releases stored about backups: in a backup, in the replicated store and on a node. A backup is never
 * rewritten, so its older forms are converted whenever they are read.
 */
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFaultAmong } from '#core/errors/fault.ts';
import { daysOfRuns, type Entry, type Generation } from '../model/generations.ts';
import { blobName, type Manifest, restorableApps } from '../state/manifest.ts';
import { type PinnedPlan, type RestoreOperation, restoreOperation, type RestoreRequest } from './restore.ts';
import { type Include, NONE, type Undecided, UNDECIDED } from '../model/contents.ts';

type Head = Pick<Generation, 'number' | 'time' | 'run' | 'volumes' | 'apps'>;
type ReadManifest = () => Promise<Manifest | undefined>;

/** Returns the apps of a generation. Up to release 0.4, only its manifest lists them. */
export async function appsOf({ apps }: Head, readManifest: ReadManifest): Promise<readonly string[]> {
  if (apps !== undefined) return apps;
  const manifest = await readManifest();
  return manifest === undefined ? [] : restorableApps(manifest);
}

/** Returns the generation of volumes that belongs to a generation. Up to release 0.4, only its manifest names it. */
export async function volumesOf({ run, volumes }: Head, readManifest: ReadManifest): Promise<number | undefined> {
  return run === undefined ? (await readManifest())?.volumes : volumes;
}

/** Like `volumesOf`, where the manifest cannot be read: the generation is then found among `heads` by its date. */
export function volumesAmong({ run, time, volumes }: Head, heads: readonly Head[]): number | undefined {
  if (volumes !== undefined || run !== undefined) return volumes;
  return heads.findLast((head) => (head.time ?? 0) <= (time ?? 0))?.number;
}

/** Returns the public recovery keys of a manifest. Release 0.3 stored one only as each private blob's ETag. */
export function recoveryKeysOf(manifest: Manifest, etagOf: (name: string) => string | undefined): readonly string[] {
  return manifest.items
    .flatMap(({ kind, blobs }) =>
      blobs.filter(({ access }) => access === 'private').map(({ id }) => blobName(kind, id)),
    )
    .flatMap((name) => etagOf(name) ?? [])
    .concat(manifest.recoveryKey ?? []);
}

/**
 * Whether a copy may lack changes, so that the next run must read every file. Up to release 0.4, a run after a move
 * missed the files that had kept their size and time.
 */
export function mayLackChanges({ metadata }: Entry): boolean {
  return metadata['read-at'] === undefined;
}

/** A schedule up to release 0.4 has only `keep`. Later ones have their count in `keepRuns`. */
interface StoredSchedule {
  readonly keep: number;
  readonly keepRuns?: number | undefined;
  readonly everyMs: number;
}

export function fromStored<Schedule extends StoredSchedule>(stored: Schedule): Schedule {
  return { ...stored, keep: stored.keepRuns ?? stored.keep };
}

/** Whether a schedule has the default count of release 0.4, which its owner did not choose. */
export function hasFormerDefault({ keep, keepRuns, everyMs }: StoredSchedule): boolean {
  return keepRuns === undefined && keep === daysOfRuns(everyMs);
}

/** The records of the restores that release 0.4 ran without an operation, by app. A whole restore has the key `*`. */
export function restoreRecordsIn({ store }: Platform): FeatureStore<RestoreOperation> {
  return store.at('trusted/operations/', restoreOperation);
}

/** The file with the plans of those restores that this node began. */
export const RESTORE_JOBS_NAME = 'restores.json';

export interface RestoreJob {
  readonly id: string;
  readonly request: RestoreRequest;
  readonly key: string;
  readonly plan: Omit<PinnedPlan, 'writes'>;
  readonly nodes: readonly string[];
  readonly applied: string[];
  readonly attempts: number;
  readonly lastImport?: number;
  readonly by: Principal;
}

type JobPlan = Omit<RestoreJob, 'plan' | 'lastImport' | 'by'> & {
  readonly plan: PinnedPlan;
  readonly before: { readonly lastImport: number | undefined };
};

/**
 * Turns this node's restores of release 0.4 into operations, which `start` begins unless they exist. Safe to repeat
 * after a failure.
 */
export async function adoptRestores(
  records: FeatureStore<RestoreOperation>,
  self: string,
  jobs: readonly RestoreJob[],
  start: (job: RestoreJob, record: RestoreOperation) => Promise<void>,
): Promise<void> {
  const isOwn = records.local.list('').entries.some(({ value }) => value.node === self && value.failure === null);
  if (jobs.length === 0 && !isOwn) return;
  const obstacleTo = async (record: RestoreOperation): Promise<string | undefined> => {
    const job = jobs.find(({ id }) => id === record.id);
    if (job === undefined) return 'its plan was lost';
    try {
      await start(job, record);
      return undefined;
    } catch (error) {
      if (isFaultAmong(error, [ERROR_CODE.operatorNotPermitted, ERROR_CODE.backupFolderBusy])) return error.message;
      throw error;
    }
  };
  for (const { key, value: record, revision } of (await records.list('')).entries) {
    if (record.node !== self) continue;
    const obstacle = await obstacleTo(record);
    if (obstacle === undefined) await records.delete(key, { ifRevision: revision });
    else if (record.failure === null)
      await records.put(key, { ...record, failure: `${obstacle}; restore again` }, { ifRevision: revision });
  }
}

export function planOfJob({ id, request, key, nodes, applied, attempts, plan, lastImport }: RestoreJob): JobPlan {
  return { id, request, key, nodes, applied, attempts, plan: { ...plan, writes: [] }, before: { lastImport } };
}

/** Returns the words of a schedule. Release 0.6 stored only the parts that `--include` had named, and had no defaults. */
export function includeOfSchedule(schedule: {
  readonly include?: Include | undefined;
  readonly parts?: Include | undefined;
}): Include {
  const { include, parts } = schedule;
  return include ?? (parts?.length === 0 ? [NONE] : [UNDECIDED, ...(parts ?? [])]);
}

/** Returns the words that a backup without a schedule remembers. One of release 0.6 gets the defaults too. */
export function includeOfManifest(manifest: Manifest | undefined): Include {
  return manifest?.include ?? manifest?.parts ?? [];
}

/** Returns what a run has left to the owner's decision. Release 0.6 recorded a missing host path only as text. */
export function undecidedOfRun(run: {
  readonly undecided?: readonly Undecided[] | undefined;
  readonly omitted?: readonly string[] | undefined;
}): readonly Undecided[] {
  const parse = (omission: string): Undecided[] => {
    const [, text, word] = /^((\/.*) of \S+) \(add --include host-paths\)$/.exec(omission) ?? [];
    return text === undefined || word === undefined ? [] : [{ word, text, canInclude: true }];
  };
  return run.undecided ?? run.omitted?.flatMap(parse) ?? [];
}
