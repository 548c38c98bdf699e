/** Limits of worker pools, semaphores and barriers. */
import { DAY, HOUR, SECOND } from '#core/time/time.ts';

const KIB = 1_024;
const MIB = 1_024 * KIB;

export const POOL_LIMITS = {
  /** The largest input of a job, as JSON; a larger one is refused. */
  inputBytesMax: 16 * KIB,
  /** The largest output of a job, as JSON; a larger one fails the job. */
  outputBytesMax: 40 * KIB,
  /** The characters from the end of a command's standard error that are kept with its result. */
  stderrCharactersMax: 1_000,
  /** The most failed attempts that are recorded with a job. */
  failuresMax: 4,
  /** The most characters in the reason of a failed attempt. */
  reasonCharactersMax: 400,
  /** The bytes counted for each job, in addition to its id, input and output. */
  jobOverheadBytes: 16,
  /** The largest total size of the unfinished jobs of all pools; further jobs are refused. */
  unfinishedBytesMax: 4 * MIB,
  /** The most unfinished jobs of all pools, which the coordinator's heap limits; further jobs are refused. */
  unfinishedMax: 100_000,
  /**
   * The largest total size of the unfinished jobs and results of all pools; beyond it the oldest results are deleted.
   */
  retainedBytesMax: 5 * MIB,
  /**
   * The lowest value to which `retainedBytesMax` falls while other features use the shared space of the replicated
   * store.
   */
  retainedBytesMin: 512 * KIB,
  /** The most finished jobs of all pools, which bounds memory and failover time; beyond it the oldest are deleted. */
  resultsMax: 20_000,
  /** The longest time that a job's result is kept. */
  resultMsMax: DAY,
  /** The longest time that a failed or parked job is kept. */
  failedMsMax: 7 * DAY,
  /** The default number of further attempts after a job reports an error. */
  retriesDefault: 2,
  /** The most retries that a job may ask for. */
  retriesMax: 100,
  /** The number of crashes and expired leases after which a job is parked. */
  crashesMax: 3,
  /** The default timeout of one attempt of a job. */
  timeoutMsDefault: HOUR,
  /** The longest timeout of one attempt of a job. */
  timeoutMsMax: 7 * DAY,
  /** The most jobs that one worker runs at once. */
  concurrencyMax: 256,
  /** How much work a worker is given in advance, measured in its run time. */
  prefetchMs: 50,
  /** How long a worker keeps a prefetched job that has not started; then it returns the job. */
  prefetchWaitMsMax: SECOND,
  /** The most jobs that one worker holds in advance. */
  prefetchMax: 512,
  /** The longest interval between messages from a worker to the coordinator, and back. */
  heartbeatMs: SECOND,
  /** How long a worker may send nothing before it loses its jobs. */
  workerLeaseMs: 6 * SECOND,
  /** How long a failed coordinator keeps its role. */
  coordinatorLeaseMs: 4 * SECOND,
  /** How long a new coordinator waits for workers to report the jobs that they still hold. */
  reconnectMs: SECOND,
  /** How long a request waits for a coordinator; then it fails. */
  unavailableMsMax: 20 * SECOND,
  /** How long a worker on probation gets no job after a failed or slow job. */
  probationPauseMs: 5 * SECOND,
  /** The largest total size of the files that are sent with a worker's command. */
  filesBytesMax: 32 * KIB,
  /** The number of unfinished jobs at which a client that waits for results pauses its submissions. */
  runWindow: 4_096,
  /** The most items that `map` submits ahead of its output. */
  mapWindow: 1_024,
  /** The duration of the lease on a semaphore slot or on a place at a barrier. */
  slotLeaseMs: 10 * SECOND,
  /** How long the holder of a semaphore slot may receive nothing from its agent; then it kills its command. */
  slotSilenceMsMax: 5 * SECOND,
  /** The most slots of a semaphore, and the most parties of a barrier. */
  partiesMax: 256,
} as const;
