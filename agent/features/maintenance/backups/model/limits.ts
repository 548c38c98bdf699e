/** Limits of backups and restores. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const BACKUP_LIMITS = {
  /** Generations that a backup keeps unless `--keep` was given. A schedule keeps at least this many days of runs. */
  keepDefault: 30,
  /** The number of days for which a schedule without `--keep` keeps a daily generation. */
  keepDaily: 30,
  /** The number of weeks for which a schedule without `--keep` keeps a weekly generation. */
  keepWeekly: 8,
  /** The number of months for which a schedule without `--keep` keeps a monthly generation. */
  keepMonthly: 12,
  /**
   * The most generations of manual and repeated runs that a schedule keeps beside its regular generations, unless
   * `--keep` is lower.
   */
  keepExtraMax: 30,
  /** The most generations that `--keep` accepts. */
  keepMax: 1_000,
  /**
   * The least data that a run reads back to verify a backup in a folder. It also reads at least one part in
   * `verifyRuns`.
   */
  verifyBytesMin: 1024 ** 3,
  /**
   * The least data of restic's pack files that a run reads back to verify a backup in a folder. It also reads at least
   * one part in `verifyRuns`.
   */
  verifyPackBytesMin: 128 * 1024 ** 2,
  /**
   * The number of generations between two restic prunes, which free the space of expired generations. A backup that
   * keeps fewer is pruned in every run.
   */
  pruneEveryGenerations: 7,
  /** The most data of partly used pack files that one prune rewrites. */
  repackBytesMax: 2 * 1024 ** 3,
  /** The size up to which a backup includes a writable host path without the owner's decision. */
  unaskedBytesMax: 50 * 1000 ** 3,
  /** The longest time for which a backup pauses an app whose files keep changing. */
  pauseMsMax: 20 * SECOND,
  /** The size from which a host path that is found empty keeps its last copy. */
  emptiedBytesMin: 100 * 1024 ** 2,
  /**
   * The smallest drop in size that counts as a loss of data. A smaller drop counts only if files are gone too, or all
   * bytes.
   */
  lostBytesMin: 4 * 1024,
  /** The time for which the generation before a sudden loss of data is kept. */
  holdMs: 365 * DAY,
  /**
   * The time for which `status` reports a loss of data. If the data has returned, the earlier generation is kept only
   * this long. A repeated loss within this time is routine.
   */
  lossReportedMs: 35 * DAY,
  /** The time after which a routine loss, such as an emptied cache, is reported if the data has not returned. */
  refillMsMax: 7 * DAY,
  /**
   * The most generations that are kept because of losses in one volume or host path: those of the earliest losses, and
   * of the latest loss.
   */
  holdsPerPathMax: 4,
  /** The free share of a backup's disk below which `status` warns. */
  freeShareMin: 0.1,
  /** The forecast time until a backup's disk is full, below which `status` warns. */
  fullWithinMs: 60 * DAY,
  /** The number of daily measurements of free space from which the time until a backup's disk is full is estimated. */
  spaceSamplesMax: 15,
  /** The most entries in the listing of a folder in a backup. Further entries are counted, and can be fetched. */
  listedFilesMax: 10_000,
  /** The number of runs within which every file of a backup in a folder is read back. */
  verifyRuns: 30,
  /**
   * The approximate amount that a run reads back from a remote target, for each of stored files, volumes and the mesh's
   * state.
   */
  verifyBytesRemote: 8 * 1024 ** 2,
  /** The most names of items that a restore has left out that the mesh records. Further items are only counted. */
  missingNamesMax: 30,
  /** The shortest interval of a schedule. */
  everyMsMin: MINUTE,
  /** The longest wait before a failed scheduled run is repeated. The wait starts at a minute, and doubles. */
  retryMsMax: HOUR,
  /** The time within which a run must fail, for example without its disk, to be repeated sooner. */
  cheapRunMs: 20 * SECOND,
  /** The longest wait before a run that failed within `cheapRunMs` is repeated. */
  cheapRetryMsMax: 4 * MINUTE,
  /** The time for which the plan of a restore can be confirmed. */
  planMs: HOUR,
  /** The longest time that one attempt of a restore may take. */
  restoreMsMax: 14 * DAY,
  /** The most attempts of a restore that is interrupted repeatedly. */
  restoreAttemptsMax: 5,
  /** The age after which an app's restore resumes only at an admin's request, because the app may have new data. */
  resumeMsMax: DAY,
  /** How long an interrupted restore waits for the nodes that were online when it began. */
  resumeWaitMs: 3 * MINUTE,
  /**
   * The most files of the backup that a restore looks for in a host path that is not empty. If there are more, it takes
   * a sample.
   */
  comparedFilesMax: 2_000,
  /** The longest time that a scheduled run may take. The next run resumes a run that was stopped. */
  runMsMax: 7 * DAY,
  /**
   * The most backup schedules of a mesh. Also the most manual backups that the mesh records; the oldest is forgotten.
   */
  destinationsMax: 16,
} as const;
