/** Validates the definition of a global service, and explains why the service is missing on a node. */
import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { isNodeSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { mayRunOwn } from '#agent/platform/peers/remote.ts';
import { canariesOf, selects } from '../records/node-selectors.ts';
import { isSelected, matches, type Reports } from './nodes.ts';
import type { Parts } from './parts.ts';
import { refused } from '../public/errors.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isGlobal, versionOf } from '../public/versions.ts';
import { deviceObstacles } from '../placement/devices.ts';
import { isAway } from '#agent/platform/peers/absence.ts';

export function checkMode({ platform, volumes }: Parts, name: string, spec: ServiceSpec, before?: ServiceSpec): void {
  const hosts = platform.members.list().filter((node) => matches(node, spec));
  const unknown = canariesOf(spec).find((selector) => !hosts.some((node) => selects(selector, node)));
  // A canary that is gone must not block a restore or a rollback. The plan names it.
  if (unknown !== undefined && before !== undefined && before.canary !== spec.canary)
    throw refused(
      `the canary ${unknown} is not a node of ${name}`,
      advise`Name a node or a label from ${listing('nodes')}.`,
    );
  if (volumes.setsOf(name).some((set) => isNodeSet(set) !== isGlobal(spec)))
    throw refused(
      `${name} has volumes from another mode, which this one cannot use`,
      advise`Choose another name. ${inTerminal(`Or export what you need, and run \`robonet service stop ${name}\` and \`robonet volume remove ${name}\`.`)}`,
    );
  if (before !== undefined && isGlobal(before) !== isGlobal(spec))
    throw refused(`the mode of ${name} cannot change`, inTerminal(`Run \`robonet service stop ${name}\` first.`));
  if (!isGlobal(spec) && spec.nodeEnv !== undefined)
    throw refused(
      'only a global service has variables by node',
      inTerminal('Add `deploy.mode: global`, or --mode global.'),
    );
  if (isGlobal(spec) && (spec.replicas > 1 || Object.values(spec.volumes ?? {}).some(({ copies = 1 }) => copies > 1)))
    throw refused(
      'a global service has one replica and its own volumes on each node',
      'Leave out replicas and copies.',
    );
}

/**
 * Whether the node should run the wanted version of a global service, but does not. An app without a selector is
 * expected only on nodes that have Podman and its hardware devices.
 */
export function isMissingOn({ records }: Parts, node: NodeView, name: string, spec: ServiceSpec): boolean {
  if (!isGlobal(spec) || spec.replicas === 0 || node.capabilities === null || !matches(node, spec)) return false;
  const { replicas, pinned, stoppedOn = [] } = records.placementOf(name);
  if (stoppedOn.includes(node.aid)) return false;
  const replica = replicas.find((each) => each.node === node.aid);
  if (replica !== undefined) return replica.version !== (pinned?.[node.aid] ?? versionOf(spec));
  if (spec.needs !== '' || spec.on.length > 0) return true;
  const { skills, drain } = node.capabilities;
  const hasRuntime = spec.containers === undefined || skills.includes(CONTAINERS_SKILL);
  return hasRuntime && deviceObstacles(node, spec).length === 0 && drain === undefined && mayRunOwn(node);
}

/**
 * Returns the names of the online nodes to which the scheduler has yet to assign a replica. A new member counts even if
 * it does not respond yet.
 */
export async function nodesAwaitingReplica(
  parts: Parts,
  name: string,
  spec: ServiceSpec,
  reports: Reports,
): Promise<readonly string[]> {
  const { platform, records, nodes } = parts;
  if (!isGlobal(spec) || spec.replicas === 0) return [];
  const { replicas, stoppedOn = [] } = records.placementOf(name);
  const settled = new Set([...replicas.map(({ node }) => node), ...stoppedOn]);
  const isAwaiting = async (node: NodeView): Promise<boolean> => {
    const isNew = platform.clock.wall() - (node.joinedAt ?? 0) < LIMITS.startupGraceMs;
    if (node.capabilities === null) return isNew && isSelected(node, spec);
    if (!isMissingOn(parts, node, name, spec) || nodes.obstacles(node, name, spec).length > 0) return false;
    const report = await reports(node.aid);
    return report === undefined ? isNew : report.refusal === null;
  };
  const others = platform.members.online().filter(({ aid }) => !settled.has(aid));
  const names = await Promise.all(others.map(async (node) => ((await isAwaiting(node)) ? [node.name] : [])));
  return names.flat();
}

/**
 * Whether the service runs on no reachable node only because the owner has stopped it there, or expects its nodes to be
 * away.
 */
export function isExpectedlyAbsent({ platform, records }: Parts, name: string, spec: ServiceSpec): boolean {
  if (!isGlobal(spec)) return spec.on.length > 0 && spec.on.every((node) => isAway(platform, node));
  const { replicas, stoppedOn = [] } = records.placementOf(name);
  return replicas.length + stoppedOn.length > 0 && replicas.every(({ node }) => isAway(platform, node));
}

export function whyUpdateWaits({ records, nodes }: Parts, name: string): string | null {
  const { awaited = [], replicas } = records.placementOf(name);
  if (awaited.length === 0) return null;
  const names = awaited.map((node) => nodes.nameOf(node));
  const lacksDevice = replicas.some(({ node, isPartlyTried }) => isPartlyTried === true && awaited.includes(node));
  const cause = lacksDevice ? 'lacks the device of a changed container' : 'is unavailable';
  return `its update must first succeed on ${names.join(' or ')}, which ${cause}`;
}

/**
 * Returns why a global service does not run its wanted version everywhere, or null if every online node that should run
 * it can.
 */
export async function whyIncomplete(
  parts: Parts,
  name: string,
  spec: ServiceSpec,
  reports: Reports,
): Promise<string | null> {
  const { platform, records, nodes } = parts;
  const missing = platform.members.online().filter((node) => isMissingOn(parts, node, name, spec));
  const reasons = await Promise.all(
    missing.map(async (node) => {
      const report = await reports(node.aid);
      // A node that refuses all services is not expected to run this service.
      const obstacles = report?.refusal === null ? nodes.obstacles(node, name, spec) : [];
      return obstacles.length === 0 ? [] : [`${node.name}: ${obstacles.join(', ')}`];
    }),
  );
  const { replicas, stoppedOn = [] } = records.placementOf(name);
  if (spec.replicas > 0 && missing.length === 0) {
    if (replicas.length + stoppedOn.length === 0) return 'no node matches';
    if (replicas.every(({ node, version }) => version !== versionOf(spec) && nodes.isOnline(node)))
      return 'it is pinned or stopped on every node';
  }
  return reasons.flat().join('; ') || whyUpdateWaits(parts, name);
}

/**
 * Describes up to three nodes on which the current attempt to roll out the version has failed. Empty if there are none.
 */
export function describeFailures({ records, nodes }: Parts, name: string, version: string): string {
  const reasons = records.failuresOf(name, version).map(({ node, undone }) => {
    const ofData = undone?.withData === true ? '' : ' after its stage, so its data stays';
    return `on ${nodes.nameOf(node)}${ofData}: ${undone?.reason ?? ''}`;
  });
  return reasons.slice(0, 3).join('; ');
}
