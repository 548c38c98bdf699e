/** Limits of store backups. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const BACKUP_LIMITS = {
  /** Generations that a backup keeps unless `--keep` was given. A schedule keeps at least this many days of runs. */
  keepDefault: 30,
  /** Days of which a schedule without `--keep` keeps a generation. */
  keepDaily: 30,
  /** The same for weeks. */
  keepWeekly: 8,
  /** The same for months. */
  keepMonthly: 12,
  /** Generations of manual and repeated runs that a schedule keeps beside its own, unless `--keep` is lower. */
  keepExtraMax: 30,
  /** The highest `--keep`. */
  keepMax: 1_000,
  /** A run reads back at least this much of the backup, and at least one part in `verifyRuns`. */
  verifyBytesMin: 1024 ** 3,
  /** The same for restic's packs. */
  verifyPackBytesMin: 128 * 1024 ** 2,
  /** restic frees the space of expired generations once in this many, unless fewer are kept. */
  pruneEveryGenerations: 7,
  /** One prune rewrites at most this much of packs that are partly in use. */
  repackBytesMax: 2 * 1024 ** 3,
  /** A host path of this size that is found empty keeps its last copy. */
  emptiedBytesMin: 100 * 1024 ** 2,
  /** A smaller loss of bytes counts only if files are gone too, or all bytes. */
  lostBytesMin: 4 * 1024,
  /** The generation before a sudden loss of data is kept this long. */
  holdMs: 365 * DAY,
  /** `status` reports the loss for this long. A hold whose data has returned lasts as long, and a repeat is routine. */
  lossReportedMs: 35 * DAY,
  /** A routine loss, as of a cache, is reported if the data has not returned after this time. */
  refillMsMax: 7 * DAY,
  /** Holds for one volume or host path: the earliest ones, and the latest. */
  holdsPerPathMax: 4,
  /** `status` warns when less than this share of a backup's disk is free. */
  freeShareMin: 0.1,
  /** It also warns when the disk will be full within this time. */
  fullWithinMs: 60 * DAY,
  /** Daily measurements of the free space from which that is estimated. */
  spaceSamplesMax: 15,
  /** Entries in the listing of a backup's folder. The others are counted, and can be fetched. */
  listedFilesMax: 10_000,
  /** Every file of a backup in a folder is read back within this many runs. */
  verifyRuns: 30,
  /** From a remote target, a run reads back about this much each of objects, volumes and the mesh's state. */
  verifyBytesRemote: 8 * 1024 ** 2,
  /** Names that the mesh remembers of what a restore has left out. The others are counted. */
  missingNamesMax: 30,
  /** The shortest interval of a schedule. */
  everyMsMin: MINUTE,
  /** A failed scheduled run is repeated after a minute, and then at doubling intervals up to this one. */
  retryMsMax: HOUR,
  /** A run that has failed within this time, as without its disk, is repeated sooner. */
  cheapRunMs: 20 * SECOND,
  /** The longest wait after such a run. */
  cheapRetryMsMax: 4 * MINUTE,
  /** The plan of a restore can be confirmed for this long. */
  planMs: HOUR,
  /** One attempt of a restore is stopped after this time. */
  restoreMsMax: 14 * DAY,
  /** Attempts of a restore that is interrupted again and again. */
  restoreAttemptsMax: 5,
  /** An older restore of an app resumes only when an admin asks, because the app may have new data. */
  resumeMsMax: DAY,
  /** How long an interrupted restore waits for the nodes that were online when it began. */
  resumeWaitMs: 3 * MINUTE,
  /** Files of the backup that a restore looks for in a host path that is not empty; of more, it takes a sample. */
  comparedFilesMax: 2_000,
  /** A scheduled run is stopped after this time, and the next one resumes it. */
  runMsMax: 7 * DAY,
  /** Schedules of a mesh; more are refused. Also the backups made by hand that it remembers; the oldest is forgotten. */
  destinationsMax: 16,
} as const;
