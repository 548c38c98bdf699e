/** The tasks of an apply file, which its operation starts in order. Each can be repeated. */
import { awaitChange, resultLines } from '#agent/features/cluster/config/public/await-change.ts';
import type { ChangeInput } from '#agent/features/cluster/config/public/schemas.ts';
import type { DeployRequest } from '#agent/features/deploy/services/public/deployment.ts';
import { completeDeployment } from '#agent/features/deploy/services/public/follow-deployment.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { stopService } from '#agent/features/deploy/services/public/stop.ts';
import type { Api, InputOf } from '#agent/platform/contract/contract.ts';
import { reporterOf, type WorkContext } from '#agent/platform/contract/work-context.ts';
import type { StepContext } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault, isFaultAmong } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import { errors } from './errors.ts';
import type { Application, MachineWork } from './kind.ts';
import { APPLY_LIMITS as LIMITS } from './limits.ts';
import { linesOf } from './plan-lines.ts';

const GOSSIP_POLL_MS = 300;

export type Task =
  | { readonly kind: 'settings'; readonly request: ChangeInput & { readonly ifVersion: number } }
  | { readonly kind: 'machine'; readonly machine: MachineWork; readonly reason?: string | undefined }
  | { readonly kind: 'skills' }
  | {
      readonly kind: 'deploy';
      readonly what: string;
      readonly request: DeployRequest;
      /**
       * The plan lines that the owner has confirmed. The task fails if a new plan has any other line. Null accepts any
       * plan.
       */
      readonly confirmed: readonly string[] | null;
      /** True if the app stays as it is, so that the deployment only stores its new source. */
      readonly isUnchanged: boolean;
      /** True if it may start while the deployments directly before it still roll out. */
      readonly isConcurrent?: boolean;
    }
  | {
      readonly kind: 'workflow';
      readonly name: string;
      readonly definition?: InputOf<Api['workflows.apply']>['definition'] | undefined;
    }
  | { readonly kind: 'remove'; readonly name: string };

/** The step context of the apply operation, whose checkpoint is the number of finished tasks. */
export type Context = StepContext<Application, number>;

/** Runs a deployment's commit once the deployments before it are committed. */
export type InTurn = <Result>(commit: () => Promise<Result>) => Promise<Result>;

export function describeTask(task: Task): string {
  switch (task.kind) {
    case 'settings':
      return 'changing the settings';
    case 'machine':
      return `providing the packages and files of ${task.machine.name}`;
    case 'skills':
      return 'waiting for the nodes to announce Podman and btrfs';
    case 'deploy':
      return `deploying ${task.request.name}`;
    case 'workflow':
      return `${task.definition === undefined ? 'removing' : 'saving'} the workflow ${task.name}`;
    case 'remove':
      return `removing ${task.name}`;
  }
}

export function performTask(task: Task, context: Context, inTurn: InTurn): Promise<unknown> {
  const work = { output: reporterOf(context.emit), signal: context.signal };
  switch (task.kind) {
    case 'settings':
      return changeSettings(task.request, context, work);
    case 'machine':
      return provide(task, context, work);
    case 'skills':
      return awaitSkills(context, work);
    case 'deploy':
      return untilNodesFit(task.what, context, () => deploy(task, context, work, inTurn));
    case 'workflow':
      return untilNodesFit(`workflow ${task.name}`, context, () => changeWorkflow(task, context));
    case 'remove':
      return remove(task.name, context, work);
  }
}

type Of<Kind> = Extract<Task, { readonly kind: Kind }>;

async function changeSettings(request: Of<'settings'>['request'], context: Context, work: WorkContext): Promise<void> {
  const { api } = context.platform;
  // The reason distinguishes this operation's change from another change that has taken the same version number.
  const reason = request.reason || `operation ${context.id}`;
  const history = await api.call('config.history', {});
  const change =
    history.find((each) => each.version === request.ifVersion && each.reason === reason) ??
    (await context.callApproved('config.change', { ...request, reason })).change;
  if (change !== null) work.output.line(...resultLines(await awaitChange(api, change, work)));
}

async function provide({ machine, reason }: Of<'machine'>, context: Context, { output }: WorkContext): Promise<void> {
  const { node, name, what, manifest } = machine;
  const input = { name: 'apply.provide', input: { what, manifest }, nodes: [node], reason };
  const { request } = await context.platform.api.call('approvals.request', input);
  // The node deletes the upload, so this must not be requested twice.
  await context.approved(request, { method: 'approvals.request', input }, (context.checkpoint ?? 0) + 1);
  output.line(printable(`Packages and files of ${name} are in place.`));
}

