/** Limits of worker pools, semaphores and barriers. */
import { DAY, HOUR, SECOND } from '#core/time/time.ts';

const KIB = 1_024;
const MIB = 1_024 * KIB;

export const POOL_LIMITS = {
  /** A job's input as JSON; a larger one is refused. */
  inputBytesMax: 16 * KIB,
  /** A job's output as JSON; a larger one fails the job. */
  outputBytesMax: 40 * KIB,
  /** The end of a command's standard error that is kept with its result. */
  stderrCharactersMax: 1_000,
  /** Failed attempts that are kept with a job. */
  failuresMax: 4,
  /** Length of a failed attempt's reason. */
  reasonCharactersMax: 400,
  /** Bytes charged for each job, besides its id, input and output. */
  jobOverheadBytes: 16,
  /** Unfinished jobs of all pools; further ones are refused. */
  unfinishedBytesMax: 4 * MIB,
  /** Their number, which the coordinator's heap limits; further ones are refused. */
  unfinishedMax: 100_000,
  /** Unfinished jobs and results of all pools; beyond it the oldest results are deleted. */
  retainedBytesMax: 5 * MIB,
  /** That limit falls this far while other features use the shared space of the replicated store. */
  retainedBytesMin: 512 * KIB,
  /** Finished jobs of all pools, which bounds memory and failover time; beyond it the oldest are deleted. */
  resultsMax: 20_000,
  /** How long a result is kept at most. */
  resultMsMax: DAY,
  /** How long a failed or parked job is kept at most. */
  failedMsMax: 7 * DAY,
  /** Further attempts after a job reports an error, by default. */
  retriesDefault: 2,
  /** The most retries that a job may ask for. */
  retriesMax: 100,
  /** Crashes and expired leases after which a job is parked. */
  crashesMax: 3,
  /** Default time for one attempt. */
  timeoutMsDefault: HOUR,
  /** Longest time for one attempt. */
  timeoutMsMax: 7 * DAY,
  /** Jobs that one worker runs at once. */
  concurrencyMax: 256,
  /** A worker holds this much work in advance. */
  prefetchMs: 50,
  /** A worker returns a prefetched job that has not started after this time. */
  prefetchWaitMsMax: SECOND,
  /** Jobs that one worker holds in advance. */
  prefetchMax: 512,
  /** Workers and the coordinator send a message at least this often. */
  heartbeatMs: SECOND,
  /** A worker that is silent for this long loses its jobs. */
  workerLeaseMs: 6 * SECOND,
  /** A dead coordinator keeps its role for this long. */
  coordinatorLeaseMs: 4 * SECOND,
  /** A new coordinator waits this long for workers to report the jobs that they still hold. */
  reconnectMs: SECOND,
  /** A request fails after this long without a coordinator. */
  unavailableMsMax: 20 * SECOND,
  /** A worker on probation gets no job for this long after a bad one. */
  probationPauseMs: 5 * SECOND,
  /** Files that are sent with a command, together. */
  filesBytesMax: 32 * KIB,
  /** A client that waits for results submits no more while it has this many unfinished jobs. */
  runWindow: 4_096,
  /** Items that `map` reads ahead of its output. */
  mapWindow: 1_024,
  /** Lease of a semaphore slot or a place at a barrier. */
  slotLeaseMs: 10 * SECOND,
  /** A holder that hears nothing from its agent for this long kills its command. */
  slotSilenceMsMax: 5 * SECOND,
  /** Slots of a semaphore, and parties of a barrier. */
  partiesMax: 256,
} as const;
