/** Decides what each folder that a project mounts by a relative path becomes (docs/reference/apps.md#folders). */
import { existsSync, realpathSync } from 'node:fs';
import { relative } from 'node:path/posix';
import { type AgentClient, SOCKET_PATH } from '#agent/api/client.ts';
import { selectClient } from '#agent/cli/connection.ts';
import type { LiveFolder } from '#agent/features/deploy/volumes/public/live-folders.ts';
import { FILE_VOLUME_PREFIX } from '#agent/features/deploy/volumes/public/support.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { meetsNeeds, memberNamed } from '#agent/platform/peers/selection.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { fileMountsOf } from '../implied-volumes.ts';
import type { FolderUse } from '../source.ts';
import type { ServiceSpec } from '../spec.ts';
import { errors } from './errors.ts';
import { exceedsSource, mayReplace, physicalPath, sizeOf, whyReal } from './folder-facts.ts';
import type { WantedFolder, WantedFolders } from '../live-folders.ts';
import type { LocalFiles } from './local-files.ts';
import { isWithin } from './source-tree.ts';
import type { App } from './translation/app.ts';
import type { MountedFolder } from './translation/mounts.ts';

/** The share of a node's free space that the copy of one folder may take. The original stays beside it. */
const SPACE_SHARE_MAX = 0.8;

export interface LocalProject {
  readonly app: App;
  readonly directory: string;
  readonly local: LocalFiles;
  /** The app's present definition, with the names of its nodes. */
  readonly deployed: ServiceSpec | undefined;
  /** The names of the volumes that the app has. */
  readonly existing: readonly string[];
  /** The nodes that the command names. */
  readonly on: readonly string[];
  /** False if the command cannot make further folders show their volumes. */
  readonly mayClaim: boolean;
}

export interface FolderPlan {
  readonly uses: ReadonlyMap<string, FolderUse>;
  /** This computer's identity, if it is a node that can run the app. */
  readonly node?: string | undefined;
  /** Undefined unless this computer can show volumes in folders. */
  readonly live?: WantedFolders | undefined;
}

interface Folder extends MountedFolder {
  readonly path: string;
  /** True if the folder would be a volume without a decision. Otherwise it is read-only, and would be copied. */
  readonly isVolume: boolean;
  /** True if the app has that volume. */
  readonly exists: boolean;
}