async function awaitSkills({ input, platform }: Context, { output, signal }: WorkContext): Promise<void> {
  const hasSkills = ({ node, skills }: MachineWork): boolean =>
    skills.every((skill) => platform.members.get(node)?.capabilities?.skills.includes(skill));
  output.note('Waiting for the nodes to announce Podman and btrfs; this takes up to a minute.');
  const deadline = systemClock.mono() + LIMITS.skillsMsMax;
  while (!input.machines.every(hasSkills) && systemClock.mono() < deadline) await systemClock.sleep(SECOND, { signal });
}

/**
 * Deploys a service or app. Plans it again first, because the earlier tasks may have changed which nodes can run it,
 * and therefore which nodes get its private values.
 */
async function deploy(
  { request, confirmed, isUnchanged }: Of<'deploy'>,
  context: Context,
  work: WorkContext,
  inTurn: InTurn,
): Promise<void> {
  const { platform, signal, input } = context;
  const { api } = platform;
  const { name } = request;
  const signed = input.changes.find((each) => each.name === name);
  const current = await findService(name, context);
  const isCommitted =
    signed !== undefined && current?.version === signed.version && current.revision !== signed.revision;
  const plan = async (): Promise<number> => {
    const planned = await api.call('services.plan', { ...request, ifRevision: signed?.revision }, { signal });
    const unseen = linesOf(planned).filter((line) => confirmed?.includes(line) === false);
    if (unseen.length > 0)
      throw new Fault(errors.applyNeedsAnotherRun, `the plan of ${name} has changed: ${unseen.join('; ')}`);
    if (signed === undefined) context.emit({ kind: 'data', data: linesOf(planned) });
    return planned.revision;
  };
  const ifRevision = isCommitted ? undefined : await plan();
  const approve = (id: string): Promise<void> => context.approved(id, { method: 'services.deploy', input: { name } });
  const committed = await inTurn(async () => {
    const started = isCommitted
      ? await api.call('services.deployment', { name })
      : await api.call('services.deploy', { ...request, ifRevision }, { signal });
    if (started !== null) await completeDeployment(api, started, work, { approve, until: 'committed' });
    return started;
  });
  if (committed !== null && !isUnchanged) await completeDeployment(api, committed, work, {});
}

async function findService(name: string, { platform }: Context): Promise<ServiceView | undefined> {
  try {
    return (await platform.api.call('services.list', { name }))[0];
  } catch (error) {
    if (isFault(error, ERROR_CODE.serviceNotFound)) return undefined;
    throw error;
  }
}

async function changeWorkflow({ name, definition }: Of<'workflow'>, { platform: { api } }: Context): Promise<void> {
  if (definition !== undefined) await api.call('workflows.apply', { definition, dryRun: false });
  else if ((await api.call('workflows.list', {})).workflows.some((each) => each.name === name))
    await api.call('workflows.remove', { name, dryRun: false });
}

async function remove(name: string, context: Context, { output, signal }: WorkContext): Promise<void> {
  const { api } = context.platform;
  if ((await findService(name, context)) === undefined) return;
  const approve = (id: string): Promise<void> =>
    context.approved(id, { method: 'services.request-stop', input: { name } });
  const unconfirmed = await stopService(api, name, { output, signal }, approve);
  const rest = unconfirmed.length === 0 ? '' : ` It stops on ${unconfirmed.join(', ')} after a reconnection.`;
  output.line(printable(`Removed ${name}.${rest}`));
}

/**
 * Runs `work`, and retries for a short time while no node meets the requirements, because new labels and skills reach
 * this node a moment after they are set.
 */
async function untilNodesFit(what: string, { input, signal }: Context, work: () => Promise<void>): Promise<void> {
  const changesNodes = input.settings !== null || input.machines.length > 0;
  const deadline = systemClock.mono() + (changesNodes ? LIMITS.gossipMsMax : 0);
  for (; ; await systemClock.sleep(GOSSIP_POLL_MS, { signal })) {
    try {
      return await work();
    } catch (error) {
      if (!isFaultAmong(error, [ERROR_CODE.noNodeMeetsRequirements, ERROR_CODE.invalidWorkflow])) throw error;
      if (systemClock.mono() < deadline) continue;
      if (error.code !== ERROR_CODE.noNodeMeetsRequirements) throw error;
      throw new Fault(ERROR_CODE.noNodeMeetsRequirements, error.message, {
        effect: `The changes before ${what} were applied; it and the later ones were not.`,
      });
    }
  }
}
