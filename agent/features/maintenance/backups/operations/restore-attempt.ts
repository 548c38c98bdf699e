/** One attempt of a restore: a worker that applies the items that earlier attempts have not applied. */
import { itemWords } from '#mesh/approvals/secret-titles.ts';
import type { Call } from '#agent/platform/contract/operation.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform, StepContext } from '#agent/platform/feature.ts';
import { requestView } from '#agent/platform/operations/attempt.ts';
import { Fault, faultFromReport, ignoreFault, isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import type { Parts } from './parts.ts';
import {
  describeRestore,
  type RestoreEvent,
  type RestoreOrder,
  type RestoreRequest,
  subjectOf,
} from '../public/restore.ts';
import { progressOf, type RestoreProgress } from './restore-failover.ts';
import type { Plan } from './restore-plans.ts';
import { runWorker } from '../worker/start-worker.ts';
import { errors } from '../storage/errors.ts';
import type { WorkerEvent } from '../worker/worker-protocol.ts';

/** A node's failure shows in the member list within this time. */
const DETECTION_MS = 5 * SECOND;
/** Time for the voters to approve a request by themselves, once nobody signs. */
const UNATTENDED_MS = 10 * SECOND;

export async function lastImportOf({ api }: Platform, request: RestoreRequest): Promise<number | undefined> {
  const subject = subjectOf(request);
  if (subject === undefined) return undefined;
  const { volumes } = await api.call('volumes.inventory', {});
  return volumes.find(({ service }) => service === subject)?.lastImport;
}

/** Returns the fault that an attempt's final events report. Undefined if everything was restored. */
export function faultIn(result: readonly RestoreEvent[]): Fault | undefined {
  const end = result.at(-1);
  if (end?.kind !== 'end') return new Fault(errors.restoreUnfinished, 'its process ended without a result');
  if (end.error !== undefined) return faultFromReport(end.error);
  const [first, ...others] = result.flatMap((event) => (event.kind === 'report' ? (event.part.failed ?? []) : []));
  const more = others.length > 0 ? `, and ${others.length} more` : '';
  return first && new Fault(errors.restoreUnfinished, `${itemWords(first.name)}: ${first.error}${more}`);
}

/**
 * Runs one attempt in a worker. Leaves no result if the worker was killed or a node has failed meanwhile, so that the
 * step is repeated.
 */
export async function attempt(
  { platform, plans }: Parts,
  plan: Plan,
  context: StepContext<RestoreOrder, RestoreProgress>,
): Promise<void> {
  const { members, clock, store } = platform;
  const { signal, principal, emit } = context;
  const { stored } = plan;
  const { request, key, applied } = stored;
  if (stored.attempts > 0) {
    emit({ kind: 'note', text: 'the restore was interrupted, and resumes' });
    await clock.sleep(DETECTION_MS, { signal });
  }
  // After this read, the local copy of the key-value store shows every import.
  await store.get('');
  const lastImport = await lastImportOf(platform, request);
  // `lastImport` is undefined if the volumes were removed meanwhile.
  const isImported = lastImport !== undefined && lastImport !== stored.before?.lastImport;
  const save = await plans.saver();
  const tellStandbys = async (): Promise<void> => {
    if (context.input.planDigest !== undefined) await context.save(progressOf(stored));
  };
  // Otherwise a node that takes the restore over would import the volumes again, and discard what the app has written
  // since.
  await tellStandbys();
  stored.attempts += 1;
  save();

  const countOnline = (): number => members.online().filter(({ aid }) => stored.nodes.includes(aid)).length;
  const online = countOnline();
  let hasLostNode = false;
  const unsubscribe = members.onChange(() => {
    hasLostNode ||= countOnline() < online;
  });
  const result: RestoreEvent[] = [];
  const approvals = new Approvals(context);
  const onEvent = (event: WorkerEvent): void => {
    if (event.kind === 'applied') {
      applied.push(event.item);
      save();
      // If this fails, a node that takes over repeats the item, as this node would after a power cut before `save`.
      tellStandbys().catch(() => undefined);
    } else if (event.kind === 'request') approvals.add(event.request, event.origin);
    else if (event.kind === 'report' || event.kind === 'end') result.push(event);
    else if ('text' in event) emit(event);
  };
  const by = (): Principal => {
    const { follower } = plan;
    const isSameAdmin = follower?.key !== undefined && follower.key === principal.key;
    return isSameAdmin && principal.operation === undefined ? follower : principal;
  };
  try {
    const task = { kind: 'restore', request, key, attempt: { ...stored.plan, applied, isImported } } as const;
    const name = describeRestore(request);
    await runWorker(platform, { name, task, by, timeoutMs: LIMITS.restoreMsMax, signal }, onEvent);
    await approvals.settled();
    const fault = faultIn(result);
    if (fault !== undefined && online > 1) await clock.sleep(DETECTION_MS, { signal });
    const wasKilled = result.at(-1)?.kind !== 'end';
    if (fault !== undefined && (wasKilled || hasLostNode)) return;
    plan.result = result;
    if (fault !== undefined) throw fault;
  } finally {
    unsubscribe();
    plan.interruptedAt = undefined;
  }
}

/**
 * Presents the worker's approval requests to the voters and to a client, one at a time. The worker reports their
 * failures.
 */
class Approvals {
  readonly #context: StepContext<RestoreOrder, RestoreProgress>;
  #last: Promise<unknown> = Promise.resolve();
  /** True once a request has expired. The restore then continues with the items that need no signature. */
  #isUnattended = false;

  constructor(context: StepContext<RestoreOrder, RestoreProgress>) {
    this.#context = context;
  }

  add(request: string, origin: Call): void {
    this.#last = this.#last.then(() => this.#await(request, origin));
    this.#last.catch(() => undefined); // `settled` reports it
  }

  settled(): Promise<unknown> {
    return this.#last;
  }

  async #await(request: string, origin: Call): Promise<void> {
    const { platform, principal, approved, emit } = this.#context;
    const { node, clock } = platform;
    // The voters approve nothing of an unsigned restore, so its client need not wait for them.
    if (principal.operation === undefined) emit({ kind: 'data', data: { request, origin } });
    const cancel = (): void => void node.approvals.cancel(request).catch(ignoreFault);
    const timer = this.#isUnattended ? clock.after(UNATTENDED_MS, cancel) : undefined;
    try {
      await approved(request, origin);
    } catch (error) {
      if (!isFault(error)) throw error;
      this.#isUnattended ||= requestView(platform, request)?.phase === 'expired';
    } finally {
      clearTimeout(timer);
    }
  }
}
