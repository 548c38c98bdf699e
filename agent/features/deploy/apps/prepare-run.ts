/** What `robonet app run` does before its command: it adds a service of an inactive profile, and starts dependencies. */
import { isMap, parseDocument } from 'yaml';
import type { AgentClient } from '#agent/api/client.ts';
import { composeRequest, readApp } from '#agent/features/deploy/services/public/compose/load.ts';
import { bytesOf } from '#agent/features/deploy/services/public/compose/source-tree.ts';
import { type CommandRequest, runDeployment } from '#agent/features/deploy/services/public/deploy.ts';
import { viewOf } from '#agent/features/deploy/services/public/follow-deployment.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import type { AppSource } from '#agent/features/deploy/services/public/source.ts';
import {
  permanentContainers,
  stoppedContainers,
  withNeeded,
} from '#agent/features/deploy/services/public/stopped-containers.ts';
import type { ProjectOptions } from '#agent/lib/compose/project.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { appNameOf } from './find-app.ts';

/** The services that an app's Compose files declare, and that `app up` has not started. */
export interface Inactive {
  readonly names: readonly string[];
  readonly deployed: AppSource;
  /** How to read the files, if the current folder has them. Otherwise the mesh's copy is used. */
  readonly local: ProjectOptions | undefined;
}

/** Returns undefined if `word` is absent or names a deployed container, or if the mesh has no files of the app. */
export async function inactiveServices(
  client: AgentClient,
  { name, spec }: ServiceView,
  word: string | undefined,
  context: VerbContext,
): Promise<Inactive | undefined> {
  const permanent = permanentContainers(spec);
  if (word === undefined || permanent.includes(word)) return undefined;
  const deployed = (await client.call('services.source', { name }, { signal: context.signal }))?.source;
  if (deployed === undefined) return undefined;
  const { composeFiles: files = [], envFiles = [], profiles = [], services = [] } = deployed;
  const options = { workingDirectory: process.cwd(), environment: context.env, files, envFiles, profiles, services };
  const local = appNameOf(undefined, context) === name ? options : undefined;
  const declared = local ? readApp(local).project?.declaredServices : declaredIn(deployed);
  return { names: (declared ?? []).filter((each) => !permanent.includes(each)), deployed, local };
}

/** Reads only the names, because the values that the files need may be private. */
function declaredIn({ files }: AppSource): readonly string[] {
  return Object.entries(files).flatMap(([path, file]) => {
    const document = /\.(?:ya?ml|json)$/.test(path) ? parseDocument(bytesOf(file)?.toString() ?? '') : undefined;
    const services = document?.get('services');
    return isMap(services) ? services.items.map(({ key }) => String(key)) : [];
  });
}

/** Runs `command` once the container can run, and returns its exit code. A stopped app starts only what it needs. */
export async function whenRunnable(
  client: AgentClient,
  { app, container, inactive }: { app: ServiceView; container: string; inactive: Inactive | undefined },
  invocation: Invocation,
  outer: VerbContext,
  command: () => Promise<number>,
): Promise<number> {
  const { name } = app;
  const context = { ...outer, output: outer.output.onStderr() };
  const deploy = (request: CommandRequest): Promise<number> => runDeployment(request, invocation, context);
  let { spec } = app;
  if (inactive?.names.includes(container) === true) {
    const exit = await deploy(await additionOf(client, app, container, inactive, context));
    if (exit !== EXIT.ok) return exit;
    ({ spec } = await viewOf(client, name, context));
  }
  const needed = invocation.flag('deps') ? withNeeded(spec, [container]).filter((each) => each !== container) : [];
  const containers = stoppedContainers(spec).filter((each) => needed.includes(each));
  if (containers.length === 0 && spec.replicas > 0) return command();
  const exit = await deploy({ name, target: { kind: 'start', containers } });
  if (exit !== EXIT.ok) return exit;
  try {
    return await command();
  } finally {
    // The app was started only for its network and volumes, unless somebody has started a container meanwhile.
    const now = containers.length > 0 || context.signal.aborted ? undefined : await viewOf(client, name, context);
    if (now?.spec.stopped?.length === permanentContainers(spec).length)
      await deploy({ name, target: { kind: 'stop' } });
  }
}

async function additionOf(
  client: AgentClient,
  { name, spec }: ServiceView,
  container: string,
  { deployed, local }: Inactive,
  context: VerbContext,
): Promise<CommandRequest> {
  const onDemand = [...new Set([...(deployed.onDemand ?? []), container])].sort();
  if (local === undefined) return { name, target: { kind: 'edit', onDemand } };
  const built = Object.keys(spec.containers ?? {}).filter((each) => each !== container);
  return composeRequest(client, { ...local, onDemand }, context, { build: true, built, on: deployed.on ?? [] });
}
