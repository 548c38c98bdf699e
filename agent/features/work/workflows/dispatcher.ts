/** The coordinator's side of an attempt that runs on a node: chooses the node, then follows the attempt there. */
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { placeAdminStep } from './admin-placement.ts';
import type { AttemptRequest } from './contract.ts';
import type { Outcome } from './public/schemas.ts';
import { type Activity, isGranted, listOf } from './public/definition.ts';
import type { Result, Work } from './public/executor.ts';
import { needsAdmin } from './methods.ts';
import type { RunRecord } from './public/records.ts';
import { selectorOf, siteOf } from './public/selection.ts';
import { storeText } from './stored-values.ts';

const PAUSE_MS = 400;
/**
 * How long the first call for an attempt waits for its outcome. It is short, so that `workflow logs` soon has the
 * task's id.
 */
const FIRST_WAIT_MS = 500;
const WAIT_MS = 2_000;
const CALL_MS_MAX = 6_000;
/** How long a repeatable step's node may be offline before the step starts elsewhere. */
const LOST_MS = 2_000;
/** How long any other step's node must be offline before the step gives way to the workflow's next run. */
const GIVE_WAY_AFTER_MS = 30_000;
/** How long before that next run the step gives way, so that its own run has ended by then. */
const GIVE_WAY_EARLY_MS = 10_000;

export class Dispatcher {
  readonly #platform: Platform;
  /** The number of attempts in flight, by node id. */
  readonly #load = new Map<string, number>();

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  /** `nextRunAt` is the wall-clock time of the workflow's first scheduled run after this one, or Infinity. */
  async perform(run: RunRecord, work: Work, reason: string, nextRunAt: Millis): Promise<Result> {
    const { key, number, step, role, timeoutMs, isOutputUsed } = work;
    const { attachments = {}, ...activity } = work.activity;
    const versions = { ...work.versions };
    for (const [file, text] of Object.entries(attachments)) {
      const stored = await storeText(this.#platform.api, text);
      activity.download = { ...activity.download, [file]: stored.name };
      versions[stored.name] = stored.version;
    }
    const nodeId = work.attempts().at(-1)?.nodeId ?? (await this.#place(run, { ...work, activity }));
    const name =
      this.#platform.members.list().find(({ aid }) => aid === nodeId)?.name ?? work.attempts().at(-1)?.node ?? nodeId;
    const runsElsewhere = isGranted(activity) || siteOf(this.#platform.node, activity) !== undefined;
    const endSpan = this.#platform.spans.begin(run.id, `step ${key}`, nodeId);
    try {
      await work.update(
        { state: 'running', note: null },
        { node: (runsElsewhere ? listOf(activity.on)[0] : undefined) ?? name, nodeId },
      );
      return await this.#follow(
        { aid: nodeId, name },
        {
          run: run.id,
          workflow: run.workflow,
          version: run.version,
          author: run.author,
          key,
          number,
          step,
          role,
          activity,
          reason,
          timeoutMs,
          versions,
          isOutputUsed,
        },
        work,
        () => this.#blocksNextRun(run, activity, nextRunAt),
      );
    } finally {
      endSpan();
      this.#load.set(nodeId, Math.max(0, (this.#load.get(nodeId) ?? 0) - 1));
    }
  }

  async stop(run: RunRecord, { key, number, attempts }: Work): Promise<Outcome | undefined> {
    const { node, nodeId = null } = attempts().at(-1) ?? {};
    if (nodeId === null) return undefined;
    try {
      const { outcome } = await this.#platform.rpc.call(
        nodeId,
        'workflows.stop',
        { run: run.id, key, number },
        { timeoutMs: CALL_MS_MAX },
      );
      if (outcome === null) return { error: `it has not yet stopped on ${node ?? ''}` };
      return outcome.error === undefined ? outcome : undefined;
    } catch (error) {
      if (!isFault(error)) throw error;
      return { error: `${node ?? ''} is unreachable, so the outcome is unknown; it stops the step when it is back` };
    }
  }

  /**
   * Waits until a node can take the step, and returns the id of the least loaded such node. Counts the attempt towards
   * that node's load.
   */
  async #place(run: RunRecord, { activity, update, signal }: Work): Promise<string> {
    for (let told = ''; ;) {
      const found = await this.#candidates(run, activity);
      signal.throwIfAborted();
      const load = (aid: string): number => this.#load.get(aid) ?? 0;
      const [best] = typeof found === 'string' ? [] : found.toSorted((a, b) => load(a) - load(b));
      if (best !== undefined) {
        this.#load.set(best, load(best) + 1);
        return best;
      }
      const note = typeof found === 'string' ? found : 'no reachable node may use stored files';
      if (note !== told) await update({ state: 'waiting', note });
      told = note;
      await systemClock.sleep(PAUSE_MS, { signal });
    }
  }

