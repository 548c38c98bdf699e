/** Which nodes an app may run on. */
import { listOf } from '#agent/platform/contract/answers.ts';
import { boundAddressesOf, hostOf } from '../public/addresses.ts';
import { errors } from '../public/compose/errors.ts';
import { dataPathsOf } from '../public/host-data.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isBoundToNode, nodePathsOf } from '#agent/platform/workloads/container-spec.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { isUsbId } from '#agent/lib/facts/device-names.ts';
import { isRemote, mayRunOwn } from '#agent/platform/peers/remote.ts';
import { devicesOf, isTiedToNode, staysWithPaths, whyNotFollowed } from '../placement/devices.ts';
import { describeLackedPaths } from '../placement/host-path-check.ts';
import { refused } from '../public/errors.ts';
import { isWithin } from '../public/compose/source-tree.ts';
import type { Translation } from './source.ts';
import type { Draft } from './draft.ts';
import { memberNamed, wasCalled } from '#agent/platform/peers/selection.ts';

/** The nodes that may run the app, now or after a failover. */
export function hostsFor({ acting, name }: Draft, on: readonly string[], isGlobal = false): readonly NodeView[] {
  const isNamed = (node: NodeView): boolean =>
    on.some((given) => memberNamed(acting.members.list(), given)?.aid === node.aid);
  const chosen = acting.members
    .list()
    .filter((node) => (on.length === 0 ? isGlobal || !isRemote(node) : isNamed(node)));
  if (chosen.length === 0)
    throw new Fault(errors.invalidComposeFile, `no node is called ${on.join(' or ')}`, {
      next: advise`Run ${listing('nodes')}.`,
    });
  const hosts = chosen.filter(
    ({ capabilities, access }) => capabilities?.skills.includes(CONTAINERS_SKILL) === true && mayRunOwn({ access }),
  );
  if (hosts.length > 0) return hosts;
  const names = chosen.map((node) => node.name).join(', ');
  const lack = on.length === 0 ? 'no node that may run work has' : `${names} may run no work or lacks`;
  throw new Fault(ERROR_CODE.noNodeMeetsRequirements, `no node can run ${name}: ${lack} Podman`, {
    next: inTerminal('Run `robonet image setup --on NODE` for each node that should run apps.'),
  });
}

/**
 * Returns the nodes that get the app's private values when it is deployed. A remote device cannot pass them on and may
 * be stolen, so the deploying node keeps them if no other node at the main site does. The remote devices of a global
 * app get them later from such a node.
 */
export function readersAmong({ acting }: Draft, hosts: readonly NodeView[], spec: ServiceSpec): readonly NodeView[] {
  const atMainSite = hosts.filter((node) => !isRemote(node));
  const wouldStandBy = spec.on.length > 1 && Object.keys(spec.volumes ?? {}).length > 0;
  const devices = spec.mode === 'global' || wouldStandBy ? [] : hosts.filter(isRemote);
  return [...(atMainSite.length > 0 ? atMainSite : [acting.members.self()]), ...devices];
}

/**
 * Returns the app's `on` list. An app with host paths or generic device paths stays where it or its volumes are. A new
 * app of that kind goes to the node that has most of the paths, since the user's computer is often not a node. If all
 * online nodes are equal, the list stays empty and `Registry` chooses. Throws if a missing path may be on a node that
 * could not be checked.
 */
