/** Reads an app from this computer's files, and collects its source. */
import { existsSync, realpathSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path/posix';
import type { AgentClient } from '#agent/api/client.ts';
import { fetchedFiles } from '#agent/features/deploy/volumes/public/fetched-files.ts';
import type { CommandRequest } from '#agent/features/deploy/services/public/deploy.ts';
import type { AppSource } from '#agent/features/deploy/services/public/source.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatProblems } from '#core/node/user-files/problem.ts';
import { printable } from '#core/terminal/table.ts';
import { nativePath, portablePath } from '#core/node/portable-path.ts';
import { APP_LIMITS as LIMITS } from '#agent/lib/compose/limits.ts';
import { buildImages, hasSource } from './build-images.ts';
import { type FolderPlan, type LocalProject, planFolderUses } from './folder-uses.ts';
import { child, textOf } from '#agent/lib/compose/field.ts';
import { FILE_NAMES, TEMPLATE_NAME } from '#agent/lib/compose/file-names.ts';
import type { ProjectOptions } from '#agent/lib/compose/project.ts';
import { isRepeated } from '#agent/lib/compose/warnings.ts';
import { type ProjectReading, readProject } from './read-project.ts';
import { locate, type Reading, refusal, sizeProblems } from './read-source.ts';
import { refuseStaleData } from './renamed-project.ts';
import { syncBuildsOf, type WatchSession } from './synced-files.ts';
import { type App, appOf } from './translation/app.ts';
import { appName } from './translation/app-name.ts';

export interface LocalReading extends Reading, ProjectReading {
  readonly folders?: FolderPlan | undefined;
}

/** Reads and translates a project. `existing` names the volumes that the app has. */
export function readApp(given: ProjectOptions, existing: readonly string[] = [], folders?: FolderPlan): LocalReading {
  const reading = readProject(given);
  const { project, local, findings } = reading;
  local.folderUses = folders?.uses ?? new Map();
  return { ...reading, folders, app: project && appOf(project, local, findings, existing) };
}

/**
 * Whether a command-line argument names a Compose service, as Docker Compose allows, rather than a file or project. A
 * service often has a folder of the same name, for its source code.
 */
function isServiceName(argument: string, { env }: VerbContext): boolean {
  if (!/^\w[\w.-]*$/.test(argument) || /\.(?:ya?ml|json)$/.test(argument)) return false;
  const status = statSync(argument, { throwIfNoEntry: false });
  if (status === undefined) return true;
  const holdsProject = [...FILE_NAMES, TEMPLATE_NAME].some((name) => existsSync(join(argument, name)));
  return status.isDirectory() && !holdsProject && env['COMPOSE_FILE'] === undefined;
}

export function optionsOf(invocation: Invocation, context: VerbContext): ProjectOptions {
  const { env } = context;
  const named = invocation.texts('file');
  const hasProject = named.length > 0 || invocation.arguments.length > 1 || FILE_NAMES.some(existsSync);
  const services = invocation.arguments.filter((argument) => hasProject && isServiceName(argument, context));
  return {
    workingDirectory: process.cwd(),
    files: [...invocation.arguments.filter((argument) => !services.includes(argument)), ...named],
    services: [...services, ...invocation.texts('service')],
    environment: env,
    name: invocation.text('name'),
    profiles: invocation.texts('profile'),
    envFiles: invocation.texts('envFile'),
  };
}

/**
 * Returns an app's name and source from the local files. Throws the parser's errors, and prints its warnings if
 * `context` is given.
 */
export function collectSource(
  { options, local, findings, project, app, folders }: LocalReading,
  context?: VerbContext,
  isDeployed = false,
): { readonly name: string; readonly source: AppSource } {
  const { workingDirectory, environment, files, envFiles = [], profiles, services = [] } = options;
  const here = portablePath(process.cwd());
  for (const warning of locate(isDeployed ? findings.warnings.filter(isRepeated) : findings.warnings, here))
    context?.output.complain(printable(formatProblems('', [warning])));
  if (project === undefined || app === undefined) throw refusal(findings.errors, here);

  const absolute = (path: string): string => resolve(workingDirectory, path);
  const first = absolute(files[0] ?? '.');
  const directory = local.kindOf(first) === 'file' ? dirname(first) : first;
  const inProject = (path: string): string => relative(directory, absolute(path)) || '.';
  for (const { path } of app.seeds.values()) local.addOwnerFiles(path, LIMITS.ownerBytesMax / app.seeds.size);
  // The agent must know which mounts inside a folder are files, also if it gets none of the folder's files.
  for (const mount of Object.values(app.spec.containers).flatMap(({ mounts = [] }) => mounts)) {
    const folder = mount.type === 'volume' && mount.isFile === true ? app.folders.get(mount.source) : undefined;
    const path = folder === undefined || mount.type !== 'volume' ? undefined : join(folder, mount.subpath ?? '');
    if (path !== undefined && !local.files.has(path) && local.folderUses.get(folder ?? '')?.kind === 'shown')
      local.files.set(path, { content: '', isPartial: true });
  }
  for (const upload of app.uploads) findings.attempt(() => local.addCopy(upload));
  if (findings.errors.length > 0) throw refusal(findings.errors, here);

  const uses = [...local.folderUses].map(([path, use]) => [inProject(path), use] as const);
  const shell = Object.entries(environment);
  const source: AppSource = {
    files: Object.fromEntries([...local.files].map(([path, file]) => [inProject(path), file])),
    variables: Object.fromEntries(
      shell.flatMap(([name, value]) => (value !== undefined && project.variables.has(name) ? [[name, value]] : [])),
    ),
    composeFiles: files.map(inProject),
    envFiles: envFiles.map(inProject),
    profiles,
    ...(services.length > 0 && { services }),
    project: textOf(child(project.model, 'name')),
    host: hostname(),
    directory,
    home: local.home,
    ...(uses.length > 0 && { folderUses: Object.fromEntries(uses) }),
    ...(uses.length > 0 && folders?.node !== undefined && { node: folders.node }),
    outside: local.outside([directory, ...files, ...envFiles].map(absolute)),
  };
  const problems = sizeProblems(app, source, project.model.at);
  if (problems.length > 0) throw refusal(problems, here);
  return { name: app.name, source };
}

/**
 * Reads an app, adding its deployed services to those that the user named. As under Docker Compose, naming some
 * services removes none that the app already has.
 */
export async function readWithDeployed(
  client: AgentClient,
  options: ProjectOptions,
  { signal }: VerbContext,
): Promise<LocalReading> {
  const reading = readApp(options);
  const { services = [] } = options;
  const { project } = reading;
  if (services.length === 0 || project === undefined) return reading;
  const name = appName(textOf(child(project.model, 'name')));
  const deployed = (await client.call('services.list', {}, { signal })).find((each) => each.name === name);
  const kept = project.declaredServices.filter((service) => Object.hasOwn(deployed?.spec.containers ?? {}, service));
  return readApp({ ...options, services: [...new Set([...services, ...kept])] });
}

interface MeshReading extends LocalReading {
  /** All volumes of the mesh. Empty if the app has none. */
  readonly volumes: readonly { readonly service: string; readonly name: string }[];
  readonly isDeployed: boolean;
}

const mountsHostPath = ({ containers }: App['spec']): boolean =>
  Object.values(containers).some(({ mounts = [] }) => mounts.some(({ type }) => type === 'host'));

/** Translates a project again, with the volumes that its app has and with the use of each folder. With `isNew`, as if the mesh had nothing of the app. */
export async function readForMesh(
  client: AgentClient,
  first: LocalReading,
  { isNew = false, ...choices }: Pick<LocalProject, 'on' | 'mayClaim'> & { readonly isNew?: boolean },
  context: VerbContext,
): Promise<MeshReading> {
  const { signal } = context;
  if (first.app === undefined) return { ...first, volumes: [], isDeployed: false };
  const { name, spec, mountedFolders, files } = first.app;
  const needsDefinition =
    mountedFolders.size + files.size > 0 || mountsHostPath(spec) || !first.findings.warnings.every(isRepeated);
  const services = needsDefinition ? await client.call('services.list', {}, { signal }) : [];
  const deployed = isNew ? undefined : services.find((each) => each.name === name)?.spec;
  const hasVolumes = (spec.volumes ?? deployed?.volumes) !== undefined;
  const { volumes = [] } = hasVolumes ? await client.call('volumes.inventory', {}, { signal }) : {};
  const existing = isNew ? [] : volumes.filter(({ service }) => service === name).map((volume) => volume.name);
  const known = { volumes, isDeployed: deployed !== undefined };
  const second = existing.length === 0 ? first : readApp(first.options, existing);
  const { app, project, local } = second;
  if (app === undefined || project === undefined) return { ...second, ...known };
  const { directory } = project;
  const folders = await planFolderUses(client, { app, directory, local, deployed, existing, ...choices }, context);
  return { ...(folders.uses.size === 0 ? second : readApp(first.options, existing, folders)), folders, ...known };
}

/** Returns the source's `fetched`, if the user has copied some of its files out of an app. */
function fetchedPartOf({ files, directory = '' }: AppSource, { env }: VerbContext): Pick<AppSource, 'fetched'> {
  const known = fetchedFiles(env);
  if (known.size === 0) return {};
  const fetched = Object.keys(files).flatMap((file) => {
    const path = nativePath(resolve(directory, file));
    const hash = existsSync(path) ? known.get(realpathSync(path)) : undefined;
    return hash === undefined ? [] : [[file, hash] as const];
  });
  return fetched.length === 0 ? {} : { fetched: Object.fromEntries(fetched) };
}

interface Choices {
  readonly on?: readonly string[];
  readonly pull?: boolean;
  readonly build: boolean | 'dry-run';
  /** True if `runDeployment` gets the request, and can make folders show their volumes. */
  readonly mayClaim?: boolean;
  /** Set under `--watch`. */
  readonly session?: WatchSession | undefined;
}

/**
 * Returns the deployment request for a local Compose project, and builds its images if `build` is true. Which folders
 * the request includes depends on the volumes that the app already has.
 */
export async function composeRequest(
  client: AgentClient,
  options: ProjectOptions,
  context: VerbContext,
  { on, pull, build, session, mayClaim = false }: Choices,
): Promise<CommandRequest> {
  const first = await readWithDeployed(client, options, context);
  const reading = await readForMesh(client, first, { on: on ?? [], mayClaim }, context);
  const { project, app, volumes, isDeployed } = reading;
  const { name, source } = collectSource(reading, context, isDeployed);
  if (app !== undefined)
    await refuseStaleData(client, { app, source, isNamed: options.name !== undefined }, volumes, context);
  const builds = app?.builds.filter((each) => build !== false && hasSource(each, context)) ?? [];
  const nodes = { on: on?.length ? on : (app?.spec.on ?? []), needs: app?.spec.needs ?? '' };
  const images: Record<string, string> = {};
  if (project !== undefined && app !== undefined && build !== 'dry-run') {
    const { lookup } = project;
    const sources = { builds, baseBuilds: app.baseBuilds, lookup, sent: session?.built };
    await buildImages(client, sources, { ...nodes, pull: pull === true }, context);
    const synced = session === undefined ? [] : syncBuildsOf(project, app, session);
    await buildImages(client, { builds: synced, baseBuilds: [], lookup }, { ...nodes, pull: false }, context);
    for (const { service, image } of synced) images[service] = image;
    for (const [container, { service }] of app.replicas)
      if (service in images) images[container] = images[service] as string;
  }
  const unbuilt = build === 'dry-run' && builds.length > 0 ? builds.map(({ image }) => image) : undefined;
  const starts = (options.services?.length ?? 0) > 0 && { starts: [...(options.services ?? [])] };
  const replaced = Object.keys(images).length > 0 && { images };
  const sent = { ...source, on, ...fetchedPartOf(source, context) };
  return {
    name,
    folder: source.directory,
    live: reading.folders?.live,
    target: { kind: 'compose', source: sent, pull, unbuilt, ...replaced, ...starts },
  };
}
