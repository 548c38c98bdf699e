/** Decides what each folder that a project mounts by a relative path becomes (docs/reference/apps.md#folders). */
import { existsSync } from 'node:fs';
import { relative } from 'node:path/posix';
import { type AgentClient, SOCKET_PATH } from '#agent/api/client.ts';
import { selectClient } from '#agent/cli/connection.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { meetsNeeds, memberNamed } from '#agent/platform/peers/selection.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { FolderUse } from '../source.ts';
import type { ServiceSpec } from '../spec.ts';
import { errors } from './errors.ts';
import { exceedsSource, sizeOf, whyReal } from './folder-facts.ts';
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
}

export interface FolderPlan {
  readonly uses: ReadonlyMap<string, FolderUse>;
  /** This computer's identity, if it is a node that can run the app. */
  readonly node?: string | undefined;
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
  if (app.mountedFolders.size === 0 || app.spec.mode === 'global' || app.spec.replicas > 1) return { uses };
  const folders = [...app.mountedFolders].map(([path, each]): Folder => {
    const isVolume = app.folders.has(each.volume);
    return { ...each, path, isVolume, exists: isVolume && existing.includes(each.volume) };
  });
  const { nodes } = await client.call('status', {}, { signal: context.signal });
  const own = await ownNodeOf(nodes, context);
  const node = own !== undefined && canRun(own.node, nodes, project) ? own.node : undefined;
  for (const folder of folders) {
    const use =
      node === undefined ? await useElsewhere(client, nodes, project, folder) : useOnNode(node, project, folder);
    if (use !== undefined) uses.set(folder.path, use);
  }
  return { uses, node: node?.aid };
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
  if (!isVolume && isWithin(directory, path)) return exceedsSource(path) ? { kind: 'host', reason: 'large' } : undefined;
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