export async function planFolderUses(
  client: AgentClient,
  project: LocalProject,
  context: VerbContext,
): Promise<FolderPlan> {
  const { app, existing } = project;
  const uses = new Map<string, FolderUse>();
  // A folder of one computer means nothing to an app on several nodes.
  const hadFolders = existing.some((volume) => volume.startsWith('dir.') || volume.startsWith(FILE_VOLUME_PREFIX));
  const hasFolders = app.mountedFolders.size > 0 || app.files.size > 0 || hadFolders;
  if (!hasFolders || app.spec.mode === 'global' || app.spec.replicas > 1) return { uses };
  const folders = [...app.mountedFolders].map(([path, each]): Folder => {
    const isVolume = app.folders.has(each.volume);
    return { ...each, path, isVolume, exists: isVolume && existing.includes(each.volume) };
  });
  const { nodes } = await client.call('status', {}, { signal: context.signal });
  const own = await ownNodeOf(nodes, context);
  const node = own !== undefined && canRun(own.node, nodes, project) ? own.node : undefined;
  const asksNode =
    own !== undefined && (existing.length > 0 || app.files.size > 0 || folders.some(({ isVolume }) => isVolume));
  const { challenge = null, folders: known = [] } = asksNode
    ? await own.client.call('volumes.folders', { service: app.name }, { signal: context.signal })
    : {};
  const startedAt = systemClock.wall();
  const wanted: WantedFolder[] = [];
  for (const folder of folders) {
    const { path, volume, exists } = folder;
    const physical = own === undefined ? path : physicalPath(project.directory, path);
    const live = known.find((each) => each.volume === volume && each.path === physical && each.state !== 'pending');
    if (live !== undefined) requireReadable(live, folder);
    const isReturned = live?.state === 'returned';
    let use: FolderUse | undefined = { kind: 'shown' };
    if (live === undefined || (isReturned && (node === undefined || !project.mayClaim)))
      use = node === undefined ? await useElsewhere(client, nodes, project, folder) : useOnNode(node, project, folder);
    if (use === undefined && node !== undefined && challenge !== null && mayShow(project, folder, folders))
      use = { kind: 'live' };
    if (use !== undefined) uses.set(path, use);
    if (use?.kind !== 'live' && use?.kind !== 'shown') continue;
    const isShown = live !== undefined && !isReturned;
    // An empty folder gives its volume only its owner and its mode.
    const needsImport = !isShown && existsSync(path) && (isReturned || (!exists && !app.seeds.has(volume)));
    const since = use.kind === 'live' && exists ? await firstDeploymentOf(client, app.name, startedAt) : startedAt;
    wanted.push({ volume, path: physical, since, isShown, needsImport });
  }
  for (const [volume, path] of node !== undefined && challenge !== null ? app.files : []) {
    const isInVolume = folders.some((folder) => folder.isVolume && isWithin(folder.path, path));
    const isKnown = known.some((each) => each.volume === volume && each.state === 'copied');
    if (isInVolume || !(project.mayClaim || isKnown) || !mayReplace(path)) continue;
    uses.set(path, { kind: 'file' });
    const file = nameInVolume(project, volume);
    if (project.mayClaim)
      wanted.push({
        volume,
        path: realpathSync(path),
        file,
        isNewFile: !isKnown,
        since: startedAt,
        isShown: false,
        needsImport: false,
      });
  }
  const others = known.filter(
    ({ volume, state, isFile }) =>
      state !== 'returned' && (isFile !== true || project.mayClaim) && !wanted.some((each) => each.volume === volume),
  );
  requireNoHostPathIn(
    others.filter(({ isFile }) => isFile !== true),
    app,
  );
  if (own === undefined || challenge === null) return { uses, node: node?.aid };
  const live = { client: own.client, node: own.node.aid, folders: wanted, hasOthers: others.length > 0 };
  return { uses, node: node?.aid, live };
}

/** Returns the name of a single file in its volume, which a renamed file keeps. */
function nameInVolume({ app, deployed }: LocalProject, volume: string): string | undefined {
  return ((deployed && fileMountsOf(deployed).get(volume)) ?? fileMountsOf(app.spec).get(volume))?.subpath;
}

/** Whether the folder can show its volume. A mount inside another would be missing from the outer volume's copies. */
function mayShow({ mayClaim }: LocalProject, folder: Folder, all: readonly Folder[]): boolean {
  const { path, isVolume, startsEmpty } = folder;
  const isNested = all.some((other) => other !== folder && (isWithin(other.path, path) || isWithin(path, other.path)));
  return mayClaim && isVolume && !startsEmpty && !isNested;
}

/** Throws if the project cannot be translated, because the folder's files are not at hand. */
function requireReadable({ service, path, state }: LiveFolder, { hasInnerMounts }: Folder): void {
  if (state === 'returning')
    throw new Fault(errors.invalidComposeFile, printable(`${path} is still getting the files of ${service} back`), {
      next: 'Try again when the folder can be opened.',
    });
  if (state === 'closed' && hasInnerMounts)
    throw new Fault(
      errors.invalidComposeFile,
      printable(`${path} cannot be read while ${service} is on another node`),
      {
        next: inTerminal(`Bring it to this node with \`robonet app move ${service} NODE\`, and try again.`),
      },
    );
}

/** Throws if the app would mount a live folder by its absolute path, and so write to a volume that it no longer has. */
function requireNoHostPathIn(dropped: readonly LiveFolder[], { name, spec }: App): void {
  const mounts = Object.values(spec.containers).flatMap((container) => container.mounts ?? []);
  const found = dropped.find(({ path }) =>
    mounts.some((mount) => mount.type === 'host' && isWithin(path, mount.source)),
  );
  if (found !== undefined)
    throw new Fault(
      errors.invalidComposeFile,
      printable(`${found.path} shows a volume of ${name}, so it cannot be its host path`),
      {
        next: inTerminal(`Run \`robonet app down ${name}\` first, which makes it a plain folder with the app's files.`),
      },
    );
}