  /**
   * Returns the ids of the nodes that can take a step, best first, or else a text that states what the step waits for.
   */
  async #candidates(run: RunRecord, activity: Activity): Promise<readonly string[] | string> {
    const { api, members, features, node } = this.#platform;
    if (await needsAdmin(features, activity)) return placeAdminStep(this.#platform, run, activity);
    if (activity.call !== undefined && (activity.on ?? activity.needs) === undefined) return [members.self().aid];
    const [on = null, ...others] = listOf(activity.on);
    if (others.length > 0) throw new Error('`on` names several nodes; use `for_each` to run a step on each');
    const isFederated = siteOf(node, activity) !== undefined;
    if (on !== null && !isFederated && !this.#isOnline(members.find(on).aid))
      return `${members.find(on).name} is unreachable`;
    const task = {
      command: ['true'],
      environment: {},
      timeoutMs: 1,
      memoryBytes: null,
      input: false,
      owner: 'workflow',
      priority: 'normal',
      repeatable: false,
    } as const;
    try {
      const { placement } = await api.call('run', {
        ...task,
        needs: selectorOf(node.status(), activity).needs,
        prefers: '',
        on,
        dryRun: true,
      });
      // For a federated mesh, this node submits the task and follows it.
      if (isFederated) return [members.self().aid];
      const usesFiles = (activity.download ?? activity.upload) !== undefined;
      return placement.candidates
        .map(({ aid }) => aid)
        .filter((aid) => !usesFiles || members.find(aid).access?.rights.work === true);
    } catch (error) {
      if (isFederated && isFault(error, ERROR_CODE.noLinkToPeer)) return error.message;
      if (isFault(error, ERROR_CODE.noNodeMeetsRequirements) || isFault(error, ERROR_CODE.noNodeAcceptsTask))
        return error.message;
      throw error;
    }
  }

  /** Whether the workflow's next run is due, and another node could take this step of it. */
  async #blocksNextRun(run: RunRecord, activity: Activity, nextRunAt: Millis): Promise<boolean> {
    if (this.#platform.clock.wall() < nextRunAt - GIVE_WAY_EARLY_MS) return false;
    const found = await this.#candidates(run, activity);
    return typeof found !== 'string' && found.length > 0;
  }

  async #follow(
    { aid, name }: Pick<NodeView, 'aid' | 'name'>,
    request: AttemptRequest,
    { update, annotate, signal, activity }: Work,
    blocksNextRun: () => Promise<boolean>,
  ): Promise<Result> {
    const handleKey = (activity.action ?? activity.operation) === undefined ? 'task' : 'request';
    let told: string | null = null;
    let knownHandle: string | null = null;
    let onlineAt = systemClock.mono();
    for (;;) {
      let note: string | null = `${name} is unreachable`;
      if (this.#isOnline(aid))
        try {
          const waitMs = knownHandle === null ? FIRST_WAIT_MS : WAIT_MS;
          const { handle, outcome } = await this.#platform.rpc.call(
            aid,
            'workflows.attempt',
            { ...request, waitMs },
            { timeoutMs: CALL_MS_MAX, signal },
          );
          onlineAt = systemClock.mono();
          if (handle !== null && knownHandle === null) annotate({ [handleKey]: handle });
          knownHandle = handle as string | null;
          if (outcome !== null)
            return outcome.interrupted === true && activity.repeatable === true ? { ...outcome, lost: true } : outcome;
          note = null;
        } catch (error) {
          if (!isFault(error) || error.code === ERROR_CODE.invalidRequest || signal.aborted) throw error;
          note = `${name} is unreachable: ${error.message}`;
        }
      else if (activity.repeatable === true && activity.on === undefined && systemClock.mono() - onlineAt > LOST_MS)
        return { error: `${name} became unreachable`, lost: true };
      else if (this.#platform.node.credentials.removal(aid) !== undefined)
        return { error: `${name} was removed from the mesh, so the outcome is unknown` };
      else if (systemClock.mono() - onlineAt > GIVE_WAY_AFTER_MS && (await blocksNextRun()))
        return { error: `${name} is still unreachable and the next run is due, so the outcome is unknown` };
      if (note !== told) await update({ state: note === null ? 'running' : 'waiting', note });
      told = note;
      if (note !== null) await systemClock.sleep(PAUSE_MS, { signal });
    }
  }

  #isOnline(id: string): boolean {
    return this.#platform.members.online().some(({ aid }) => aid === id);
  }
}
