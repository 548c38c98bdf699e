/** One restore on the node that runs it: its attempts, and the events for its clients. */
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { Fault, faultFromReport } from '#core/errors/fault.ts';
import { errorReport } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';
import { BACKUP_LIMITS as LIMITS } from './limits.ts';
import { runWorker } from './start-worker.ts';
import type { RestoreTask, WorkerEvent } from './worker-protocol.ts';
import {
  describeRestore,
  type PinnedPlan,
  type RestoreEvent,
  type RestoreRequest,
  subjectOf,
} from './public/restore.ts';
import { errors } from './storage/errors.ts';

const POLL_MS = 100;
const RECENT_EVENTS_MAX = 2_000;
/** A node's failure shows in the member list within this time. */
const DETECTION_MS = 5 * SECOND;

/** What survives a power cut. */
export interface StoredJob {
  readonly id: string;
  readonly request: RestoreRequest;
  /** A recovery file without the secrets key. */
  readonly key: string;
  readonly plan: PinnedPlan;
  readonly applied: string[];
  /** The identities of the nodes that were online. */
  readonly nodes: readonly string[];
  /** The app's last import before this restore. */
  lastImport: number | undefined;
  attempts: number;
  /** The worker acts in this name. */
  by: Principal;
}

export class RestoreJob {
  readonly stored: StoredJob;
  /** Set while it runs. */
  running: AbortController | undefined;
  /** The report and the end, once the mesh has recorded them. */
  result: readonly RestoreEvent[] | undefined;
  readonly #platform: Platform;
  readonly #recent: RestoreEvent[] = [];
  /** How many of them a client has read. */
  #delivered = 0;
  #progress: RestoreEvent | undefined;
  #request: RestoreEvent | undefined;

  constructor(platform: Platform, stored: StoredJob) {
    this.#platform = platform;
    this.stored = stored;
  }

  async lastImport(): Promise<number | undefined> {
    const subject = subjectOf(this.stored.request);
    if (subject === undefined) return undefined;
    const { volumes } = await this.#platform.api.call('volumes.inventory', {});
    return volumes.find(({ service }) => service === subject)?.lastImport;
  }

  /** Returns the result, or undefined if a node has failed meanwhile and it is worth another attempt. */
  async attempt(save: () => void, signal: AbortSignal): Promise<RestoreEvent[] | undefined> {
    const { stored } = this;
    const { members, clock, store } = this.#platform;
    const online = (): string[] => stored.nodes.filter((node) => members.online().some(({ aid }) => aid === node));
    if (stored.attempts > 0) {
      this.#recent.push({ kind: 'note', text: 'the restore was interrupted, and resumes' });
      const deadline = clock.mono() + LIMITS.resumeWaitMs;
      while (online().length < stored.nodes.length && clock.mono() < deadline) await clock.sleep(SECOND, { signal });
      await clock.sleep(DETECTION_MS, { signal });
    }
    // After this read, the local copy of the store shows every import.
    await store.get('');
    const lastImport = await this.lastImport();
    // Undefined if the volumes were removed meanwhile.
    const isImported = lastImport !== undefined && lastImport !== stored.lastImport;
    stored.attempts += 1;
    save();

    const count = online().length;
    let hasLostNode = false;
    const unsubscribe = members.onChange(() => {
      hasLostNode ||= online().length < count;
    });
    const result: RestoreEvent[] = [];
    const input = {
      request: stored.request,
      key: stored.key,
      attempt: { ...stored.plan, applied: stored.applied, isImported },
    };
    try {
      await runRestoreWorker(
        this.#platform,
        input,
        () => stored.by,
        signal,
        (event) => {
          if (event.kind === 'applied') {
            stored.applied.push(event.item);
            save();
          } else if (event.kind === 'report' || event.kind === 'end') result.push(event);
          else if (event.kind === 'progress') this.#progress = event;
          else if (event.kind === 'sign') this.#request = event;
          else if (event.kind !== 'pinned' && this.#recent.length < RECENT_EVENTS_MAX) this.#recent.push(event);
        },
      );
      if (failureIn(result) === null) return result;
      if (count > 1) await clock.sleep(DETECTION_MS, { signal });
      const wasKilled = result.at(-1)?.kind !== 'end';
      return wasKilled || hasLostNode ? undefined : result;
    } finally {
      unsubscribe();
    }
  }

  /** Begins with the lines that no client has read, and with the last request. */
  async *follow(forMs: number, signal: AbortSignal): AsyncGenerator<RestoreEvent> {
    const { clock } = this.#platform;
    const sent = new WeakSet<RestoreEvent>();
    yield { kind: 'plan', id: this.stored.id, summary: this.stored.plan.summary };
    let next = this.#delivered;
    for (const until = clock.mono() + forMs; clock.mono() < until; await clock.sleep(POLL_MS, { signal })) {
      const { result } = this;
      const lines = this.#recent.slice(next);
      next += lines.length;
      this.#delivered = next;
      yield* lines;
      if (result !== undefined) return yield* result;
      for (const event of [this.#progress, this.#request]) {
        if (event === undefined || sent.has(event)) continue;
        sent.add(event);
        yield event;
      }
    }
  }
}

export const stopped = (why: string): RestoreEvent[] => [
  { kind: 'end', error: { ...errorReport(new Fault(errors['RN-BACKUP-011'], why)) } },
];

/** Null if everything has returned. */
export function failureIn(result: readonly RestoreEvent[]): string | null {
  const end = result.at(-1);
  if (end?.kind !== 'end') return 'its process ended without a result';
  if (end.error !== undefined) return faultFromReport(end.error).message;
  const [first, ...others] = result.flatMap((event) => (event.kind === 'report' ? (event.part.failed ?? []) : []));
  return first === undefined
    ? null
    : `${first.name}: ${first.error}${others.length > 0 ? `, and ${others.length} more` : ''}`;
}

export function runRestoreWorker(
  platform: Platform,
  task: Omit<RestoreTask, 'kind'>,
  by: () => Principal,
  signal: AbortSignal,
  onEvent: (event: Exclude<WorkerEvent, { kind: 'backed-up' }>) => void,
): Promise<unknown> {
  const spec = { name: describeRestore(task.request), by, timeoutMs: LIMITS.restoreMsMax, signal };
  return runWorker(platform, { ...spec, task: { kind: 'restore', ...task } }, (event) => {
    if (event.kind !== 'backed-up') onEvent(event);
  });
}
