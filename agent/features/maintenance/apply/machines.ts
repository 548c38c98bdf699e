/** Plans and uploads the packages and files of an apply file, node by node. */
import { hash, randomBytes } from 'node:crypto';
import { readFile, stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { Readable } from 'node:stream';
import type { AgentClient } from '#agent/api/client.ts';
import { modeText } from '#agent/features/work/actions/public/bundle.ts';
import { invalid } from '#agent/features/cluster/config/public/catalog.ts';
import { unusable } from '#agent/features/work/files/public/command-support.ts';
import { REPLICATION_SKILL } from '#agent/features/deploy/volumes/public/support.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { findMember, membersOf, select } from '#agent/platform/peers/selection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { isFault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { PODMAN_PACKAGES } from '#core/node/install-podman.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { DAY, SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { mayRunOwn } from '#agent/platform/peers/remote.ts';
import type { MachineWork } from './kind.ts';
import { APPLY_LIMITS as LIMITS } from './limits.ts';
import type { MachineSections, Selection } from './machine-sections.ts';
import type { Manifest } from './machine-state.ts';
import { linesOf, summaryOf } from './manifest-text.ts';
import type { MeshFile } from './mesh-file.ts';

const SKILLS = new Map([
  ['podman', CONTAINERS_SKILL],
  ['btrfs-progs', REPLICATION_SKILL],
]);

type Wanted = Omit<Manifest, 'salt'>;

export interface MachinePlan extends Wanted {
  readonly node: NodeView;
  readonly lines: readonly string[];
}

export interface MachinePlans {
  /** One plan for each node whose packages or files differ from the apply file. */
  readonly plans: readonly MachinePlan[];
  /** Nodes that could not be compared, with the reason. */
  readonly unchecked: readonly string[];
}

/** Returns the packages and files that each node lacks, and changes nothing. `folder` contains the apply file. */
export async function planMachines(
  client: AgentClient,
  file: MeshFile,
  folder: string,
  { signal }: VerbContext,
): Promise<MachinePlans> {
  if (file.packages.length + file.files.length === 0) return { plans: [], unchecked: [] };
  const status = await client.call('status', {}, { signal });
  const nodes = withLabels(membersOf(status), file.edits);
  const selected = ({ on, needs }: Selection): readonly NodeView[] =>
    select({ ...status, nodes }, { on, needs: [needs].flat().join(',') }).filter(
      ({ capabilities, access }) => on.length > 0 || (capabilities?.sleeps !== true && mayRunOwn({ access })),
    );
  const packages = file.packages.map((entry) => ({
    nodes: selected(entry),
    names: entry.install.flatMap((name) => (name === 'podman' ? PODMAN_PACKAGES : name)),
  }));
  const files = await Promise.all(
    file.files.map(async (entry) => ({ nodes: selected(entry), file: await load(entry, folder) })),
  );
  const unchecked: string[] = [];
  const plan = async (node: NodeView): Promise<MachinePlan[]> => {
    const wanted: Wanted = {
      packages: [...new Set(packages.flatMap((entry) => (entry.nodes.includes(node) ? entry.names : [])))],
      files: files.flatMap((entry) => (entry.nodes.includes(node) ? [entry.file] : [])),
    };
    if (wanted.packages.length + wanted.files.length === 0) return [];
    checkWanted(node, wanted);
    if (!node.self && node.liveness !== 'up') return (unchecked.push(`${node.name}: ${offlineText(node, nodes)}`), []);
    const input = {
      node: node.aid,
      packages: wanted.packages,
      files: wanted.files.map(({ path, digest, mode, owner }) => ({ path, digest, mode, owner })),
    };
    const difference = await client
      .call('apply.compare', input, { signal, timeoutMs: LIMITS.compareMsMax + 5 * SECOND })
      .catch((error: unknown) => {
        if (!isFault(error) || signal.aborted) throw error;
        unchecked.push(`${node.name}: ${error.message}`);
        return undefined;
      });
    if (difference === undefined) return [];
    if (difference.obstacles.length > 0)
      throw invalid(printable(`${node.name}: ${difference.obstacles.join('; ')}`), 'Correct the path under `files`.');
    const missing = wanted.packages.filter((name) => difference.missing.includes(name));
    const changed = wanted.files.filter(({ path }) => difference.files.some((each) => each.path === path));
    const lines = linesOf({ packages: missing, files: changed }, difference.files);
    return lines.length === 0 ? [] : [{ node, packages: missing, files: changed, lines }];
  };
  const plans = (await Promise.all(nodes.map(plan))).flat();
  return {
    plans: plans.sort((a, b) => a.node.name.localeCompare(b.node.name)),
    unchecked: unchecked.sort().map((line) => printable(line)),
  };
}

/** The names of the planned nodes that have just replaced another. Their services started without the packages and files. */
export async function newReplacements(client: AgentClient, plans: readonly MachinePlan[]): Promise<readonly string[]> {
  const recent = plans.map(({ node }) => node).filter(({ joinedAt }) => systemClock.wall() - (joinedAt ?? 0) < DAY);
  const replacements = recent.length === 0 ? [] : await client.call('config.reflashed', {});
  return recent.filter((node) => replacements.some(({ aid }) => aid === node.aid)).map(({ name }) => name);
}

/** Uploads each node's manifest to that node only. The manifest stays staged there until the change is approved. */
export async function uploadManifests(
  client: AgentClient,
  plans: readonly MachinePlan[],
  { signal }: VerbContext,
): Promise<MachineWork[]> {
  const uploaded: MachineWork[] = [];
  for (const { node, packages, files, lines } of plans) {
    const manifest = { salt: randomBytes(16).toString('hex'), packages, files } satisfies Manifest;
    uploaded.push({
      node: node.aid,
      name: node.name,
      what: summaryOf(lines),
      manifest: await upload(client, node.aid, manifest, signal),
      skills: packages.flatMap((name) => SKILLS.get(name) ?? []),
    });
  }
  return uploaded;
}

/** Uploads `value` as JSON to the node, and returns the digest under which the node stages it. */
export async function upload(client: AgentClient, node: string, value: unknown, signal: AbortSignal): Promise<string> {
  const bytes = Buffer.from(JSON.stringify(value));
  const digest = hash('sha256', bytes);
  await client.call(
    'files.upload',
    { node, digest, size: bytes.length, offset: 0 },
    { signal, body: Readable.from([bytes]) },
  );
  return digest;
}

async function load(
  { path, source, content = '', mode, owner, restart }: MachineSections['files'][number],
  folder: string,
): Promise<Manifest['files'][number]> {
  let bytes = Buffer.from(content);
  let newMode = '0644';
  if (source !== undefined) {
    const stats = await stat(resolve(folder, source)).catch(unusable);
    if (!stats.isFile() || stats.size > LIMITS.contentBytesMax)
      throw invalid(
        printable(`${source} is not a file of at most ${formatBytes(LIMITS.contentBytesMax)}`),
        inTerminal('Copy it with `robonet file put`.'),
      );
    bytes = await readFile(resolve(folder, source)).catch(unusable);
    newMode = modeText(stats.mode);
  }
  return { path, digest: hash('sha256', bytes), mode, owner, restart, newMode, content: bytes.toString('base64') };
}

function checkWanted({ name }: NodeView, { packages, files }: Wanted): void {
  const twice = files.find(({ path }, index) => files.findIndex((other) => other.path === path) < index);
  if (twice !== undefined)
    throw invalid(printable(`two entries of ${twice.path} apply to ${name}`), 'Narrow one with `on` or `needs`.');
  const bytes = files.reduce((sum, { content }) => sum + Buffer.byteLength(content, 'base64'), 0);
  if (packages.length <= LIMITS.packagesMax && files.length <= LIMITS.filesMax && bytes <= LIMITS.contentBytesMax)
    return;
  const limits = `${String(LIMITS.packagesMax)} packages, or ${String(LIMITS.filesMax)} files of ${formatBytes(LIMITS.contentBytesMax)} together`;
  throw invalid(
    printable(`${name} would get more than ${limits}`),
    inTerminal('Split the apply file, or use `robonet file put`.'),
  );
}

/** Returns the nodes as they will be once the apply file's labels are set. */
function withLabels(nodes: readonly NodeView[], edits: MeshFile['edits']): readonly NodeView[] {
  return nodes.map((node) => {
    if (node.capabilities === null) return node;
    let { skills } = node.capabilities;
    for (const { key, value, node: name } of edits) {
      if (name === undefined || !key.startsWith('labels.') || findMember(nodes, name) !== node) continue;
      const prefix = `${key.slice('labels.'.length)}=`;
      skills = [
        ...skills.filter((skill) => !skill.startsWith(prefix)),
        ...(typeof value === 'object' ? [] : [prefix + String(value as string)]),
      ];
    }
    return { ...node, capabilities: { ...node.capabilities, skills } };
  });
}

/**
 * Describes an offline node, and names its likely replacement: a newer node with the same name plus the suffix that a
 * duplicate name gets on joining.
 */
function offlineText({ name, joinedAt }: NodeView, nodes: readonly NodeView[]): string {
  const namesake = nodes.find(
    (other) => other.name.startsWith(`${name}-`) && other.liveness === 'up' && (other.joinedAt ?? 0) > (joinedAt ?? 0),
  );
  if (namesake === undefined) return 'it is offline';
  return `it is offline; if ${namesake.name} replaces it, run \`robonet node close ${name} --replaced-by ${namesake.name}\``;
}
