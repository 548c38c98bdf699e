/** The options of a definition that an agent of the previous release cannot read. Pure. */
import type { ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import type { ServiceSpec } from './spec.ts';

/**
 * Each option that was added since the previous release, with the test for it. The first entry raises `SPEC_FORMAT`.
 * The list is emptied after each release.
 */
const NEW_OPTIONS: readonly (readonly [string, (spec: ServiceSpec) => boolean])[] = [
  ['the setting on_unhealthy', ({ onUnhealthy }) => onUnhealthy !== undefined],
  [
    'a secret file that is not text in UTF-8',
    ({ containers = {} }) =>
      Object.values(containers).some(({ mounts = [] }) =>
        mounts.some((mount) => mount.type === 'text' && mount.encoding !== undefined),
      ),
  ],
  ["a network's subnet or a fixed address", (spec) => someContainerHas(spec, 'addresses')],
  ['a network with IPv6', (spec) => someContainerHas(spec, 'hasIpv6')],
  ['a network from before its renaming', (spec) => someContainerHas(spec, 'keptNetworks')],
];

const someContainerHas = ({ containers = {} }: ServiceSpec, field: keyof ContainerSpec): boolean =>
  Object.values(containers).some((container) => container[field] !== undefined);

/** Returns the first option of the definition that needs `SPEC_FORMAT`. */
export function newOptionOf(spec: ServiceSpec): string | undefined {
  return NEW_OPTIONS.find(([, isUsedBy]) => isUsedBy(spec))?.[0];
}
