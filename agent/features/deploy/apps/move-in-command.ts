/**
 * `robonet app up --from-docker`. It never changes Docker's data. It first stores the app stopped, with every approval,
 * and only then stops Docker's containers (docs/internals/deployments.md#moving-in).
 */
import { existsSync, mkdtempDisposableSync } from 'node:fs';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor, selectClient, socketPath } from '#agent/cli/connection.ts';
import { applyChange } from '#agent/features/cluster/changes/public/apply.ts';
import { runLocalChange, runnerOf } from '#agent/features/cluster/changes/public/terminal.ts';
import { collectSource, optionsOf, readApp, readForMesh } from '#agent/features/deploy/services/public/compose/load.ts';
import type { App } from '#agent/features/deploy/services/public/compose/translation/app.ts';
import { usesWebPortOfNode } from '#agent/features/deploy/services/public/addresses.ts';
import {
  type CommandRequest,
  confirmEffects,
  importFolders,
  printDifference,
  requestOf,
  runDeployment,
} from '#agent/features/deploy/services/public/deploy.ts';
import { deployService, planDeployment } from '#agent/features/deploy/services/public/deploy-change.ts';
import type { DeploymentPlan, DeployRequest } from '#agent/features/deploy/services/public/deployment.ts';
import { claimFolders, reportFolders } from '#agent/features/deploy/services/public/live-folders.ts';
import { planOf } from '#agent/features/deploy/services/public/plan-texts.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import type { AppSource } from '#agent/features/deploy/services/public/source.ts';
import { allowDockerNetworks } from '#agent/platform/workloads/docker-neighbours.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { includeFilesBeside, moveJournalsOut } from './docker-files-beside.ts';
import { copyImages } from './docker-images.ts';
import { requireKnownInternal, sharedWithDocker } from './docker-networks.ts';
import {
  docker,
  dockerContainers,
  matchContainers,
  type Matched,
  ON_ANOTHER_NODE,
  refused,
  volumesToCopy,
} from './docker-project.ts';
import { lockMove, watchCaller } from './move-in-lifetime.ts';
import { printReport, wantsReports } from './move-in-reports.ts';

export async function moveIn(invocation: Invocation, given: VerbContext): Promise<number | undefined> {
  using caller = watchCaller(given, wantsReports(given));
  const context = { ...given, signal: caller.lostOrInterrupted };
  const { output, signal } = context;
  const client = clientFor(invocation);
  const reading = await readForMesh(
    client,
    readApp(optionsOf(invocation, context)),
    { on: invocation.texts('on'), mayClaim: true, isNew: true },
    context,
  );
  const { name, source } = collectSource(reading, context);
  const app = reading.app as App;
  if (process.getuid?.() !== 0)
    throw refused("only root can read Docker's data", `Run the command with \`sudo -E\`. ${ON_ANOTHER_NODE}`);
  if (app.spec.mode === 'global')
    throw refused(`${name} has separate volumes on each node`, 'Use `robonet volume import`.');
  using _lock = await lockMove(name, context);
  await requireUnused(client, name);
  const inDocker = await dockerContainers();
  const containers = matchContainers(app, source.project ?? name, inDocker);
  await requireKnownInternal(client, app, containers);
  // /tmp may be in memory, and too small for a database.
  using scratch = mkdtempDisposableSync('/var/tmp/robonet-move-');
  const imported = [...app.files.values()];
  await includeFilesBeside(
    containers.filter(({ State }) => !State.Running),
    imported,
    scratch.path,
  );
  const shared = sharedWithDocker(name, containers, inDocker);
  const images = [...new Set(containers.map(({ image }) => image))];
  const fromDocker = await volumesToCopy(app, containers);
  const node = await ownNodeOf(client, invocation);
  const live = reading.folders?.live;
  let copies: Record<string, string> | undefined;

  const requestFor = (files: AppSource, isPreparation: boolean, unbuilt?: string[]): DeployRequest => ({
    name,
    reason: invocation.text('reason'),
    canary: invocation.text('canary'),
    target: {
      kind: 'compose',
      source: { ...files, on: invocation.texts('on') },
      fromDocker,
      moveIn: { node, images: copies, isPreparation },
      unbuilt,
    },
  });
  const preview = await planDeployment(client, requestFor(source, true, images), signal);
  const remarks = preview.effects.filter(({ level }) => level !== 'change').map(({ text }) => text);
  const confirmed = new Set(remarks);
  const steps = [
    ...images.map((image) => `copy and load the image ${image}, while Docker still runs it`),
    ...(preview.needsApproval ? [`get the approval for ${name}, while Docker still runs it`] : []),
    `stop ${name} in Docker`,
    ...fromDocker.map(({ container, target }) => `copy the volume at ${target} of ${container}`),
    ...app.seeds.values().map(({ path }) => `copy ${path}`),
    ...app.files.values().map((path) => `copy ${path}`),
    `deploy ${name}`,
  ];
  const run = async (): Promise<number> => {
    allowDockerNetworks(name, shared.networks);
    copies = await copyImages(client, app, containers, scratch.path, context);
    let stopped: readonly Matched[] = [];
    let mayHaveStarted = false;
    let exit: number;
    try {
      const prepared = await prepare(client, requestFor(source, true), confirmed, invocation, context);
      for (const { text } of prepared.effects) confirmed.add(text);
      signal.throwIfAborted();
      output.note(`Stopping ${name} in Docker.`);
      stopped = containers;
      const substitutes = await stopForCopy(containers, imported, scratch.path);
      // A program may write its files as it stops.
      const { source: files } = collectSource(readApp(reading.options, [], reading.folders));
      await copyData(client, { ...requestFor(files, true), folder: files.directory, substitutes, live }, app, context);
      signal.throwIfAborted();
      mayHaveStarted = true;
      // The mesh has all the data now, so the move finishes also without its caller.
      const finishing = { ...context, signal: caller.interrupted };
      exit = await runDeployment(requestFor(files, false), invocation, finishing, { confirmed });
    } finally {
      output.note(await conclude(client, name, { containers, stopped, mayHaveStarted }).catch(messageOf));
    }
    if (exit !== EXIT.ok) return exit;
    printReport({ moved: name }, context);
    const hasFolderFailed = live !== undefined && (await reportFolders(name, live, true, context));
    return hasFolderFailed ? EXIT.partlyFailed : exit;
  };
  return await runLocalChange(
    { plan: { steps, warnings: [...remarks, ...shared.warnings] }, asks: 'always', run },
    invocation,
    context,
  );
}

