/** Checks the whole file and shows the difference, then applies the settings, packages, files, services, apps, workflows and removals, in this order. */
import { dirname, resolve } from 'node:path';
import { clientFor } from '#agent/cli/connection.ts';
import { confirm } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { composeRequest } from '#agent/features/deploy/services/public/compose/load.ts';
import { invalid, loadCatalog } from '#agent/features/cluster/config/public/catalog.ts';
import { previewChange, resultLines, submitChange } from '#agent/features/cluster/config/public/submit-change.ts';
import { describePrivileges } from '#agent/features/deploy/services/public/containers.ts';
import {
  applyPlan,
  type CommandRequest,
  planDeployment,
  remarksOf,
  textsOf,
} from '#agent/features/deploy/services/public/deploy.ts';
import type { DeploymentPlan } from '#agent/features/deploy/services/public/deployment.ts';
import { readEnvFiles } from '#agent/features/deploy/services/public/env-file.ts';
import { reportRollout, viewOf } from '#agent/features/deploy/services/public/rollout-progress.ts';
import { stopAndWait } from '#agent/features/deploy/services/public/stop-service.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { formatProblems } from '#core/node/user-files/problem.ts';
import { printable } from '#core/terminal/table.ts';
import { errors } from '#agent/features/cluster/config/public/errors.ts';
import { APPLY_LIMITS as LIMITS } from './limits.ts';
import { newReplacements, planMachines, provideMachines } from './machines.ts';
import { type MeshFile, readMeshFile } from './mesh-file.ts';
import { planWorkflows, readWorkflows } from './workflows.ts';

const GOSSIP_POLL_MS = 300;
const WORKFLOW_VERBS = { created: 'save', updated: 'save a new version', removed: 'remove' };

export async function apply(
  invocation: Invocation,
  context: VerbContext,
  features: readonly Feature[],
): Promise<number | undefined> {
  const { output, signal } = context;
  const path = invocation.argument(0) ?? '';
  const file = await load(path, features);
  const folder = resolve(dirname(path));
  const reason = invocation.text('reason');
  const client = clientFor(invocation);
  const apps: CommandRequest[] = [];
  for (const [name, { file: files, profiles, env_file: envFiles }] of file.apps) {
    const options = { workingDirectory: folder, files, environment: context.env, name, profiles, envFiles };
    const build = invocation.flag('dryRun') ? 'dry-run' : true;
    apps.push({ ...(await composeRequest(client, options, context, { build })), reason });
  }
  const workflowFiles = readWorkflows(file.workflows?.map((each) => resolve(folder, each)) ?? [], context);
  const prune = invocation.flag('prune');
  // First, because an offline node may also fail the later checks.
  const machines = await planMachines(client, file, folder, context);
  for (const line of machines.unchecked) output.complain(`Packages and files are left as they are on ${line}`);
  const settings = await previewChange(invocation, context, { edits: file.edits, prune });
  const changesSettings = settings.version !== undefined;
  const installs = machines.plans.some(({ packages }) => packages.length > 0);
  /** Labels and packages decide which nodes can run what. */
  const changesNodes = changesSettings || installs;
  const running = await client.call('services.list', {}, { signal });
  const removed = prune ? running.filter(({ name }) => !file.services.has(name) && !file.apps.has(name)) : [];
  const removals = removed.map(({ name }) => name);
  const replacements = await newReplacements(client, machines.plans);
  const deployments = [];
  const unchanged: string[] = [];
  for (const [name, { spec, envFiles }] of file.services) {
    const env = { ...readEnvFiles(envFiles.map((each) => resolve(folder, each))), ...spec.env };
    const current = running.find((service) => service.name === name)?.spec;
    const mustRestart = current?.on.some((node) => replacements.includes(node)) === true;
    const generation = mustRestart ? (current.generation ?? 0) + 1 : current?.generation;
    const request = { name, target: { kind: 'spec', spec: { ...spec, env, generation } }, reason } as const;
    // A removal may free its port.
    const displaced = removed
      .filter((other) => spec.port !== undefined && other.spec.port === spec.port)
      .map((other) => other.name);
    const skipPlacement = changesNodes || displaced.length > 0;
    const plan = await planDeployment(client, { ...request, skipPlacement }, context);
    if (plan.change === 'unchanged') unchanged.push(name);
    else deployments.push({ request, plan, displaced });
  }
  const appPlans = new Map<string, DeploymentPlan | undefined>();
  for (const app of apps) {
    const plan = await planDeployment(client, app, context).catch((error: unknown) => {
      if (!changesNodes || !isFault(error, 'RN-TASK-001')) throw error;
      return undefined;
    });
    appPlans.set(app.name, plan);
  }
  const workflows =
    file.workflows === undefined
      ? []
      : await planWorkflows(client, workflowFiles, { prune, checksLater: changesNodes }, context);
  const changes = [
    ...settings.lines,
    ...machines.plans.flatMap(({ node, lines }) => lines.map((line) => printable(`node ${node.name}: ${line}`))),
    ...deployments.flatMap(({ plan }) =>
      [...plan.lines, ...remarksOf(plan)].map((line) => printable(`service ${plan.name}: ${line}`)),
    ),
    ...[...appPlans].flatMap(([name, plan]) =>
      plan === undefined ? [`app ${name}: deploy if a node can run it after these changes`] : linesOf(plan),
    ),
    ...workflows.map(({ name, change }) => printable(`workflow ${name}: ${WORKFLOW_VERBS[change]}`)),
    ...removals.map((name) => `service ${name}: stop and remove`),
  ];
  if (invocation.flag('dryRun'))
    return sayWould(context, ...(changes.length === 0 ? ['change nothing'] : changes.map((line) => `apply ${line}`)));
  output.line(
    ...(changes.length === 0
      ? [machines.unchecked.length === 0 ? 'The mesh matches the file.' : 'The rest of the mesh matches the file.']
      : changes),
  );
  if (changes.length > 0 && !invocation.flag('yes')) await confirm(signal);

  if (changesSettings)
    output.line(
      ...resultLines(
        await submitChange(invocation, context, { edits: file.edits, prune, ifVersion: settings.version }),
      ),
    );
  await provideMachines(client, machines.plans, reason, context);
  const patiently = <Result>(what: string, work: () => Promise<Result>): Promise<Result> =>
    untilNodesFit(what, work, changesNodes ? LIMITS.gossipMsMax : 0, signal);
  let exit: number = machines.unchecked.length === 0 ? EXIT.ok : EXIT.partlyFailed;
  const pending = new Set(removals);
  const remove = async (name: string): Promise<void> => {
    if (!pending.delete(name)) return;
    const unconfirmed = await stopAndWait(client, name, context);
    output.line(
      printable(
        `Removed ${name}.${unconfirmed.length === 0 ? '' : ` It stops on ${unconfirmed.join(', ')} after a reconnection.`}`,
      ),
    );
  };
  const deploy = async (request: CommandRequest, plan: DeploymentPlan): Promise<void> => {
    const view = await applyPlan(client, request, plan, context);
    exit = Math.max(exit, reportRollout(view, view.version, context));
  };
  for (const { request, plan, displaced } of deployments) {
    for (const name of displaced) await remove(name);
    await patiently(`service ${request.name}`, () => deploy(request, plan));
  }
  const deployedApps: string[] = [];
  for (const app of apps) {
    // A node that got Podman must also get the app's private values.
    const plan =
      (installs ? undefined : appPlans.get(app.name)) ??
      (await patiently(`app ${app.name}`, () => planDeployment(client, app, context)));
    const unseen = linesOf(plan).filter((line) => !changes.includes(line));
    changes.push(...unseen);
    if (unseen.length > 0) output.line(...unseen);
    if (unseen.length > 0 && !invocation.flag('yes')) await confirm(signal);
    (linesOf(plan).length === 0 ? unchanged : deployedApps).push(app.name);
    // An unchanged app may still have a new source to store.
    await (linesOf(plan).length === 0 ? applyPlan(client, app, plan, context, true) : deploy(app, plan));
  }
  for (const { name, submit } of workflows) await patiently(`workflow ${name}`, submit);
  for (const name of unchanged) {
    const view = await viewOf(client, name, context);
    if (view.state === 'degraded') exit = Math.max(exit, reportRollout(view, view.version, context));
  }
  for (const name of removals) await remove(name);
  output.document('apply', {
    changes,
    configVersion: settings.version ?? null,
    services: [
      ...deployments.map(({ plan: { name, change } }) => ({ name, change })),
      ...deployedApps.map((name) => ({
        name,
        change: running.some((each) => each.name === name) ? 'updated' : 'created',
      })),
      ...removals.map((name) => ({ name, change: 'removed' })),
    ],
    workflows: workflows.map(({ name, change }) => ({ name, change })),
    unchecked: machines.unchecked,
  });
  return exit;
}

