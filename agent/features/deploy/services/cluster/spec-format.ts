/** Refuses a definition that an agent of the previous release cannot read. That agent would stop the service. */
import type { ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import { refused } from '../public/errors.ts';
import { type ServiceSpec, SPEC_FORMAT } from '../public/spec.ts';
import { isSelected } from './nodes.ts';
import type { Parts } from './parts.ts';

/** The options of a container that need `SPEC_FORMAT`, each with the test for it. */
const CONTAINER_OPTIONS: readonly (readonly [string, (container: ContainerSpec) => boolean])[] = [
  ['a network share', ({ mounts = [] }) => mounts.some(({ type }) => type === 'share')],
  [
    'a secret or config with an owner',
    ({ mounts = [] }) => mounts.some((mount) => mount.type === 'text' && (mount.uid ?? mount.gid) !== undefined),
  ],
  ['`domainname`', ({ domainName }) => domainName !== undefined],
  ['`memswap_limit`', ({ memoryWithSwapBytes }) => memoryWithSwapBytes !== undefined],
  ['the log driver `none`', ({ discardsOutput }) => discardsOutput !== undefined],
  ['`systempaths=unconfined`', ({ unconfined = [] }) => unconfined.includes('systempaths')],
  ['an extra host with several addresses', ({ extraHosts = {} }) => Object.values(extraHosts).some(Array.isArray)],
];

/** Returns the first option of the definition that needs `SPEC_FORMAT`. */
function newOptionOf(spec: ServiceSpec): string | undefined {
  const used = CONTAINER_OPTIONS.find(([, isUsedBy]) => Object.values(spec.containers ?? {}).some(isUsedBy));
  if (used !== undefined) return used[0];
  if (spec.failover === 'always') return '`failover: always`';
  if (spec.schedules !== undefined) return 'scheduled commands';
  if (spec.stopped !== undefined) return 'a stopped container';
  const all = Object.values(spec.containers ?? {});
  if (all.some((each) => each.internalNetworks !== undefined)) return 'an internal network';
  if (all.some((each) => each.aliasNetworks !== undefined)) return 'an alias on only some of its networks';
  const mounts = all.flatMap((container) => container.mounts ?? []);
  return mounts.some((mount) => mount.type === 'volume' && mount.isFile === true) ? 'a writable file' : undefined;
}

export async function requireReadable(
  { platform, nodes }: Parts,
  name: string,
  spec: ServiceSpec,
  option = newOptionOf(spec),
): Promise<void> {
  if (option === undefined) return;
  // A voter can become the scheduler.
  const readers = platform.members.online().filter((node) => !node.self && (node.voter || isSelected(node, spec)));
  const reportOf = nodes.reports();
  const formats = await Promise.all(readers.map(async ({ aid }) => (await reportOf(aid))?.specFormat));
  const older = readers.filter((_node, index) => (formats[index] ?? SPEC_FORMAT) < SPEC_FORMAT);
  if (older.length === 0) return;
  throw refused(
    `${name} has ${option}, for which the agent on ${older.map((node) => node.name).join(', ')} is too old`,
    'Finish the upgrade with `provision --upgrade HOST` or `robonet update --everywhere`, and try again.',
  );
}
