/** The options of a definition that an agent of the previous release cannot read. Pure. */
import type { ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import type { ServiceSpec } from './spec.ts';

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
export function newOptionOf(spec: ServiceSpec): string | undefined {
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