/** Returns the identity of this machine, if it is a node of the client's mesh. The client may talk to another node. */
async function ownNodeOf(client: AgentClient, invocation: Invocation): Promise<string | undefined> {
  const local = selectClient(socketPath(invocation), undefined, invocation.env);
  const own = await local.call('status', {}).catch(ignoreFault);
  const { nodes } = await client.call('status', {});
  return nodes.find(({ aid }) => aid === own?.self.aid)?.aid;
}

/** Stores the app without starting it, and waits for its approval. */
async function prepare(
  client: AgentClient,
  request: DeployRequest,
  confirmed: ReadonlySet<string>,
  invocation: Invocation,
  context: VerbContext,
): Promise<DeploymentPlan> {
  const plan = await planDeployment(client, request, context.signal);
  printDifference(plan, request, context);
  const effects = plan.effects.filter(({ text }) => !confirmed.has(text));
  await confirmEffects({ ...plan, effects }, invocation, context);
  await applyChange(deployService, request, planOf(request, plan), (ended) => {
    const work = { ...context, signal: AbortSignal.any([context.signal, ended]) };
    // The admin's own command then shows what the request waits for.
    const approver = runnerOf(client, wantsReports(context) ? { ...work, output: work.output.muted() } : work);
    return {
      ...runnerOf(client, work),
      approved: (id, origin, patienceMs) => {
        printReport({ request: id }, context);
        return approver.approved(id, origin, patienceMs);
      },
    };
  });
  return plan;
}

/**
 * Fills all volumes, also those that an interrupted move has filled, because Docker may have run since. It then claims
 * the live folders, which the mover may do only until the app has moved in. They change only after that.
 */
async function copyData(client: AgentClient, request: CommandRequest, app: App, context: VerbContext): Promise<void> {
  const { name, live } = request;
  const { imports: planned } = await planDeployment(client, requestOf(request), context.signal);
  const existing = await volumesOf(client, name);
  const shown = live?.folders.map(({ volume }) => volume) ?? [];
  // The plan leaves out an empty folder. Its volume needs the folder's owner, or may have older files.
  const emptyFolders = [...app.folders].filter(([volume, path]) => {
    const isPlanned = planned.some((each) => each.volume === volume);
    const isFilled = existing.includes(volume) && app.mountedFolders.get(path)?.startsEmpty !== true;
    return !isPlanned && existsSync(path) && (isFilled || shown.includes(volume));
  });
  const on = existing.length > 0 ? undefined : (planned[0]?.on ?? live?.node);
  const imports = [...planned, ...emptyFolders.map(([volume, path]) => ({ volume, path }))].map((each) => ({
    ...each,
    on,
  }));
  const since = systemClock.wall();
  await importFolders(client, request, { imports }, context);
  if (live === undefined || (shown.length === 0 && !live.hasOthers)) return;
  await claimFolders(name, { ...live, folders: live.folders.map((each) => ({ ...each, since })) }, true, context);
}

