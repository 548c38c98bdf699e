/**
 * Runs deployments on this node up to their commit, even if the client disconnects. The jobs are kept only in memory,
 * because they hold private values, and a job that is lost before its commit has changed nothing that runs.
 */
import { randomBytes } from 'node:crypto';
import { failureOf } from '#agent/features/cluster/approvals/public/approval.ts';
import type { DeploymentView } from '../public/deployment.ts';
import { refused } from '../public/errors.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { errorReport } from '#core/node/command-line/report.ts';
import type { Parts } from '../cluster/parts.ts';
import { conflict } from './registry.ts';
import type { StepContext } from './draft.ts';
import type { Planned } from './planner.ts';
import { despiteRestarts } from './restarting-nodes.ts';

const PROGRESS_LINES = 5;

interface Job {
  /** The job's state for clients. The final phase here is `failed` or `rolling-out`. */
  readonly view: DeploymentView;
  readonly by: Principal;
  readonly cancellation: AbortController;
  isCommitting: boolean;
}

export const isUncommitted = ({ phase }: DeploymentView): boolean => phase === 'preparing' || phase === 'approval';

export class Jobs {
  readonly #parts: Parts;
  /** The jobs by deployment id, oldest first. */
  readonly #jobs = new Map<string, Job>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  start(planned: Planned): DeploymentView {
    const { clock, members } = this.#parts.platform;
    const { name, version } = planned.plan;
    const missing = planned.draft.imports.find(({ isRequired }) => isRequired);
    if (missing !== undefined)
      throw refused(
        `the source cannot fill the volume ${missing.volume} from ${missing.path}`,
        `Run \`robonet volume import ${name}/${missing.volume} ${missing.path}\` first.`,
      );
    this.#makeRoom();
    const id = `${randomBytes(6).toString('hex')}@${members.self().aid}`;
    const view: DeploymentView = {
      id,
      name,
      version,
      startedAt: clock.wall(),
      phase: 'preparing',
      progress: [],
      request: null,
      error: null,
    };
    const job = { view, by: planned.draft.by, cancellation: new AbortController(), isCommitting: false };
    this.#jobs.set(id, job);
    void this.#run(job, planned);
    return { ...view };
  }

  /**
   * Returns the service's deployment with this id, or its latest deployment if `id` is undefined. Null if this node has
   * none.
   */
  find(name: string, id: string | undefined): DeploymentView | null {
    const job = [...this.#jobs.values()].findLast(({ view }) => view.name === name && view.id === (id ?? view.id));
    return job === undefined ? null : { ...job.view };
  }

  authorOf(id: string): Principal | undefined {
    return this.#jobs.get(id)?.by;
  }

  /** Cancels a deployment. Returns false if the deployment is unknown or has begun to commit. */
  cancel(id: string): boolean {
    const job = this.#jobs.get(id);
    if (job === undefined || job.isCommitting) return false;
    job.cancellation.abort(
      new Fault(ERROR_CODE.interrupted, 'the deployment was cancelled', { effect: 'The service was not changed.' }),
    );
    return true;
  }

  #makeRoom(): void {
    if (this.#jobs.size < LIMITS.deploymentsMax) return;
    const ended = [...this.#jobs.values()].find(({ view }) => !isUncommitted(view));
    if (ended === undefined)
      throw refused(
        `this node already prepares ${String(LIMITS.deploymentsMax)} deployments`,
        'Wait for them, or answer their requests in `robonet requests`.',
      );
    this.#jobs.delete(ended.view.id);
  }

  async #run(job: Job, { plan, draft, commit }: Planned): Promise<void> {
    const { platform, records } = this.#parts;
    const { view, by, cancellation } = job;
    const signal = AbortSignal.any([platform.signal, cancellation.signal]);
    const unwatch = platform.authority.watch(by, (reason) =>
      cancellation.abort(new Fault(ERROR_CODE.operatorNotPermitted, reason)),
    );
    const context: StepContext = {
      signal,
      report: (text) => {
        view.progress = [...view.progress, text].slice(-PROGRESS_LINES);
      },
    };
    const awaitApproval = async (request: string): Promise<void> => {
      const settled = platform.approvals.settled(request, signal);
      // The voters approve a manager's change by themselves.
      if (!plan.needsApproval) await Promise.race([settled, platform.clock.sleep(LIMITS.responseMsMax, { signal })]);
      Object.assign(view, { phase: 'approval', request });
      const outcome = await settled;
      if (outcome.phase !== 'done') throw failureOf(outcome);
      Object.assign(view, { phase: 'preparing', request: null });
    };
    try {
      for (const step of draft.steps) {
        await despiteRestarts(platform, signal, () => step(context));
        signal.throwIfAborted();
      }
      job.isCommitting = true;
      const { request } = await commit(view.id, awaitApproval);
      if (request !== null) {
        await awaitApproval(request);
        // An approved transaction does nothing if the definition has changed meanwhile.
        if ((await records.deployments.get(view.name))?.value.last?.id !== view.id) throw conflict(view.name);
      }
      view.phase = 'rolling-out';
    } catch (error) {
      view.phase = 'failed';
      view.request = null;
      view.error = errorReport(cancellation.signal.aborted ? cancellation.signal.reason : error);
    } finally {
      unwatch();
    }
  }
}
