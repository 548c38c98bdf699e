/**
 * Runs a deployment from a command: shows the plan, asks for confirmation, uploads folders, and follows the progress.
 */
import { resolve } from 'node:path/posix';
import { Readable } from 'node:stream';
import type { AgentClient, ClientOptions } from '#agent/api/client.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { confirm } from '#agent/features/cluster/approvals/public/prompt.ts';
import { type LocalPlan, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { archiveOf, withProgress } from '#agent/features/deploy/volumes/public/archive.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { nativePath } from '#core/node/portable-path.ts';
import { describePrivileges } from './containers.ts';
import type { DeploymentPlan, DeployRequest } from './deployment.ts';
import { remarksOf, textsOf } from './plan-texts.ts';
import { followDeployment, viewOf } from './follow-deployment.ts';
import { reportRollout } from './rollout-progress.ts';
import type { ServiceView } from './schemas.ts';
import { unconfirmedStopText } from './stop.ts';
import { reportVolumes } from './volume-options.ts';

/** The differences from Docker that no particular Compose key causes. They are shown once, when an app is created. */
const DIFFERENCES_FROM_DOCKER =
  'Unlike in Docker, addresses are in 10.89.0.0/16, volumes are nosuid and nodev, and a container restarts when it is unhealthy or its node has rebooted.';

export interface CommandRequest extends DeployRequest {
  /** The project's folder in the portable form, if the source was read on this computer. */
  readonly folder?: string | undefined;
  /**
   * The grants that the user has already confirmed, for a command that deploys repeatedly. The grants of this plan are
   * added to the set.
   */
  readonly confirmed?: Set<string> | undefined;
}

/**
 * Returns the arguments of the API call for a request. A target with a source goes in the request body, because it may
 * exceed the size limit of an input.
 */
function callOf(
  { target, folder: _folder, confirmed: _confirmed, ...input }: CommandRequest,
  signal: AbortSignal,
): [Omit<DeployRequest, 'target'> | DeployRequest, ClientOptions] {
  return 'source' in target
    ? [input, { signal, body: Readable.from([Buffer.from(JSON.stringify(target))]) }]
    : [
        { ...input, target },
        { signal, timeoutMs: 0 },
      ];
}

export function planDeployment(
  client: AgentClient,
  request: CommandRequest,
  { signal }: VerbContext,
): Promise<DeploymentPlan> {
  return client.call('services.plan', ...callOf(request, signal));
}

/** Fills the new volumes from this computer's folders. */
export async function importFolders(
  client: AgentClient,
  { name, folder }: CommandRequest,
  { imports }: DeploymentPlan,
  context: VerbContext,
): Promise<void> {
  const { output, signal } = context;
  if (folder === undefined) return;
  for (const { volume, path, on } of imports) {
    output.note(printable(`Copying ${path} into the volume ${volume}.`));
    const body = withProgress(archiveOf(nativePath(resolve(folder, path))), context, { bytes: 0 });
    await client.call('volumes.import', { volume: `${name}/${volume}`, on }, { signal, body });
  }
}

export async function applyPlan(
  client: AgentClient,
  request: CommandRequest,
  plan: DeploymentPlan,
  context: VerbContext,
  isDetached = false,
): Promise<ServiceView> {
  await importFolders(client, request, plan, context);
  const call = callOf({ ...request, ifRevision: plan.revision }, context.signal);
  const approve = (id: string): Promise<null> => approved(client, { request: id, value: null }, context);
  const deployment = await client.call('services.deploy', ...call);
  const waiting = await followDeployment(client, deployment, context, { approve, isDetached });
  return waiting ?? viewOf(client, request.name, context);
}

export async function confirmPlan(plan: DeploymentPlan, invocation: Invocation, context: VerbContext): Promise<void> {
  const questions = textsOf(plan, 'confirm');
  for (const text of textsOf(plan, 'notice')) context.output.note(text);
  for (const text of questions) context.output.complain(text);
  if (questions.length > 0 && !invocation.flag('yes')) await confirm(context.signal);
}

/**
 * Asks for confirmation if the plan needs it, applies the plan, and reports the result. The command must have the
 * options `--yes` and `--detach`.
 */
export async function confirmAndApply(
  client: AgentClient,
  request: CommandRequest,
  plan: DeploymentPlan,
  invocation: Invocation,
  context: VerbContext,
): Promise<{ readonly view: ServiceView; readonly exit: number }> {
  const { confirmed } = request;
  const effects = plan.effects.filter(({ text }) => confirmed?.has(text) !== true);
  await confirmPlan({ ...plan, effects }, invocation, context);
  for (const { kind, text } of effects) if (kind === 'grant') confirmed?.add(text);
  const isDetached = invocation.flag('detach');
  const awaitsStop = request.target.kind === 'stop' && !isDetached;
  const before = awaitsStop ? await viewOf(client, request.name, context) : undefined;
  const view = await applyPlan(client, request, plan, context, isDetached);
  if (before !== undefined && !(await hasStopped(client, before, context))) return { view, exit: EXIT.tryAgain };
  if (view.spec.volumes !== undefined && view.spec.replicas > 0) await reportVolumes(client, view.name, context);
  return { view, exit: reportRollout(view, view.version, context, isDetached && plan.lines.length > 0) };
}

/**
 * Waits until the replicas have stopped, and returns whether all nodes confirmed that. A deployment is done as soon as
 * its replicas are unassigned, when their containers may still write.
 */
async function hasStopped(
  client: AgentClient,
  { name, replicas }: ServiceView,
  { output, signal }: VerbContext,
): Promise<boolean> {
  const nodes = replicas.map(({ aid }) => aid);
  const { unconfirmed } = await client.call('services.await-stop', { name, nodes }, { signal, timeoutMs: 0 });
  if (unconfirmed.length > 0) output.complain(unconfirmedStopText(name, unconfirmed));
  return unconfirmed.length === 0;
}

/**
 * Runs a command that changes an app, and returns its exit code. The command must also have the options `--dry-run` and
 * `--reason`.
 */
export function runDeployment(
  client: AgentClient,
  given: CommandRequest,
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const plan = (): Promise<LocalPlan> => previewDeployment(client, given, invocation, context);
  const run = (): Promise<number> => deployAndReport(client, given, invocation, context);
  return runLocalChange({ plan, run }, invocation, context);
}

/** Gets the agent's plan, and prints the difference. */
async function showDifference(
  client: AgentClient,
  given: CommandRequest,
  invocation: Invocation,
  context: VerbContext,
): Promise<{ request: CommandRequest; plan: DeploymentPlan }> {
  const { output } = context;
  let request = { reason: invocation.text('reason'), canary: invocation.text('canary'), ...given };
  let plan = await planDeployment(client, request, context);
  const canAsk = invocation.flag('yes') || process.stdin.isTTY;
  if (canAsk && given.target.kind === 'compose' && plan.effects.some(({ kind }) => kind === 'private-port')) {
    request = { ...request, target: { ...given.target, namesLoopback: true } };
    plan = await planDeployment(client, request, context);
  }
  output.line(...plan.lines.map(printable));
  if (plan.change === 'created' && given.target.kind === 'compose') output.note(DIFFERENCES_FROM_DOCKER);
  return { request, plan };
}

/** The dry run of `runDeployment`. */
export async function previewDeployment(
  client: AgentClient,
  given: CommandRequest,
  invocation: Invocation,
  context: VerbContext,
): Promise<LocalPlan> {
  const { plan } = await showDifference(client, given, invocation, context);
  const { name, needsApproval, spec } = plan;
  const lines = plan.lines.map(printable);
  const condition = needsApproval ? ` after approval of ${describePrivileges(spec, name)}` : '';
  const verb = ['stop', 'start'].includes(given.target.kind) ? given.target.kind : 'deploy';
  const what = lines.length === 0 && !needsApproval ? `leave ${name} unchanged` : `${verb} ${name}${condition}`;
  context.output.line(...remarksOf(plan));
  return { steps: [what], details: lines.length === 0 ? [] : [...lines, ...remarksOf(plan)] };
}

/** The real run of `runDeployment`. Returns the exit code. */
export async function deployAndReport(
  client: AgentClient,
  given: CommandRequest,
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const { output } = context;
  const { request, plan } = await showDifference(client, given, invocation, context);
  const { name, lines } = plan;
  const mayDiffer = plan.effects.some(({ kind }) => kind === 'file-kept' || kind === 'file-conflict');
  if (lines.length === 0) output.line(`${name} is up to date${mayDiffer ? ', apart from the files below' : ''}.`);
  const { view, exit } = await confirmAndApply(client, request, plan, invocation, context);
  output.document('app-status', view);
  const hasSentFiles = plan.effects.some(({ kind }) => kind === 'file-sent') && !invocation.flag('detach');
  return exit === EXIT.ok && hasSentFiles ? checkDelivery(client, request, context) : exit;
}

/** Plans again to find edits that the node did not apply, and reports them. Returns the exit code. */
async function checkDelivery(client: AgentClient, request: CommandRequest, context: VerbContext): Promise<number> {
  const problems = await planDeployment(client, request, context).then(
    ({ effects }) => effects.filter(({ kind }) => kind === 'file-conflict').map(({ text }) => text),
    (error: unknown) => [`Cannot check that your edits arrived: ${messageOf(error)}. Run \`robonet app up\` again.`],
  );
  for (const text of problems) context.output.complain(printable(text));
  return problems.length === 0 ? EXIT.ok : EXIT.partlyFailed;
}