export async function nodesFor(
  draft: Draft,
  spec: ServiceSpec,
  holder: string | undefined,
  { source, tree }: Pick<Translation, 'source' | 'tree'>,
): Promise<readonly string[]> {
  const { current, name, effects } = draft;
  let { on } = spec;
  refuseMoveByFormerName(draft, on);
  if (spec.mode === 'global') return on;
  const notice = (text: string): void => void effects.push({ kind: 'host-path', level: 'notice', subject: name, text });
  const members = draft.acting.members.list();
  const realFolders = [...tree.folderUses].flatMap(([path, { kind }]) => (kind === 'host' ? path : []));
  if (on.length === 0) on = nodesWithAddresses(draft, spec);
  if (on.length === 0) {
    if (!isTiedToNode(members, spec, current)) return on;
    const why = whyNotFollowed(members, spec, current);
    if (why !== undefined) notice(`${name} will not follow its device to another node, because ${why}.`);
    if (current !== undefined && current.on.length > 0 && isBoundToNode(current.containers)) on = current.on;
    else if (source.node !== undefined && realFolders.length > 0) on = [source.node];
    else if (holder !== undefined && spec.volumes !== undefined) on = [holder];
    else if (draft.moveIn?.node !== undefined) on = [draft.moveIn.node];
  }
  const known = nodePathsOf(current?.containers);
  const paths = nodePathsOf(spec.containers).filter((path) => !known.includes(path) && !isUsbId(path));
  if (paths.length === 0) return on;

  const hosts = hostsFor(draft, on);
  const online = hosts.filter(({ liveness }) => liveness === 'up');
  const answers = (await Promise.all(online.map((node) => missingOn(draft, node, paths))))
    .filter((answer) => answer !== undefined)
    .sort((a, b) => a.missing.length - b.missing.length || Number(b.self) - Number(a.self));
  const [best] = answers;
  // The translation has warned of Docker's socket.
  const missing = (best?.missing ?? paths).filter((path) => !path.endsWith('/docker.sock'));
  const isOpen = on.length === 0 && hosts.length > 1;
  const unchecked = hosts.filter((node) => !answers.some((answer) => answer.name === node.name));
  if (isOpen && missing.length > 0 && unchecked.length > 0) throw unknownPlace(name, missing, unchecked);
  // Under Docker, these paths would be on the user's own computer.
  const ownFolders = source.host === undefined ? [] : [tree.home, ...realFolders];
  const isOnOwnComputer = hosts.every(({ aid, name: host }) => aid === source.node || host === source.host);
  const expected = missing.filter((path) => !isOnOwnComputer && ownFolders.some((folder) => isWithin(folder, path)));
  if (expected.length > 0) {
    const finding = best === undefined ? 'may be missing on the node' : 'was not found on any node that may run it';
    const text = `${name} does not get ${listOf(expected, Infinity)} from ${source.host ?? ''}. That path ${finding}, and then starts empty.`;
    effects.push({ kind: 'host-path', level: 'confirm', subject: name, text });
  }
  if (best === undefined) return on;
  const equals = answers.filter((answer) => answer.missing.length === best.missing.length);
  const hasAnyPath = best.missing.length < paths.length;
  const isChosen = isOpen && hasAnyPath && equals.length < online.length && spec.replicas === 1;
  const isTied = isOpen && !isChosen && answers.length > 1;
  const where = isTied ? 'the nodes that were asked' : best.name;
  if (draft.fromDocker !== undefined && dataPathsOf(spec).some((path) => missing.includes(path)))
    throw new Fault(errors.invalidComposeFile, `${name} would start without ${missing.join(', ')} on ${where}`, {
      next: inTerminal(
        'Run `robonet image setup --on NODE` for the machine that has these files, or copy them to a node.',
      ),
    });
  if (missing.length > 0)
    notice(`Not found on ${where}: ${missing.join(', ')}. A missing folder is created empty, as in Docker.`);
  const devices = isTied ? [] : (online.find((node) => node.name === best.name)?.capabilities?.devices ?? []);
  for (const { path, stableNames } of devices)
    if (devicesOf(spec).includes(path) && stableNames[0] !== undefined)
      notice(
        `${path} can change its number. To let ${name} follow that device, write ${mappingOf(stableNames[0], path)}.`,
      );
  if (isTied) notice(`Its host paths tie ${name} to one node. To choose it, add --on NODE.`);
  return isChosen ? [best.name] : on;
}

