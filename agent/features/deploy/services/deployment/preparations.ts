/** Starts the operation of every deployment, and carries out its first step: the preparation and the commit. */
import { inTerminal } from '#core/errors/advice.ts';
import { randomUUID } from 'node:crypto';
import type { StepContext } from '#agent/platform/feature.ts';
import { isTransient } from '#agent/platform/operations/rules.ts';
import { type Salted, salted } from '#agent/platform/operations/signature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { requestingAs } from '#mesh/driver/requester.ts';
import type { Parts } from '../cluster/parts.ts';
import type { DeployRequest } from '../public/deployment.ts';
import { refused } from '../public/errors.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import {
  type DeploymentOrder,
  deploymentIdOf,
  mustOutlastRestart,
  partsOfId,
  STILL_STOPPED,
  UNCHANGED,
  unsignedDeployment,
} from '../public/operations.ts';
import { commitDeployment, type CommitOptions } from './commit.ts';
import { makePlan, type Planned } from './planner.ts';
import { conflict, type Registry } from './registry.ts';
import { failureOf } from './operation-failure.ts';
import type { Applied } from '../public/schemas.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';

const PROGRESS_LINES = 5;

/** What only the running step knows about its deployment. */
export interface LiveState {
  progress: readonly string[];
  /** While this is true, the commit may take effect even if the operation has been cancelled. */
  isCommitting: boolean;
  /** True while the voters are expected to approve the awaited request by themselves. */
  isUpToVoters: boolean;
}

interface PendingPlan {
  readonly planned: Planned;
  /** Set if a caller of `submit` waits for the outcome. */
  readonly submission?: PromiseWithResolvers<Applied>;
  operation?: string;
}

export class Preparations {
  readonly #parts: Parts;
  readonly #registry: Registry;
  /** The plans that wait for the step of their operation, by their `handle`. They hold passwords, and stay in memory. */
  readonly #plans = new Map<string, PendingPlan>();
  /** By the id of the operation. */
  readonly #live = new Map<string, LiveState>();

  constructor(parts: Parts, registry: Registry) {
    this.#parts = parts;
    this.#registry = registry;
  }