async function load(path: string, features: readonly Feature[]): Promise<MeshFile> {
  const source = readTextFile(path, LIMITS.fileBytesMax);
  if (source.kind === 'problem') throw invalid(`cannot read ${path}: ${source.why}`, 'Check the path.');
  const file = readMeshFile(source.text, await loadCatalog(features));
  if ('problems' in file)
    throw new Fault(errors['RN-CONFIG-001'], formatProblems(path, file.problems), {
      next: 'Correct the file and apply it again.',
    });
  const twice = [...file.apps.keys()].find((name) => file.services.has(name));
  if (twice !== undefined) throw invalid(`${twice} is both a service and an app in ${path}`, 'Rename one of them.');
  if (
    file.edits.length +
      file.services.size +
      file.apps.size +
      file.packages.length +
      file.files.length +
      (file.workflows?.length ?? 0) ===
    0
  )
    throw invalid(`${path} has no settings or services`, 'See `robonet apply --help` for its sections.');
  return file;
}

function linesOf(plan: DeploymentPlan): readonly string[] {
  const { name, spec, lines, needsApproval } = plan;
  if (lines.length + textsOf(plan, 'confirm').length === 0) return [];
  const approval = needsApproval ? [`approve ${describePrivileges(spec, name)}`] : [];
  return [...lines, ...remarksOf(plan), ...approval].map((line) => printable(`app ${name}: ${line}`));
}

async function untilNodesFit<Result>(
  what: string,
  work: () => Promise<Result>,
  patienceMs: number,
  signal: AbortSignal,
): Promise<Result> {
  for (const deadline = systemClock.mono() + patienceMs; ; await systemClock.sleep(GOSSIP_POLL_MS, { signal })) {
    try {
      return await work();
    } catch (error) {
      if (!isFault(error) || !['RN-TASK-001', 'RN-WORKFLOW-001'].includes(error.code)) throw error;
      if (systemClock.mono() < deadline) continue;
      if (error.code !== 'RN-TASK-001') throw error;
      throw new Fault('RN-TASK-001', error.message, {
        effect: `The changes before ${what} were applied; it and the later ones were not.`,
      });
    }
  }
}
