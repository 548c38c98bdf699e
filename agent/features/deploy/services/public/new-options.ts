/** The options of a definition that an agent of the previous release cannot read. Pure. */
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
];

/** Returns the first option of the definition that needs `SPEC_FORMAT`. */
export function newOptionOf(spec: ServiceSpec): string | undefined {
  return NEW_OPTIONS.find(([, isUsedBy]) => isUsedBy(spec))?.[0];
}
