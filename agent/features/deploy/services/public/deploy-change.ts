/** The change that deploys, updates, rolls back, restarts, stops or starts an app or a service. */
import { Readable } from 'node:stream';
import * as z from 'zod';
import type { ClientOptions } from '#agent/api/client.ts';
import { startOperation } from '#agent/features/cluster/operations/public/client.ts';
import { defineChange, type Outcome, type Runner } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import {
  type DeploymentPlan,
  type DeploymentView,
  type DeployRequest,
  deployRequest,
  deployTarget,
} from './deployment.ts';
import { completeDeployment, viewOf } from './follow-deployment.ts';
import { changeOrderOf, deploymentIdOf, mustOutlastRestart, partsOfId, signedDeployment } from './operations.ts';
import { planOf } from './plan-texts.ts';
import { describeRollout } from './describe-rollout.ts';
import { awaitStart, awaitStoppedContainers } from './replica-changes.ts';
import type { ServiceView } from './schemas.ts';
import { unconfirmedStopText } from './stop.ts';

export const deployService = defineChange({
  name: 'services.deploy',
  summary: 'Deploy, update, roll back, restart, stop or start an app or service.',
  method: 'services.deploy',
  input: deployRequest.extend({
    target: deployTarget,
    isDetached: z.boolean().optional().describe('do not wait for the rollout'),
    leavesPostponed: z.boolean().optional().describe('do not wait for nodes that a hold or a weekly window delays'),
  }) as z.ZodType<DeployInput, DeployInput>,
  async plan({ isDetached: _isDetached, leavesPostponed: _leavesPostponed, ...request }, { api }) {
    return planOf(request, await planDeployment(api, request));
  },
  async run(plan, context): Promise<Outcome<ServiceView>> {
    const { api, input } = context;
    const { isDetached = false, leavesPostponed = false, ...request } = input;
    const { name } = request;
    const stopsSome = request.target.kind === 'stop' && plan.spec.replicas > 0;
    const before =
      request.target.kind === 'stop' && !stopsSome && !isDetached ? await viewOf(api, name, context) : undefined;
    const started = await start({ ...request, ifRevision: plan.revision }, plan, context);
    const { waiting, deployment } = await completeDeployment(api, started, context, {
      approve: (id) => context.approved(id, { method: 'services.deploy', input: { name } }),
      until: isDetached || stopsSome ? 'committed' : leavesPostponed ? 'postponed' : undefined,
    }).catch(async (error: unknown) => {
      await dismissIfStopped(api, started).catch(ignoreFault);
      throw error;
    });
    if (stopsSome && !isDetached) return awaitStoppedContainers(name, context);
    const view = waiting ?? (await (isDetached ? viewOf(api, name, context) : finalView(deployment, context)));
    // A deployment is done as soon as its replicas are unassigned, when their containers may still write.
    const nodes = before?.replicas.map(({ aid }) => aid);
    const { unconfirmed = [] } = nodes === undefined ? {} : await api.call('services.await-stop', { name, nodes });
    if (unconfirmed.length > 0) return { message: '', skipped: [unconfirmedStopText(name, unconfirmed)], result: view };
    const isUnderWay = (isDetached && plan.lines.length > 0) || deployment.isPostponed === true;
    const outcome = outcomeOf(view, isUnderWay);
    if (isUnderWay || isDetached || outcome.skipped !== undefined) return outcome;
    const hasSentFiles = plan.effects.some(({ kind }) => kind === 'file-sent');
    const skipped = [
      ...(hasSentFiles ? await undeliveredEdits(api, request) : []),
      ...(await lateConflicts(api, plan)),
    ];
    return skipped.length === 0 ? outcome : { ...outcome, skipped };
  },
});

export type DeployInput = DeployRequest & {
  readonly isDetached?: boolean | undefined;
  readonly leavesPostponed?: boolean | undefined;
};

export function planDeployment(
  api: ApiCaller<ClientOptions>,
  request: DeployRequest,
  signal?: AbortSignal,
): Promise<DeploymentPlan> {
  const [input, options] = callOf(request);
  return api.call('services.plan', input, { ...options, ...(signal && { signal }) });
}

