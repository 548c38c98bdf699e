/** Decides whether a container can keep running through an update. Pure. */
import { hash } from 'node:crypto';
import { canonicalJson } from '../codec/canonical-json.ts';
import {
  type Containers,
  type ContainerSpec,
  type ContainerValue,
  namespaceOwnersOf,
  startOrder,
} from './container-spec.ts';

/** Gives the text that a value stands for. */
export type Resolve = (value: ContainerValue) => string;

/**
 * Returns a hash of a container's settings, which changes whenever the container must be created again. The order of
 * keys does not matter.
 */
export function fingerprintOf(spec: ContainerSpec, resolve: Resolve, context: unknown): string {
  const settings = {
    ...spec,
    pin: spec.pin?.digest,
    entrypoint: spec.entrypoint?.map(resolve),
    command: spec.command?.map(resolve),
    environment: Object.fromEntries(Object.entries(spec.environment ?? {}).map(([key, each]) => [key, resolve(each)])),
    healthCheck: { ...spec.healthCheck, command: spec.healthCheck?.command?.map(resolve) },
    mounts: spec.mounts?.map((mount) => {
      if (mount.type === 'share') return { ...mount, options: resolve(mount.options) };
      return mount.type === 'text' ? { ...mount, content: resolve(mount.content) } : mount;
    }),
    // These describe its relation to other containers, which can change while it runs.
    dependsOn: undefined,
    restartWith: undefined,
    networks: undefined,
    internalNetworks: undefined,
    aliasNetworks: undefined,
    keptNetworks: undefined,
  };
  return hash('sha256', canonicalJson([settings, context]));
}

/**
 * Returns each container's fingerprint by name. It includes the fingerprints of the containers with which that
 * container must restart.
 */
export function fingerprintsOf(
  containers: Containers,
  resolve: Resolve,
  contextOf: (spec: ContainerSpec) => unknown,
): ReadonlyMap<string, string> {
  const fingerprints = new Map<string, string>();
  for (const name of startOrder(containers)) {
    const spec = containers[name] as ContainerSpec;
    const followed = [...(spec.restartWith ?? []), ...namespaceOwnersOf(spec)];
    const inherited = followed.toSorted().map((other) => fingerprints.get(other));
    fingerprints.set(name, fingerprintOf(spec, resolve, [contextOf(spec), inherited]));
  }
  return fingerprints;
}
