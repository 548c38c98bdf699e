/** Refuses what a reachable agent of an earlier release would get wrong. */
import { refused } from '../public/errors.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { packSpec } from '../public/stored-spec.ts';
import type { ExecOptions } from '#agent/platform/workloads/containers.ts';
import { HOUR } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { isSelected } from './nodes.ts';
import type { Parts } from './parts.ts';

/**
 * Throws if an online agent is too old for the definition's options. Such an agent cannot read the definition, and
 * would stop the service.
 */
export async function checkAgents(parts: Parts, name: string, spec: ServiceSpec): Promise<void> {
  // Only a voter can become the scheduler. Another older node gets no replica of a global service.
  const isConcerned = (node: NodeView): boolean =>
    spec.mode === undefined ? spec.failover === 'manual' && isSelected(node, spec) : node.voter;
  const need = `${name} has ${spec.mode === undefined ? 'a manual failover' : 'a `mode`'}`;
  await refuseOlder(parts, parts.platform.members.online().filter(isConcerned), need, 4);
  const hasWindow = Object.values(spec.volumes ?? {}).some(({ windowMs }) => windowMs !== undefined);
  const optionsByFormat = [
    { format: 6, option: optionAfter05(spec) },
    { format: 5, option: optionAfter04(spec) },
    { format: 3, option: hasWindow ? 'a `window`' : undefined },
    { format: 2, option: laterOptionOf(spec) },
  ];
  const newest = optionsByFormat.find(({ option }) => option !== undefined);
  if (newest?.option === undefined) return;
  const readers = parts.platform.members
    .online()
    .filter((node) => !node.self && (node.voter || isSelected(node, spec)));
  await refuseOlder(parts, readers, `${name} has ${newest.option}`, newest.format);
}

/**
 * Throws if the node's agent is too old for `oneOff` or `archive`. Such an agent ignores them, and would run a one-off
 * command in the live container.
 */
export async function checkExec(parts: Parts, node: string, { oneOff, archive }: ExecOptions): Promise<void> {
  if (oneOff !== true && archive === undefined) return;
  const need = oneOff === true ? 'this needs a one-off container' : 'this copies files of a container';
  await refuseOlder(parts, [parts.platform.members.find(node)], need);
}

export async function refuseOlder(
  { nodes }: Parts,
  members: readonly NodeView[],
  need: string,
  specFormat = 2,
): Promise<void> {
  const reportOf = nodes.reports();
  const reports = await Promise.all(members.map(({ aid }) => reportOf(aid)));
  const older = members.filter((_node, index) => {
    const report = reports[index];
    return report !== undefined && (report.specFormat ?? 1) < specFormat;
  });
  if (older.length === 0) return;
  const names = older.map((node) => node.name).join(', ');
  throw refused(
    `${need}, for which the agent on ${names} is too old`,
    'Finish the upgrade with `provision --upgrade HOST` or `robonet update --everywhere`, and try again.',
  );
}

function optionAfter05({ containers = {}, grant }: ServiceSpec): string | undefined {
  const all = Object.values(containers);
  if (all.some(({ cpuSet }) => cpuSet !== undefined)) return '`cpuset`';
  if (all.some(({ sharedNamespaces }) => sharedNamespaces !== undefined)) return 'a shared `ipc` or `pid` namespace';
  const hostMounts = all.flatMap(({ mounts = [] }) => mounts.filter((each) => each.type === 'host'));
  if (hostMounts.some(({ mustExist }) => mustExist !== undefined)) return '`create_host_path`';
  const mappings = [...hostMounts, ...all.flatMap(({ devices = [] }) => devices)];
  const paths = [...mappings.flatMap(({ source, target = '' }) => [source, target]), ...(grant?.devices ?? [])];
  const hasColon = paths.some((path) => path.includes(':'));
  return hasColon ? 'a device name with a colon' : undefined;
}

function optionAfter04({ containers = {} }: ServiceSpec): string | undefined {
  const all = Object.values(containers);
  if (all.some(({ deviceRules }) => deviceRules !== undefined)) return '`device_cgroup_rules`';
  const mounts = all.flatMap((each) => each.mounts ?? []);
  const hasOwner = mounts.some((each) => each.type === 'tmpfs' && (each.uid ?? each.gid) !== undefined);
  return hasOwner ? 'a tmpfs with an owner' : undefined;
}

function laterOptionOf(spec: ServiceSpec): string | undefined {
  const { publish, startPeriodMs = 0 } = spec;
  const containers = Object.values(spec.containers ?? {});
  const mounts = containers.flatMap((each) => each.mounts ?? []);
  const options = {
    'named networks': containers.some((each) => each.networks !== undefined),
    '`restart` in `depends_on`': containers.some((each) => each.restartWith !== undefined),
    'raised ulimits': containers.some((each) => each.hasGrantedUlimits !== undefined),
    'a tmpfs without `exec`': mounts.some((each) => each.type === 'tmpfs' && each.noExec !== undefined),
    'nested folders': mounts.some((each) => each.type === 'volume' && each.subpath !== undefined),
    'your files in a writable folder': mounts.some((each) => each.type === 'volume' && each.ownerFiles !== undefined),
    '`redirect` or `forwarded_for`': (publish?.redirect ?? publish?.forwarded_for) !== undefined,
    'a start period above 1h': startPeriodMs > HOUR,
    'a large definition': packSpec(spec) instanceof Uint8Array,
  };
  return Object.entries(options).find(([, isUsed]) => isUsed)?.[0];
}
