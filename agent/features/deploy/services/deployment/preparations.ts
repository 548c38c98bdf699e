/** Starts the operation of a deployment, and carries out its first step: the preparation and the commit. */
import { randomUUID } from 'node:crypto';
import type { Principal } from '#agent/platform/contract/principal.ts';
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
  STILL_STOPPED,
  UNCHANGED,
  unsignedDeployment,
} from '../public/operations.ts';
import { commitDeployment } from './commit.ts';
import { makePlan, type Planned } from './planner.ts';
import type { Registry } from './registry.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';

const PROGRESS_LINES = 5;

/** What only the running step knows about its deployment. */
export interface LiveState {
  progress: readonly string[];
  /** While this is true, the commit may take effect even if the operation has been cancelled. */
  isCommitting: boolean;
  /** True while the voters are expected to approve the awaited request by themselves. */
  isUpToVoters: boolean;
}

export class Preparations {
  readonly #parts: Parts;
  readonly #registry: Registry;
  /** The plans that `start` passes to its operations, by their `handle`. They hold passwords, and stay in memory. */
  readonly #plans = new Map<string, { readonly planned: Planned; operation?: string }>();
  /** By the id of the operation. */
  readonly #live = new Map<string, LiveState>();

  constructor(parts: Parts, registry: Registry) {
    this.#parts = parts;
    this.#registry = registry;
  }

  /** Returns the id of the deployment. One that leaves the definition as it is needs no operation. */
  async start(planned: Planned, by: Principal): Promise<string> {
    const { platform } = this.#parts;
    const { plan, request } = planned;
    const { name, revision, version } = plan;
    const node = platform.members.self().aid;
    const handle = randomUUID();
    requireImports(planned);
    const keepsDefinition = plan.change === 'unchanged' && !plan.needsApproval && planned.draft.newSecret === undefined;
    if (keepsDefinition) {
      const prefix = plan.spec.replicas === 0 ? STILL_STOPPED : UNCHANGED;
      const id = deploymentIdOf(prefix + handle.slice(0, 8), { node, version });
      await commitDeployment(planned, { id });
      return id;
    }
    const isChild = by.operation !== undefined;
    const input = { name, revision, version, node, handle, isChild, action: request.target.kind };
    // After a restart, a parent operation repeats its own step.
    const privateData = !isChild && mustOutlastRestart(request, plan) ? salted(request) : undefined;
    const operations = await platform.use('operations');
    const running = operations.list().flatMap(({ id, state }) => (state === 'running' ? [id] : []));
    // An operation can end before its step has used the plan.
    for (const [other, { operation }] of this.#plans)
      if (operation !== undefined && !running.includes(operation)) this.#plans.delete(other);
    const entry: { readonly planned: Planned; operation?: string } = { planned };
    this.#plans.set(handle, entry);
    try {
      entry.operation = (await operations.start({ kind: unsignedDeployment.name, input, privateData }, by)).id;
      return deploymentIdOf(entry.operation, input);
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
    let isRetried = false;
    try {
      const planned = this.#plans.get(handle)?.planned ?? (await this.#planAgain(context));
      const requester = principal.key === undefined ? undefined : principal.name;
      return await requestingAs(requester, () => this.#carryOut(planned, context, live));
    } catch (error) {
      isRetried = isTransient(error);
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

  async #carryOut(planned: Planned, context: StepContext<DeploymentOrder>, live: LiveState): Promise<boolean> {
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
    await commitDeployment(planned, { id, signal, report, onPrepared, awaitApproval });
    return records.deploymentsOf(name).last?.id === id;
  }
}

function requireImports({ plan: { name }, draft }: Planned): void {
  if (draft.moveIn?.isPreparation === true) return;
  const missing = draft.imports.find(({ isRequired }) => isRequired);
  if (missing !== undefined)
    throw refused(
      `the source cannot fill the volume ${missing.volume} from ${missing.path}`,
      `Run \`robonet volume import ${name}/${missing.volume} ${missing.path}\` first.`,
    );
}
