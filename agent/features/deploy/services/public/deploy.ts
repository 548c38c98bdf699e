/** Runs a deployment from a command: prints the plan as a difference, uploads folders, and reports the rollout. */
import { resolve } from 'node:path/posix';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { confirm } from '#agent/features/cluster/approvals/public/prompt.ts';
import { type LocalPlan, runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { archiveOf, withProgress } from '#agent/features/deploy/volumes/public/archive.ts';
import type { Outcome } from '#agent/platform/changes/change.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { nativePath } from '#core/node/portable-path.ts';
import { printable } from '#core/terminal/table.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import { claimFolders, reportFolders, type WantedFolders } from './live-folders.ts';
import { describePrivileges } from './containers.ts';
import { deployService, type DeployInput } from './deploy-change.ts';
import type { DeploymentPlan, DeployRequest } from './deployment.ts';
import { describeRollout } from './describe-rollout.ts';
import { idleRestartStep, remarksOf, textsOf } from './plan-texts.ts';
import type { ServiceView } from './schemas.ts';
import { reportVolumes } from './volume-options.ts';

/** The differences from Docker that no particular Compose key causes. They are shown once, when an app is created. */
const DIFFERENCES_FROM_DOCKER =
  'Unlike in Docker, addresses are in 10.89.0.0/16, volumes are nosuid and nodev, and a container starts after a reboot unless it has finished. An update of unrelated containers does not run a finished job again.';

export interface CommandRequest extends DeployRequest {
  /** The project's folder in the portable form, if the source was read on this computer. */
  readonly folder?: string | undefined;
  /** Folders that are imported in place of the project's files, by the absolute paths of those. */
  readonly substitutes?: ReadonlyMap<string, string> | undefined;
  readonly live?: WantedFolders | undefined;
}

export const requestOf = ({
  folder: _folder,
  substitutes: _substitutes,
  live: _live,
  ...request
}: CommandRequest): DeployRequest => request;

export interface Layout {
  /** The type of the JSON document with the service's state. */
  readonly document: string;
  /** Prints the plan's changes before a real run. */
  printChanges(plan: DeploymentPlan, request: DeployRequest, context: VerbContext): void;
  /** Prints the details of a dry run, and returns its steps. */
  dryRun(plan: DeploymentPlan, request: DeployRequest, context: VerbContext): LocalPlan;
}

export const APP_LAYOUT: Layout = {
  document: 'app-status',
  printChanges(plan, request, context) {
    printDifference(plan, request, context);
    const mayDiffer = plan.effects.some(({ kind }) => kind === 'file-kept' || kind === 'file-conflict');
    if (plan.lines.length === 0)
      context.output.line(`${plan.name} is up to date${mayDiffer ? ', apart from the files below' : ''}.`);
  },
  dryRun(plan, request, context) {
    const { name, needsApproval, spec } = plan;
    const lines = plan.lines.map(printable);
    const condition = needsApproval ? ` after approval of ${describePrivileges(spec, name)}` : '';
    const verb = ['stop', 'start', 'restart'].includes(request.target.kind) ? request.target.kind : 'deploy';
    const only = 'containers' in request.target ? request.target.containers : undefined;
    const step = idleRestartStep(request, plan) ?? `${verb} ${only ? `${only.join(', ')} of ${name}` : name}`;
    const what = lines.length === 0 && !needsApproval ? `leave ${name} unchanged` : step + condition;
    printDifference(plan, request, context);
    context.output.line(...remarksOf(plan));
    return { steps: [what], details: lines.length === 0 ? [] : [...lines, ...remarksOf(plan)] };
  },
};

export function printDifference(
  { lines, change }: DeploymentPlan,
  { target }: DeployRequest,
  { output }: VerbContext,
): void {
  output.line(...lines.map(printable));
  if (change === 'created' && target.kind === 'compose') output.note(DIFFERENCES_FROM_DOCKER);
}

interface Options {
  readonly layout?: Layout;
  /** The texts of the effects that the user has confirmed already. The grants of this plan are added to the set. */
  readonly confirmed?: Set<string> | undefined;
  /** Ends once the rest of the rollout waits for holds or weekly windows. */
  readonly leavesPostponed?: boolean;
}

/**
 * Runs a command that deploys, and returns its exit code. The command must have the options `--dry-run`, `--yes`,
 * `--detach` and `--reason`.
 */
export async function runDeployment(
  given: CommandRequest | ((isDryRun: boolean) => Promise<CommandRequest>),
  invocation: Invocation,
  context: VerbContext,
  { layout = APP_LAYOUT, confirmed, leavesPostponed = false }: Options = {},
): Promise<ExitCode> {
  const client = clientFor(invocation);
  const isDetached = invocation.flag('detach');
  let request: CommandRequest;
  const inputOf = async (isDryRun: boolean): Promise<DeployInput> => {
    const asked = typeof given === 'function' ? await given(isDryRun) : given;
    request = { reason: invocation.text('reason'), canary: invocation.text('canary'), ...asked };
    return { ...requestOf(request), isDetached, ...(leavesPostponed && { leavesPostponed }) };
  };
  let upload: Upload | undefined;
  const deploying = runChange(deployService, inputOf, invocation, context, {
    connect: () => client,
    upload: async ({ resolved }) => {
      const imports = [...resolved.imports, ...(await ownImportsOf(client, request, resolved))];
      const at = systemClock.wall();
      await importFolders(client, request, { ...resolved, imports }, context);
      upload = { request, at, volumes: imports.map(({ volume }) => volume) };
    },
    document: layout.document,
    exitCode: (outcome) => (outcome !== undefined && mayStillRun(outcome) ? EXIT.tryAgain : undefined),
    layout: {
      outcome: (outcome) => printOutcome(client, request, outcome, context),
      dryRun: ({ resolved }) => layout.dryRun(resolved, request, context),
      async confirm({ resolved: plan }) {
        layout.printChanges(plan, request, context);
        const effects = plan.effects.filter(({ text }) => confirmed?.has(text) !== true);
        const hasWaited = await confirmEffects({ ...plan, effects }, invocation, context);
        for (const { kind, text } of effects) if (kind === 'grant') confirmed?.add(text);
        return hasWaited;
      },
    },
  });
  const [result] = await Promise.allSettled([deploying]);
  if (upload === undefined || context.signal.aborted) return deploying;
  const hasSucceeded = result.status === 'fulfilled' && result.value === EXIT.ok;
  const hasFolderFailed = await showFolders(upload, { hasSucceeded, isDetached }, context);
  return hasFolderFailed ? EXIT.partlyFailed : deploying;
}

/** The volumes that a command has filled from its folders, and when it began to. */
interface Upload {
  readonly request: CommandRequest;
  readonly volumes: readonly string[];
  readonly at: number;
}

/** Makes the project's folders show their volumes after a deployment. Returns whether the node has failed with one. */
async function showFolders(
  { request: { name, live }, volumes, at }: Upload,
  { hasSucceeded, isDetached }: { readonly hasSucceeded: boolean; readonly isDetached: boolean },
  context: VerbContext,
): Promise<boolean> {
  if (live === undefined) return false;
  const folders = live.folders.map((each) => (volumes.includes(each.volume) ? { ...each, since: at } : each));
  if (hasSucceeded) {
    if (live.hasOthers || folders.some(({ isShown }) => !isShown))
      await claimFolders(name, { ...live, folders }, true, context);
    return reportFolders(name, live, !isDetached, context);
  }
  // An app that fails still has its new volumes, and the owner will correct its files in the folders.
  const filled = folders.filter(({ volume, isNewFile }) => volumes.includes(volume) || isNewFile === true);
  if (filled.length > 0) await claimFolders(name, { ...live, folders: filled }, false, context).catch(ignoreFault);
  return false;
}

/** Returns the imports of live folders that the plan lacks. */
async function ownImportsOf(
  client: AgentClient,
  { name, live }: CommandRequest,
  { imports }: DeploymentPlan,
): Promise<DeploymentPlan['imports']> {
  const folders = live?.folders.filter(
    (each) => each.needsImport && !imports.some(({ volume }) => volume === each.volume),
  );
  if (live === undefined || folders === undefined || folders.length === 0) return [];
  const { volumes } = await client.call('volumes.inventory', {});
  const on = volumes.some(({ service }) => service === name) ? undefined : (imports[0]?.on ?? live.node);
  return folders.map(({ volume, path }) => ({ volume, path, on }));
}

/** Whether a node has not confirmed a stop. Only that outcome has no message. */
const mayStillRun = ({ message }: Outcome): boolean => message === '';

/** Prints a deployment's outcome, with the nodes of its replicas and volumes in place of the page's one sentence. */
async function printOutcome(
  client: AgentClient,
  { target }: DeployRequest,
  outcome: Outcome<ServiceView>,
  context: VerbContext,
): Promise<void> {
  const { output } = context;
  const { message, details = [], skipped = [], result: view } = outcome;
  if (view !== undefined && !mayStillRun(outcome)) {
    const isRunning = view.spec.replicas > 0;
    const hasStoppedSome = target.kind === 'stop' && isRunning;
    if (view.spec.volumes !== undefined && isRunning && !hasStoppedSome)
      await reportVolumes(client, view.name, context);
    output.line(...(hasStoppedSome ? [message] : describeRollout(view, false).lines).map(printable));
  }
  output.complain(...[...details, ...skipped].map(printable));
}

/** Prints the result of a rollout, and returns the exit code. */
export function reportRollout(view: ServiceView, { output }: VerbContext): ExitCode {
  const { lines, complaints, exit } = describeRollout(view, false);
  output.line(...lines.map(printable));
  output.complain(...complaints.map(printable));
  return exit;
}

/** Prints the plan's notices and questions. Returns whether it has waited for an answer. */
export async function confirmEffects(
  plan: DeploymentPlan,
  invocation: Invocation,
  context: VerbContext,
): Promise<boolean> {
  const questions = textsOf(plan, 'confirm');
  for (const text of textsOf(plan, 'notice')) context.output.note(text);
  for (const text of questions) context.output.complain(text);
  const asks = questions.length > 0 && !invocation.flag('yes');
  if (asks) await confirm(context.signal);
  return asks;
}

/** Fills the new volumes from this computer's folders. */
export async function importFolders(
  client: AgentClient,
  { name, folder, substitutes }: Pick<CommandRequest, 'name' | 'folder' | 'substitutes'>,
  { imports }: Pick<DeploymentPlan, 'imports'>,
  context: VerbContext,
): Promise<void> {
  const { output, signal } = context;
  if (folder === undefined) return;
  for (const { volume, path, on } of imports) {
    output.note(printable(`Copying ${path} into the volume ${volume}.`));
    const source = resolve(folder, path);
    const body = withProgress(archiveOf(nativePath(substitutes?.get(source) ?? source)), context, { bytes: 0 });
    await client.call('volumes.import', { volume: `${name}/${volume}`, on }, { signal, body });
  }
}
