/** Checks the whole file and shows the difference, then has an operation apply the settings, packages, files, services, apps, workflows and removals, in this order. */
import { basename, dirname, resolve } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { confirm } from '#agent/features/cluster/approvals/public/prompt.ts';
import { type LocalPlan, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { invalid, loadCatalog } from '#agent/features/cluster/config/public/catalog.ts';
import { errors } from '#agent/features/cluster/config/public/errors.ts';
import { changeRequestOf, previewChange } from '#agent/features/cluster/config/public/submit-change.ts';
import { operate } from '#agent/features/cluster/operations/public/command.ts';
import { composeRequest } from '#agent/features/deploy/services/public/compose/load.ts';
import {
  type CommandRequest,
  importFolders,
  reportRollout,
  requestOf,
} from '#agent/features/deploy/services/public/deploy.ts';
import type { DeploymentPlan } from '#agent/features/deploy/services/public/deployment.ts';
import { readEnvFiles } from '#agent/features/deploy/services/public/env-file.ts';
import { viewOf } from '#agent/features/deploy/services/public/follow-deployment.ts';
import { appChangeOf } from '#agent/features/deploy/services/public/operations.ts';
import { remarksOf } from '#agent/features/deploy/services/public/plan-texts.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { batchesOf, forEachLimited } from '#agent/platform/control/concurrency.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { digestOf, salted } from '#agent/platform/operations/signature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { formatProblems } from '#core/node/user-files/problem.ts';
import { printable } from '#core/terminal/table.ts';
import { concurrentApps } from './independence.ts';
import { type Application, application, TASKS_LABEL } from './kind.ts';
import { APPLY_LIMITS as LIMITS } from './limits.ts';
import { type MachinePlans, newReplacements, planMachines, upload, uploadManifests } from './machines.ts';
import { checkServiceCount } from './mesh-limits.ts';
import { type MeshFile, readMeshFile } from './mesh-file.ts';
import { linesOf } from './plan-lines.ts';
import type { Task } from './tasks.ts';
import { planWorkflows, readWorkflows, type WorkflowChange } from './workflows.ts';
import { planDeployment } from '#agent/features/deploy/services/public/deploy-change.ts';

const WORKFLOW_VERBS = { created: 'save', updated: 'save a new version', removed: 'remove' };

interface ServiceDeployment {
  readonly request: Extract<Task, { kind: 'deploy' }>['request'];
  readonly plan: DeploymentPlan;
  /** The names of the services that `--prune` removes and that use this service's port. */
  readonly displaced: readonly string[];
}

/** How the mesh differs from the file. */
interface Difference {
  readonly file: MeshFile;
  /** One line of text for each change that applying the file would make. */
  readonly lines: readonly string[];
  readonly settings: Awaited<ReturnType<typeof previewChange>>;
  readonly machines: MachinePlans;
  readonly installs: boolean;
  readonly running: readonly { readonly name: string }[];
  readonly deployments: readonly ServiceDeployment[];
  readonly unchangedServices: readonly string[];
  readonly apps: readonly CommandRequest[];
  /** The deployment plan of each app, by name. Undefined for an app that no node can run before the other changes. */
  readonly appPlans: ReadonlyMap<string, DeploymentPlan | undefined>;
  readonly workflows: readonly WorkflowChange[];
  readonly removals: readonly string[];
}

export function apply(invocation: Invocation, context: VerbContext, features: readonly Feature[]): Promise<number> {
  const plan = async (): Promise<LocalPlan> => {
    const { lines } = await compare(invocation, context, features, 'dry-run');
    return { steps: lines.map((line) => `change ${line}`) };
  };
  const run = async (): Promise<number> =>
    applyDifference(await compare(invocation, context, features, true), invocation, context);
  return runLocalChange({ plan, run }, invocation, context);
}

/** Returns how the mesh differs from the apply file. `build` selects whether app images are built, or only checked. */
async function compare(
  invocation: Invocation,
  context: VerbContext,
  features: readonly Feature[],
  build: true | 'dry-run',
): Promise<Difference> {
  const { output, signal } = context;
  const path = invocation.argument(0) ?? '';
  const file = await load(path, features);
  const folder = resolve(dirname(path));
  const reason = invocation.text('reason');
  const client = clientFor(invocation);
  await checkServiceCount(client, file, signal);
  const apps: CommandRequest[] = [];
  for (const [name, { file: files, profiles, env_file: envFiles }] of file.apps) {
    const options = { workingDirectory: folder, files, environment: context.env, name, profiles, envFiles };
    apps.push({ ...(await composeRequest(client, options, context, { build })), reason });
  }
  const workflowFiles = readWorkflows(file.workflows?.map((each) => resolve(folder, each)) ?? [], context);
  const prune = invocation.flag('prune');
  // Plan the nodes first, because an offline node may also fail the later checks.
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
  const deployments: ServiceDeployment[] = [];
  const unchangedServices: string[] = [];
  for (const [name, { spec, envFiles }] of file.services) {
    const env = { ...readEnvFiles(envFiles.map((each) => resolve(folder, each))), ...spec.env };
    const current = running.find((service) => service.name === name)?.spec;
    const mustRestart = current?.on.some((node) => replacements.includes(node)) === true;
    const generation = mustRestart ? (current.generation ?? 0) + 1 : current?.generation;
    const target = { kind: 'spec', spec: { ...spec, env, generation }, isFromFile: true } as const;
    const request = { name, target, reason };
    // Removing another service may free this service's port.
    const displaced = removed
      .filter((other) => spec.port !== undefined && other.spec.port === spec.port)
      .map((other) => other.name);
    const skipPlacement = changesNodes || displaced.length > 0;
    const plan = await planDeployment(client, { ...request, skipPlacement }, signal);
    if (plan.change === 'unchanged') unchangedServices.push(name);
    else deployments.push({ request, plan, displaced });
  }
  const appPlans = new Map<string, DeploymentPlan | undefined>(apps.map(({ name }) => [name, undefined]));
  // Most of a new app's plan is the wait for other devices to claim its name.
  await forEachLimited(apps, LIMITS.concurrentAppsMax, async (app) => {
    const plan = await planDeployment(client, requestOf(app), signal).catch((error: unknown) => {
      if (!changesNodes || !isFault(error, ERROR_CODE.noNodeMeetsRequirements)) throw error;
      return undefined;
    });
    appPlans.set(app.name, plan);
  });
  const workflows =
    file.workflows === undefined
      ? []
      : await planWorkflows(client, workflowFiles, { prune, checksLater: changesNodes }, context);
  const lines = [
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
  return {
    file,
    lines,
    settings,
    machines,
    installs,
    running,
    deployments,
    unchangedServices,
    apps,
    appPlans,
    workflows,
    removals,
  };
}

async function applyDifference(difference: Difference, invocation: Invocation, context: VerbContext): Promise<number> {
  const { file, settings, machines, installs, running, deployments, apps, appPlans, workflows, removals } = difference;
  const { output, signal } = context;
  const client = clientFor(invocation);
  const reason = invocation.text('reason');
  const prune = invocation.flag('prune');
  const changes = [...difference.lines];
  const unchanged = [...difference.unchangedServices];
  output.line(
    ...(changes.length === 0
      ? [machines.unchecked.length === 0 ? 'The mesh matches the file.' : 'The rest of the mesh matches the file.']
      : changes),
  );
  if (changes.length > 0 && !invocation.flag('yes')) await confirm(signal);

  const uploaded = await uploadManifests(client, machines.plans, context);
  const tasks: Task[] = [];
  if (settings.version !== undefined) {
    const request = await changeRequestOf(invocation, context, { edits: file.edits, prune });
    tasks.push({ kind: 'settings', request: { ...request, ifVersion: settings.version } });
  }
  tasks.push(...uploaded.map((machine): Task => ({ kind: 'machine', machine, reason })));
  if (uploaded.some(({ skills }) => skills.length > 0)) tasks.push({ kind: 'skills' });
  const early = new Set<string>();
  for (const { request, displaced } of deployments) {
    for (const name of displaced.filter((each) => !early.has(each))) {
      early.add(name);
      tasks.push({ kind: 'remove', name });
    }
    tasks.push({ kind: 'deploy', what: `service ${request.name}`, request, confirmed: null, isUnchanged: false });
  }
  const deployedApps: string[] = [];
  const concurrent = concurrentApps(apps.map((request) => ({ request, plan: appPlans.get(request.name) })));
  for (const app of apps) {
    const request = requestOf(app);
    const plan = appPlans.get(app.name);
    if (plan !== undefined) await importFolders(client, app, plan, context);
    const isUnchanged = plan !== undefined && linesOf(plan).length === 0 && !installs;
    (isUnchanged ? unchanged : deployedApps).push(app.name);
    const confirmed = invocation.flag('yes') ? null : plan === undefined ? [] : linesOf(plan);
    const isConcurrent = concurrent.has(app.name);
    tasks.push({ kind: 'deploy', what: `app ${app.name}`, request, confirmed, isUnchanged, isConcurrent });
  }
  tasks.push(...workflows.map(({ name, definition }): Task => ({ kind: 'workflow', name, definition })));
  tasks.push(...removals.filter((name) => !early.has(name)).map((name): Task => ({ kind: 'remove', name })));
  const plans = [...deployments.map(({ plan }) => plan), ...appPlans.values()].filter((plan) => plan !== undefined);
  const onData = (lines: unknown): void => {
    changes.push(...(lines as string[]));
    output.line(...(lines as string[]));
  };
  // The signed input names each service, and has a limited size.
  const parts = [...batchesOf(tasks, LIMITS.operationTasksMax)];
  if (parts.length > 1)
    output.note(`This takes ${parts.length} operations. If this command ends early, run it again for the rest.`);
  for (const part of parts) {
    const names = part.flatMap(serviceOf);
    const signed = {
      file: basename(invocation.argument(0) ?? ''),
      settings: settings.digest ?? null,
      machines: uploaded,
      names,
      changes: plans.filter(({ name }) => names.includes(name)).map(appChangeOf),
    };
    const input = { ...signed, ...(await uploadTasks(client, part, context)) };
    await operate(client, application, input, context, { onData });
  }

  let exit: number = machines.unchecked.length === 0 ? EXIT.ok : EXIT.partlyFailed;
  const views = await client.call('services.list', {}, { signal });
  for (const name of [...deployments.map(({ request }) => request.name), ...deployedApps, ...unchanged]) {
    const view = views.find((each) => each.name === name) ?? (await viewOf(client, name, context));
    if (!unchanged.includes(name) || view.state === 'degraded') exit = Math.max(exit, reportRollout(view, context));
  }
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

function serviceOf(task: Task): readonly string[] {
  if (task.kind === 'deploy') return [task.request.name];
  return task.kind === 'remove' ? [task.name] : [];
}

async function uploadTasks(
  client: AgentClient,
  tasks: readonly Task[],
  { signal }: VerbContext,
): Promise<Pick<Application, 'node' | 'tasks' | 'privateDigest'>> {
  const node = (await client.call('status', {}, { signal })).self.aid;
  const readers = await client.call('secrets.readers', { name: TASKS_LABEL, nodes: [node] }, { signal });
  const privateData = salted(tasks);
  const sealed = seal(TASKS_LABEL, JSON.stringify(privateData), readers);
  return { node, tasks: await upload(client, node, sealed, signal), privateDigest: digestOf(privateData) };
}

async function load(path: string, features: readonly Feature[]): Promise<MeshFile> {
  const source = readTextFile(path, LIMITS.fileBytesMax);
  if (source.kind === 'problem') throw invalid(`cannot read ${path}: ${source.why}`, 'Check the path.');
  const file = readMeshFile(source.text, await loadCatalog(features));
  if ('problems' in file)
    throw new Fault(errors.invalidSetting, formatProblems(path, file.problems), {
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