/** A target with a source goes in the request body, because it may exceed the size limit of an input. */
function callOf({ target, ...input }: DeployRequest): [Omit<DeployRequest, 'target'> | DeployRequest, ClientOptions] {
  return 'source' in target
    ? [input, { body: Readable.from([Buffer.from(JSON.stringify(target))]) }]
    : [{ ...input, target }, { timeoutMs: 0 }];
}

/**
 * The approval request appears only after the downloads, when the client may have closed. An admin therefore signs the
 * whole operation first.
 */
async function start(
  request: DeployRequest,
  plan: DeploymentPlan,
  { api, signer }: Runner,
): Promise<Pick<DeploymentView, 'name' | 'id'>> {
  const key = plan.needsApproval && mustOutlastRestart(request, plan) ? await signer() : undefined;
  if (key === undefined) return api.call('services.deploy', ...callOf(request));
  const { input, privateData } = changeOrderOf(plan, request, (await api.call('status', {})).self.aid);
  const { id } = await startOperation(api, signedDeployment, input, { privateData }, key);
  return { name: request.name, id: deploymentIdOf(id, input) };
}

/** Returns the view after a deployment. Throws if a container has exited since the leader found the rollout complete. */
async function finalView({ name, version, phase }: DeploymentView, context: Runner): Promise<ServiceView> {
  const view = await viewOf(context.api, name, context);
  const isStartingAgain = view.replicas.some((each) => each.state === 'starting' && each.version === version);
  if (phase !== 'done' || view.spec.replicas === 0 || !isStartingAgain) return view;
  await awaitStart(name, undefined, context);
  return viewOf(context.api, name, context);
}

/** The user has seen why a signed deployment stopped, so `status` need not report it. */
async function dismissIfStopped(api: ApiCaller, started: Pick<DeploymentView, 'id'>): Promise<void> {
  const { operation: id } = partsOfId(started.id);
  const operations = await api.call('operations.list', { knownHere: true });
  if (operations.some((each) => each.id === id && each.state === 'stopped'))
    await api.call('operations.cancel', { id });
}

/** Plans again, and returns a sentence for each edited file that the node did not write into its volume. */
function undeliveredEdits(api: ApiCaller<ClientOptions>, request: DeployRequest): Promise<readonly string[]> {
  return planDeployment(api, { ...request, ifRevision: undefined }).then(
    ({ effects }) => effects.filter(({ kind }) => kind === 'file-conflict').map(({ text }) => text),
    (error: unknown) => [`Cannot check that your edits arrived: ${messageOf(error)}. Deploy them again.`],
  );
}

/** Returns the conflicts of a new name. The plan has waited only for its first probe, and a device may respond later. */
async function lateConflicts(api: ApiCaller, { name, change, spec, fields }: DeploymentPlan): Promise<string[]> {
  const mayBeNew = change === 'created' || fields.some(({ field }) => field === 'publish');
  if (spec.publish === undefined || !mayBeNew) return [];
  const host = `${spec.publish.name ?? name}.local`;
  const status = await api.call('status', {}).catch(ignoreFault);
  return (status?.problems ?? [])
    .filter(({ code, text }) => code === 'NAME_CONFLICT' && text.split(' ').includes(host))
    .map(({ text, next }) => `${text}. ${next}`);
}

function outcomeOf(view: ServiceView, isUnderWay: boolean): Outcome<ServiceView> {
  const { name, spec } = view;
  const { lines, complaints, exit } = describeRollout(view, isUnderWay);
  if (exit === EXIT.ok) {
    const state = spec.replicas === 0 ? 'stopped' : 'running';
    const message = isUnderWay ? `The change of ${name} is stored.` : `${name} is ${state}.`;
    return { message, details: complaints, result: view };
  }
  const skipped = complaints.length > 0 ? complaints : [`${name} is ${view.state}.`];
  return { message: `${lines[0] ?? name}.`, skipped, hasFailed: exit === EXIT.failed, result: view };
}
