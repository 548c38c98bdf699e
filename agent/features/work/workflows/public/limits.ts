/** Limits of workflows. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

const KIB = 1_024;

export const WORKFLOW_LIMITS = {
  /** The largest size of a workflow file, comments included. */
  fileBytesMax: 256 * KIB,
  /** The largest size of a workflow as JSON, and of one step with its values filled in. */
  definitionBytesMax: 48 * KIB,
  /** The most steps in a workflow. */
  stepsMax: 200,
  /** The most items of one `for_each` that have records at once. A longer list runs in batches of this size. */
  itemsMax: 500,
  /** The most items of one `for_each`. */
  batchedItemsMax: 20_000,
  /** The most failed items of a batched `for_each` whose records and logs are kept. */
  failedItemsKeptMax: 100,
  /** The most items of all `for_each` steps in a run. A list that runs in batches counts as one batch. */
  runItemsMax: 2_000,
  /** The number of `for_each` items that run at once unless `concurrency` is set. */
  concurrencyDefault: 8,
  /**
   * The largest output of one step that its record holds. A larger output goes to the object store if another step uses
   * it.
   */
  outputBytesMax: 16 * KIB,
  /**
   * The largest output of one step, with all its items, that later steps can use. Larger data needs `upload` and
   * `download`.
   */
  storedOutputBytesMax: 8_192 * KIB,
  /** How long a step's output stays in the object store if no run refers to it. */
  storedValueMsMin: 2 * DAY,
  /** The most output that all the records of one run hold. */
  runOutputBytesMax: 512 * KIB,
  /** The most bytes that are kept of a step's error message. */
  errorBytesMax: 500,
  /** The time allowed for one attempt of a step unless `timeout` is set, including the wait for a node. */
  timeoutMsDefault: HOUR,
  /** The time allowed for an approval step unless `timeout` is set. */
  approvalMsDefault: DAY,
  /** The most retries of a step. */
  retriesMax: 20,
  /** The delay before a step's first retry unless the step sets one; it doubles with each retry. */
  retryDelayMsDefault: SECOND,
  /** The delay between retries at which the doubling stops. */
  retryDelayMsMax: 10 * MINUTE,
  /** The most saved workflows, schedules included. */
  savedMax: 100,
  /** The most unfinished runs in the mesh. Further manual runs are refused, and triggers wait. */
  activeRunsMax: 100,
  /** The most finished runs kept for each workflow. */
  historyPerWorkflowMax: 20,
  /** The most finished runs kept for all workflows together. */
  historyRunsMax: 200,
  /** The largest total size of the finished runs that are kept. */
  historyBytesMax: 2_048 * KIB,
  /** How long after the workflow coordinator stops renewing its lease another node takes over. */
  leaseMs: 4 * SECOND,
  /**
   * The longest delay with which a trigger that has `catch_up: none` still starts a run; after that, the time is
   * skipped.
   */
  lateMsMax: 15 * MINUTE,
  /**
   * The furthest that the clock can be set back without repeating a run. A clock that is set back further is assumed to
   * have been wrong, and triggers count from its new value.
   */
  clockSetBackMsMax: HOUR,
  /** The most events that a trigger remembers. An event older than all of them is ignored. */
  seenEventsMax: 200,
  /** How long timed triggers wait after the agent starts, so that other nodes can connect first. */
  settleMs: 10 * SECOND,
} as const;
