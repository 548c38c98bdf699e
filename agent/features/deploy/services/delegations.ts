/**
 * A standing approval for one node to change the digests of a service's images, and nothing else. That node records
 * each such version under its own keys, with the digests of the approved version from which it derives.
 */
import * as z from 'zod';
import type { ServiceSpec } from '#agent/lib/services/spec.ts';
import { versionOf } from '#agent/lib/services/versions.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { imagePin } from '#agent/platform/workloads/container-spec.ts';
import type { Write } from '#mesh/store/types.ts';

/** Followed by `NAME/NODE`. False ends it, and leaves the versions from before then approved. */
export const DELEGATION_KEYS = 'approved/_updaters/';

const pins = z.record(z.string(), imagePin);
const versionKeys = (node: string, name: string): string => `nodes/${node}/updates/${name}/`;

export class Delegations {
  readonly #store: FeatureStore;

  constructor(store: FeatureStore) {
    this.#store = store;
  }

  has(name: string, node: string): boolean {
    return this.#store.local.get(`${DELEGATION_KEYS}${name}/${node}`)?.value === true;
  }

  /** For an approved transaction that makes `node` the only delegate. Empty if it is. */
  assign(name: string, node: string | undefined): readonly Write<unknown>[] {
    const ended = this.#delegates(name)
      .filter((each) => each.isActive && each.node !== node)
      .map((each) => each.node);
    const added = node === undefined || this.has(name, node) ? [] : [node];
    return [...added, ...ended].map((each) => ({
      kind: 'put',
      key: `${DELEGATION_KEYS}${name}/${each}`,
      value: each === node,
    }));
  }

  /** The definition whose approval covers `spec`, if a delegate has deployed it. */
  baseOf(name: string, spec: ServiceSpec): ServiceSpec | undefined {
    for (const { node, isActive, revision } of this.#delegates(name)) {
      const entry = this.#store.local.get(versionKeys(node, name) + versionOf(spec));
      const approved = pins.safeParse(entry?.value).data;
      if (entry === undefined || approved === undefined || (!isActive && entry.revision > revision)) continue;
      const containers = Object.entries(spec.containers ?? {}).map(
        ([key, each]) => [key, { ...each, pin: approved[key] }] as const,
      );
      return { ...spec, containers: Object.fromEntries(containers) };
    }
    return undefined;
  }

  /** The delegate's writes for deploying `spec`. They also delete its records of versions other than `kept`. */
  record(
    node: string,
    name: string,
    spec: ServiceSpec,
    base: ServiceSpec,
    kept: readonly ServiceSpec[],
  ): readonly Write<unknown>[] {
    const prefix = versionKeys(node, name);
    const keys = [spec, ...kept].map((each) => prefix + versionOf(each));
    const unused = this.#store.local.list(prefix).entries.filter(({ key }) => !keys.includes(key));
    const value = Object.fromEntries(Object.entries(base.containers ?? {}).map(([key, { pin }]) => [key, pin]));
    return [
      ...unused.map(({ key }) => ({ kind: 'delete', key }) as const),
      { kind: 'put', key: prefix + versionOf(spec), value },
    ];
  }

  #delegates(name: string): readonly { node: string; isActive: boolean; revision: number }[] {
    const prefix = `${DELEGATION_KEYS}${name}/`;
    return this.#store.local.list(prefix).entries.map(({ key, value, revision }) => ({
      node: key.slice(prefix.length),
      isActive: value === true,
      revision,
    }));
  }
}
