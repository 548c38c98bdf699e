/** Limits of workflows. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

const KIB = 1_024;

export const WORKFLOW_LIMITS = {
  /** Size of a workflow file, comments included. */
  fileBytesMax: 256 * KIB,
  /** Size of a workflow as JSON, and of a step with its values filled in. */
  definitionBytesMax: 48 * KIB,
  /** Steps in a workflow. */
  stepsMax: 200,
  /** Items of one `for_each` that have records at once. A longer list runs in batches of this size. */
  itemsMax: 500,
  /** Items of one `for_each`. */
  batchedItemsMax: 20_000,
  /** Failed items of a long list whose records and logs are kept. */
  failedItemsKeptMax: 100,
  /** Items of all `for_each` steps in a run, each long list counted as one batch. */
  runItemsMax: 2_000,
  /** Items that run at once unless `concurrency` is set. */
  concurrencyDefault: 8,
  /** Output of one step that its record holds. A larger one goes to the object store if another step uses it. */
  outputBytesMax: 16 * KIB,
  /** Output of one step, with all its items, that later steps can use. Larger data needs `upload` and `download`. */
  storedOutputBytesMax: 8_192 * KIB,
  /** A value in the object store that no run names is removed after this time. */
  storedValueMsMin: 2 * DAY,
  /** Output that the records of one run hold. */
  runOutputBytesMax: 512 * KIB,
  /** Bytes kept of an error message. */
  errorBytesMax: 500,
  /** Time for one attempt unless `timeout` is set, including the wait for a node. */
  timeoutMsDefault: HOUR,
  /** Time for an approval unless `timeout` is set. */
  approvalMsDefault: DAY,
  /** Retries of a step. */
  retriesMax: 20,
  /** Delay before the first retry unless set; it doubles each time. */
  retryDelayMsDefault: SECOND,
  /** The delay stops doubling here. */
  retryDelayMsMax: 10 * MINUTE,
  /** Saved workflows, schedules included. */
  savedMax: 100,
  /** Unfinished runs in the mesh. Further manual runs are refused, and triggers wait. */
  activeRunsMax: 100,
  /** Finished runs kept for each workflow. */
  historyPerWorkflowMax: 20,
  /** Finished runs kept in all. */
  historyRunsMax: 200,
  /** Size of all finished runs that are kept. */
  historyBytesMax: 2_048 * KIB,
  /** Another node takes over this long after the coordinator stops renewing its lease. */
  leaseMs: 4 * SECOND,
  /** With `catch_up: none`, a time that was missed by more than this is skipped. */
  lateMsMax: 15 * MINUTE,
  /** A clock set back by less repeats no run. One set back by more was wrong before, and times count from its new value. */
  clockSetBackMsMax: HOUR,
  /** Events that a trigger remembers. An event older than all of them is ignored. */
  seenEventsMax: 200,
  /** Timed triggers wait this long after the agent starts, so that other nodes can connect first. */
  settleMs: 10 * SECOND,
} as const;