async function volumesOf(client: AgentClient, name: string): Promise<string[]> {
  const { volumes } = await client.call('volumes.inventory', {});
  return volumes.filter(({ service }) => service === name).map((volume) => volume.name);
}

/** The request has no abort signal, so that it also works after Ctrl-C. */
const serviceNamed = async (client: AgentClient, name: string): Promise<ServiceView | undefined> =>
  (await client.call('services.list', {})).find((each) => each.name === name);

/**
 * Throws if the mesh already has this app or volumes of it, because Docker's data may be older than the mesh's. An app
 * that has not finished moving in has never run, so its volumes hold only copies.
 */
export async function requireUnused(client: AgentClient, name: string): Promise<void> {
  const service = await serviceNamed(client, name);
  if (service !== undefined && service.isMovingIn !== true)
    throw refused(`${name} is in the mesh already`, 'To update it, leave out --from-docker.');
  if (service === undefined && (await volumesOf(client, name)).length > 0)
    throw refused(
      `the mesh has volumes of ${name}`,
      `If Docker has the data that you want, run \`robonet volume remove ${name}\` first.`,
    );
}

/** Stops the containers. Returns or throws what `includeFilesBeside` then does. */
export async function stopForCopy(
  containers: readonly Matched[],
  imported: readonly string[],
  scratch: string,
): Promise<ReadonlyMap<string, string>> {
  for (const { Id, HostConfig } of containers.toReversed()) {
    // Docker would otherwise start the container again at the next boot.
    if (HostConfig.RestartPolicy.Name === 'always') await docker('update', '--restart=unless-stopped', Id);
    await docker('stop', Id);
  }
  return includeFilesBeside(containers, imported, scratch);
}

interface Progress {
  /** Docker's containers as they were before the move. */
  readonly containers: readonly Matched[];
  readonly stopped: readonly Matched[];
  /** True once the mesh may have been asked to start the app. */
  readonly mayHaveStarted: boolean;
}

/**
 * Restarts Docker's containers if the app was not started, and returns a message for the user. They stay stopped if the
 * mesh may have started it and does not respond, because the app must never run in both places at once.
 */
export async function conclude(
  client: AgentClient,
  name: string,
  { containers, stopped, mayHaveStarted }: Progress,
): Promise<string> {
  const service = await serviceNamed(client, name).catch(() => null);
  const isRunning = containers.some(({ State }) => State.Running);
  const state = isRunning ? 'as before' : 'but stopped; `docker compose start` starts it';
  const notMoved = `${name} was not moved, and is in Docker ${state}.`;
  if (stopped.length === 0 && service?.isMovingIn !== true) return notMoved;
  const mayRunInMesh = service === null ? mayHaveStarted : service !== undefined && service.isMovingIn !== true;
  if (mayRunInMesh) {
    if (service !== null) await moveJournalsOut(stopped);
    const freesPorts = service != null && usesWebPortOfNode(service.spec);
    const proxy = freesPorts ? ', `robonet config set ingress.proxy false --node NODE`' : '';
    return `Docker keeps its stopped containers and their data. To go back to them, run \`robonet app down ${name}\`${proxy} and \`docker compose start\`.`;
  }
  for (const { Id, State, HostConfig } of stopped) {
    if (HostConfig.RestartPolicy.Name === 'always') await docker('update', '--restart=always', Id);
    // `restart` instead of `start`, because after Ctrl-C the container may still be stopping.
    if (State.Running) await docker('restart', Id);
  }
  // Without the stored app, the next attempt could not tell these volumes from those of an app that has run here.
  if (service === null || (await volumesOf(client, name)).length > 0)
    return `${notMoved} Run the command again, or remove the partial copy with \`robonet app down ${name}\` and \`robonet volume remove ${name}\`.`;
  // Until now, the stopped app has kept the mesh's proxy from taking Docker's ports.
  if (service !== undefined) await client.call('services.stop', { name });
  return notMoved;
}
