/** Which containers an update restarts. The plan and the node decide it by the same fingerprints. Pure. */
import { fingerprintsOf, type Resolve } from '#agent/platform/workloads/container-fingerprint.ts';
import { effectiveContainers, PRIVATE_VALUES } from '../public/containers.ts';
import type { ServiceSpec } from '../public/spec.ts';

/** What an update does to each container. Each container's name is in exactly one list. */
export interface ContainerChanges {
  readonly added: readonly string[];
  readonly removed: readonly string[];
  readonly replaced: readonly string[];
  /**
   * The containers that read values from a secret that has changed. Without those values, only the node can
   * determine whether their own have changed.
   */
  readonly replacedIfValuesChanged: readonly string[];
  readonly kept: readonly string[];
}

export function containerFingerprints(spec: ServiceSpec, resolve: Resolve): ReadonlyMap<string, string> {
  const { generation, stopTimeoutMs, volumes = {} } = spec;
  const kinds = new Map(
    Object.entries(volumes).map(([name, { copies }]) => [name, copies === 1 ? 'local' : 'replicated']),
  );
  const isFenced = [...kinds.values()].includes('replicated');
  return fingerprintsOf(effectiveContainers(spec), resolve, ({ mounts = [] }) => ({
    generation,
    stopTimeoutMs,
    isFenced,
    volumes: mounts.map((mount) => (mount.type === 'volume' ? kinds.get(mount.source) : undefined)),
  }));
}

/** The private values of two versions, by their keys. */
export interface KnownValues {
  readonly before: ReadonlyMap<string, string>;
  readonly after: ReadonlyMap<string, string>;
}

/** Returns what an update from `before` to `after` does to each container of a replica that stays on its node. */
export function containerChanges(
  before: ServiceSpec | undefined,
  after: ServiceSpec,
  known?: KnownValues,
): ContainerChanges {
  const fingerprints = (
    spec: ServiceSpec | undefined,
    values: ReadonlyMap<string, string> | undefined,
    withSecrets: boolean,
  ): ReadonlyMap<string, string> =>
    spec === undefined
      ? new Map()
      : containerFingerprints(spec, (value) => {
          if (typeof value === 'string') return JSON.stringify(value);
          const text = value.secret === PRIVATE_VALUES ? values?.get(value.key ?? '') : undefined;
          return JSON.stringify(text ?? [withSecrets && [spec.secrets[value.secret], value.key]]);
        });
  const oldSettings = fingerprints(before, known?.before, false);
  const newSettings = fingerprints(after, known?.after, false);
  const oldSecrets = fingerprints(before, known?.before, true);
  const newSecrets = fingerprints(after, known?.after, true);
  const changeOf = (name: string): keyof ContainerChanges => {
    if (!oldSettings.has(name)) return 'added';
    if (!newSettings.has(name)) return 'removed';
    if (oldSettings.get(name) !== newSettings.get(name)) return 'replaced';
    return oldSecrets.get(name) === newSecrets.get(name) ? 'kept' : 'replacedIfValuesChanged';
  };
  const groups = Object.groupBy(new Set([...newSettings.keys(), ...oldSettings.keys()]), changeOf);
  return { added: [], removed: [], replaced: [], replacedIfValuesChanged: [], kept: [], ...groups };
}