/** Throws if a change would move a service with volumes from its host paths to a node that lacks one of them. */
export async function requireHostPaths({ name, current, parts, by }: Draft, spec: ServiceSpec): Promise<void> {
  const [node] = spec.on;
  if (current === undefined || node === undefined || current.on.includes(node) || spec.replicas === 0) return;
  if (!staysWithPaths(current) || !staysWithPaths(spec) || spec.volumes === undefined) return;
  const lack = await describeLackedPaths(parts.platform, spec, node, by);
  if (lack !== null)
    throw refused(`${name} cannot move: ${lack}`, 'Copy, mount or create the paths on that node, and try again.');
}

/** Refuses to choose a node, because the app would start on an empty folder if an unchecked node has its files. */
function unknownPlace(app: string, paths: readonly string[], unchecked: readonly NodeView[]): Fault {
  const reasons = unchecked.map(({ name, liveness }) =>
    liveness === 'up' ? `${name} did not answer` : `${name} is offline`,
  );
  const remedy = unchecked.every(({ liveness }) => liveness === 'up')
    ? "Try again with an admin's key, because other nodes tell only an admin which paths they have."
    : 'Try again when every node is online.';
  return new Fault(
    errors.invalidComposeFile,
    `cannot tell which node has ${listOf(paths)} for ${app}: ${listOf(reasons)}`,
    { next: advise`${remedy} ${inTerminal('To choose the node yourself, add --on NODE.')}` },
  );
}

/** Returns the node of an app that publishes a port on one address, which no other node has. Empty for other apps. */
function nodesWithAddresses({ name, current, moveIn, effects, parts }: Draft, spec: ServiceSpec): readonly string[] {
  const addresses = boundAddressesOf(spec);
  if (addresses.length === 0 || spec.replicas > 1) return [];
  const owner = parts.platform.members.list().find((node) => addresses.includes(hostOf(node)));
  const hadThem = current !== undefined && addresses.every((each) => boundAddressesOf(current).includes(each));
  const known = hadThem ? (current.on[0] ?? parts.nodes.replicasOf(name)[0]?.node) : undefined;
  const node = moveIn?.node ?? owner?.aid ?? known;
  if (node !== undefined && hadThem && current.on.includes(node)) return current.on;
  const text =
    node === undefined
      ? `${name} runs only on a node that has the address ${listOf(addresses)}. Choose it with --on.`
      : `${name} stays on ${parts.nodes.nameOf(node)}, because it publishes a port on ${listOf(addresses)}.`;
  effects.push({ kind: 'port', level: 'notice', subject: name, text });
  return node === undefined ? [] : [node];
}

/** Several nodes may have had one name in turn, so a former name never moves a pinned app. */
function refuseMoveByFormerName({ acting, current, name }: Draft, on: readonly string[]): void {
  const members = acting.members.list();
  const pinned = (current?.on ?? []).flatMap((each) => memberNamed(members, each) ?? []);
  if (pinned.length === 0) return;
  for (const given of on) {
    const node = memberNamed(members, given);
    if (node === undefined || !wasCalled(node, given) || pinned.includes(node)) continue;
    throw new Fault(
      errors.invalidComposeFile,
      `${given} is a former name of ${node.name}, where ${name} does not run`,
      {
        next: advise`Write the node's present name under \`on\`. ${listing('nodes')} lists the names.`,
      },
    );
  }
}

/**
 * Formats a device mapping for a Compose file. Uses the long form for a name with colons, which the short form cannot
 * express.
 */
function mappingOf(source: string, target: string): string {
  return source.includes(':') ? `{source: '${source}', target: ${target}}` : `${source}:${target}`;
}

async function missingOn(
  { acting, signal }: Draft,
  { name, aid, self }: NodeView,
  paths: readonly string[],
): Promise<{ readonly name: string; readonly self: boolean; readonly missing: readonly string[] } | undefined> {
  try {
    return { name, self, missing: await acting.rpc.call(aid, 'services.missing-here', { paths }, { signal }) };
  } catch (error) {
    // The node refuses a caller without an admin's key, or does not respond.
    if (isFault(error)) return undefined;
    throw error;
  }
}