  /** Starts a deployment with the rights of its planner, and returns its id. */
  async start(planned: Planned): Promise<string> {
    return keepsDefinition(planned) ? (await this.#confirmUnchanged(planned)).id : this.#startOperation({ planned });
  }

  /**
   * Starts a deployment, and waits until its definition is stored or its approval is requested. If this throws, the
   * deployment does not continue.
   */
  async submit(planned: Planned): Promise<Applied> {
    if (keepsDefinition(planned)) return (await this.#confirmUnchanged(planned)).applied;
    const { signal } = planned.draft;
    const operations = await this.#parts.platform.use('operations');
    const submission = Promise.withResolvers<Applied>();
    // The step may fail before the start has returned.
    submission.promise.catch(() => undefined);
    const { operation: id } = partsOfId(await this.#startOperation({ planned, submission }));
    const rejectIfEnded = (): void => {
      const operation = operations.list().find((each) => each.id === id);
      if (operation !== undefined && operation.state !== 'running') submission.reject(failureOf(operation));
    };
    const rejectAsAborted = (): void => submission.reject(signal.reason);
    const unsubscribe = operations.onChange(rejectIfEnded);
    signal.addEventListener('abort', rejectAsAborted);
    try {
      rejectIfEnded();
      signal.throwIfAborted();
      return await submission.promise;
    } catch (error) {
      // Otherwise the operation could still commit, after its caller has been told of a failure.
      await operations.cancel(id).catch(ignoreFault);
      throw error;
    } finally {
      unsubscribe();
      signal.removeEventListener('abort', rejectAsAborted);
    }
  }

  /** A deployment that leaves the definition as it is has nothing to wait for, and needs no operation. */
  async #confirmUnchanged(planned: Planned): Promise<{ id: string; applied: Applied }> {
    const { plan, draft } = planned;
    requireImports(planned);
    const prefix = plan.spec.replicas === 0 ? STILL_STOPPED : UNCHANGED;
    const node = this.#parts.platform.members.self().aid;
    const id = deploymentIdOf(prefix + randomUUID().slice(0, 8), { node, version: plan.version });
    const awaitApproval = (): Promise<void> => Promise.reject(conflict(plan.name));
    return { id, applied: await commitDeployment(planned, { id, signal: draft.signal, awaitApproval }) };
  }

  async #startOperation(pending: PendingPlan): Promise<string> {
    const { platform } = this.#parts;
    const { planned, submission } = pending;
    const { plan, request } = planned;
    const { name, revision, version } = plan;
    const { by } = planned.draft;
    const node = platform.members.self().aid;
    const handle = randomUUID();
    requireImports(planned);
    const isChild = by.operation !== undefined;
    const endsAtCommit = submission !== undefined;
    const input = { name, revision, version, node, handle, isChild, endsAtCommit, action: request.target.kind };
    // After a restart, a parent operation repeats its own step, and a caller that waits gets an error.
    const outlastsRestart = !isChild && !endsAtCommit && mustOutlastRestart(request, plan);
    const privateData = outlastsRestart ? salted(request) : undefined;
    const operations = await platform.use('operations');
    const running = operations.list().flatMap(({ id, state }) => (state === 'running' ? [id] : []));
    // An operation can end before its step has used the plan.
    for (const [other, { operation }] of this.#plans)
      if (operation !== undefined && !running.includes(operation)) this.#plans.delete(other);
    this.#plans.set(handle, pending);
    try {
      pending.operation = (await operations.start({ kind: unsignedDeployment.name, input, privateData }, by)).id;
      return deploymentIdOf(pending.operation, input);
    } catch (error) {
      this.#plans.delete(handle);
      throw error;
    }
  }

  hasPlan(handle: string): boolean {
    return this.#plans.has(handle);
  }

  liveStateOf(operation: string): Readonly<LiveState> | undefined {
    return this.#live.get(operation);
  }

  /** Fetches what the new version needs, and commits it. Returns false if the commit has left no record. */
  async commit(context: StepContext<DeploymentOrder>): Promise<boolean> {
    const { id, input, principal } = context;
    const live: LiveState = { progress: [], isCommitting: false, isUpToVoters: false };
    const { handle = '' } = input;
    this.#live.set(id, live);
    const pending = this.#plans.get(handle);
    let isRetried = false;
    try {
      const planned = pending?.planned ?? (await this.#planAgain(context));
      const requester = principal.key === undefined ? undefined : principal.name;
      return await requestingAs(requester, () => this.#carryOut(planned, context, live, pending?.submission?.resolve));
    } catch (error) {
      pending?.submission?.reject(error);
      isRetried = isTransient(error) && pending?.submission === undefined;
      throw error;
    } finally {
      if (!isRetried) this.#plans.delete(handle);
      this.#live.delete(id);
      this.#parts.progress.emit('change');
    }
  }

  /** Plans a signed deployment, or one whose agent has restarted. Throws unless it is the plan that was confirmed. */
  async #planAgain({ input, principal, privateData, signal }: StepContext<DeploymentOrder>): Promise<Planned> {
    const { platform } = this.#parts;
    const { name, revision, version } = input;
    if (privateData === undefined)
      throw refused(`the agent restarted before it had stored the change of ${name}`, 'Run the command again.');
    const operations = await platform.use('operations');
    const call = { method: 'services.deploy', input: { name } };
    const by = principal.operation === undefined ? principal : await operations.admit(principal, call, true);
    await platform.checkRole(call.method, by);
    const { value } = privateData as Salted<DeployRequest>;
    const request = { ...value, name, ifRevision: revision };
    const planned = await makePlan(this.#parts, this.#registry, request, { principal: by, signal });
    if (planned.plan.version !== version)
      throw new Fault(ERROR_CODE.commandNotConfirmed, `the plan of ${name} has changed since it was confirmed`, {
        next: 'Run the command again, and read its new plan.',
      });
    requireImports(planned);
    return planned;
  }

  async #carryOut(
    planned: Planned,
    context: StepContext<DeploymentOrder>,
    live: LiveState,
    onSubmitted: CommitOptions['onSubmitted'],
  ): Promise<boolean> {
    const { records, progress } = this.#parts;
    const { input, signal, emit, approved } = context;
    const { name } = input;
    const id = deploymentIdOf(context.id, input);
    const report = (text: string): void => {
      live.progress = [...live.progress, text].slice(-PROGRESS_LINES);
      emit({ kind: 'progress', text });
      progress.emit('change');
    };
    const awaitApproval = async (request: string): Promise<void> => {
      live.isUpToVoters = input.handle === undefined || !planned.plan.needsApproval;
      live.isCommitting = false;
      const askPerson = systemClock.after(LIMITS.responseMsMax, () => {
        live.isUpToVoters = false;
        progress.emit('change');
      });
      await approved(request, { method: 'services.deploy', input: { name } }).finally(() => clearTimeout(askPerson));
      live.isCommitting = true;
    };
    const onPrepared = (): void => {
      live.isCommitting = true;
    };
    await commitDeployment(planned, { id, signal, report, onPrepared, onSubmitted, awaitApproval });
    return records.deploymentsOf(name).last?.id === id;
  }
}

const keepsDefinition = ({ plan, draft }: Planned): boolean =>
  plan.change === 'unchanged' && !plan.needsApproval && draft.newSecret === undefined;

function requireImports({ plan: { name }, draft }: Planned): void {
  if (draft.moveIn?.isPreparation === true) return;
  const missing = draft.imports.find(({ isRequired }) => isRequired);
  if (missing !== undefined)
    throw refused(
      `the source cannot fill the volume ${missing.volume} from ${missing.path}`,
      inTerminal(`Run \`robonet volume import ${name}/${missing.volume} ${missing.path}\` first.`),
    );
}