/** Returns the time of the oldest deployment that the mesh remembers, or `latest` if that is earlier. */
async function firstDeploymentOf(client: AgentClient, name: string, latest: number): Promise<number> {
  const history = (await client.call('services.history', { name }).catch(ignoreFault)) ?? [];
  return Math.min(latest, ...history.flatMap(({ at }) => at ?? []));
}

/** Returns this computer and a client of its agent, if it is one of these nodes. */
async function ownNodeOf(
  nodes: readonly NodeView[],
  { env, signal }: VerbContext,
): Promise<{ readonly node: NodeView; readonly client: AgentClient } | undefined> {
  const socket = env['ROBONET_SOCKET'] ?? SOCKET_PATH;
  if (!existsSync(socket)) return undefined;
  const client = selectClient(socket, 'local', env);
  const status = await client.call('status', {}, { signal }).catch(ignoreFault);
  const node = nodes.find(({ aid }) => aid === status?.self.aid);
  return node && { node, client };
}

function canRun(node: NodeView, nodes: readonly NodeView[], { app, deployed, on }: LocalProject): boolean {
  const { skills = [], sleeps, class: nodeClass } = node.capabilities ?? {};
  if (!skills.includes(CONTAINERS_SKILL) || !meetsNeeds(node, app.spec.needs)) return false;
  const named = [on, app.spec.on, deployed?.on ?? []].find((each) => each.length > 0);
  if (named !== undefined) return named.some((each) => memberNamed(nodes, each)?.aid === node.aid);
  // A laptop, an edge node and a remote device run an app that does not name them only if no other node can.
  const isSpared = sleeps === true || nodeClass === 'edge' || isRemote(node);
  return !isSpared || nodes.length === 1;
}

function useOnNode(node: NodeView, { directory }: LocalProject, folder: Folder): FolderUse | undefined {
  const { path, isVolume, exists, hasSettings } = folder;
  if (!isVolume && isWithin(directory, path))
    return exceedsSource(path) ? { kind: 'host', reason: 'large' } : undefined;
  const reason = whyReal(directory, path);
  if (reason !== undefined) return { kind: exists || hasSettings ? 'volume' : 'host', reason };
  const fits = exists || hasSettings || sizeOf(path) < (node.capabilities?.storage.freeBytes ?? 0) * SPACE_SHARE_MAX;
  return fits ? undefined : { kind: 'host', reason: 'no-space' };
}

async function useElsewhere(
  client: AgentClient,
  nodes: readonly NodeView[],
  { app, directory, local }: LocalProject,
  { path, volume, isVolume, exists, hasSettings, isWritten }: Folder,
): Promise<FolderUse | undefined> {
  // A folder around the project has the project's files, and no node has a path of Windows.
  const isOutside = !isWithin(directory, path) && !isWithin(path, directory) && process.platform !== 'win32';
  if (isOutside && exists) return { kind: 'volume', reason: 'outside' };
  if (isOutside && !hasSettings) {
    const hasFiles = local.kindOf(path) === 'folder';
    if (!hasFiles || (await isOnSomeNode(client, nodes, path))) return { kind: 'host', reason: 'outside' };
    if (isWritten)
      throw new Fault(
        errors.invalidComposeFile,
        printable(`${relative(directory, path)} is outside the project, and no node is known to have ${path}`),
        {
          next: `Copy the folder to that path on a node. Or give ${app.name} a copy that no other app sees, with \`x-robonet: {volumes: {${volume}: {}}}\` in the Compose file.`,
        },
      );
  }
  return !isVolume && exceedsSource(path) ? { kind: 'volume' } : undefined;
}

async function isOnSomeNode(client: AgentClient, nodes: readonly NodeView[], path: string): Promise<boolean> {
  const hosts = nodes.filter((node) => node.liveness === 'up' && node.capabilities?.skills.includes(CONTAINERS_SKILL));
  const answers = await Promise.all(
    hosts.map(({ aid }) => client.call('services.missing-paths', { node: aid, paths: [path] }).catch(ignoreFault)),
  );
  return answers.some((missing) => missing?.length === 0);
}
