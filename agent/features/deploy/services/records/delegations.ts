/**
 * A delegation is a standing approval for one node to change the digests of a service's images, and a catalogue app's
 * tags. That node and a witness each record such a version under their own keys, together with the images of the
 * approved version from which it derives.
 */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { ServiceSpec } from '../public/spec.ts';
import { versionOf } from '../public/versions.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { imagePin } from '#agent/platform/workloads/container-spec.ts';
import type { Entry, Write } from '#mesh/store/types.ts';
import type { Records } from './records.ts';

/** The key prefix of delegations, followed by `NAME/NUMBER`. */
export const DELEGATION_KEYS = 'approved/_updaters/';

export const delegation = z.object({
  node: z.string(),
  /** The other voters at the time of the approval. If there were any, one of them must confirm each version. */
  witnesses: z.array(z.string()),
  /** The pushed images, for which a witness does not query a registry. */
  pushed: z.array(z.string()),
  /** Whether the tags may change too. */
  followsCatalog: z.boolean().optional(),
  /**
   * False once the delegation has ended, which is the only change that it ever gets. Versions from before its end stay
   * approved.
   */
  isActive: z.boolean(),
});
export type Delegation = z.infer<typeof delegation>;

const repositoryOf = (image: string): string => image.replace(/(?::[\w.-]+)?(?:@.*)?$/, '');

/**
 * Whether a delegation allows `image` in place of the `approved` image. Any trusted member can write a catalogue, so no
 * delegation covers an image from another repository.
 */
export function coversImage(given: Delegation | undefined, approved: string | undefined, image: string): boolean {
  return approved === image || (given?.followsCatalog === true && repositoryOf(approved ?? '') === repositoryOf(image));
}

/**
 * The approved version's pins, by container. `image` is present only if it differs from the new version's.
 */
const pins = z.record(z.string(), imagePin.extend({ image: z.string().optional() }));
const versionKeys = (node: string, name: string): string => `nodes/${node}/updates/${name}/`;

export class Delegations {
  readonly #store: FeatureStore;
  readonly #records: Records;

  constructor(store: FeatureStore, records: Records) {
    this.#store = store;
    this.#records = records;
  }

  activeOf(name: string): Delegation | undefined {
    return this.#sinceCreation(name).find(({ value }) => value.isActive)?.value;
  }

  /**
   * Returns the writes, for an approved transaction, that make `next` the service's only active delegation. Empty if it
   * already is.
   */
  assign(name: string, next: Delegation | undefined): readonly Write<unknown>[] {
    if (isDeepStrictEqual(this.activeOf(name), next)) return [];
    const all = this.#all(name);
    const put = (key: string, value: Delegation): Write<unknown> => ({
      kind: 'put',
      key: `${DELEGATION_KEYS}${name}/${key}`,
      value,
    });
    const ended = all
      .filter(({ value }) => value.isActive)
      .map(({ key, value }) => put(key, { ...value, isActive: false }));
    return next === undefined ? ended : [put(String(all.length), next), ...ended];
  }

  /** The definition whose approval covers `spec`, if a delegate has deployed it. */
  baseOf(name: string, spec: ServiceSpec): ServiceSpec | undefined {
    for (const { value, revision } of this.#sinceCreation(name)) {
      const recordOf = (node: string): z.infer<typeof pins> | undefined => {
        const entry = this.#store.local.get(versionKeys(node, name) + versionOf(spec));
        const isInTime = entry !== undefined && (value.isActive || entry.revision < revision);
        return isInTime ? pins.safeParse(entry.value).data : undefined;
      };
      const approved = recordOf(value.node);
      const isConfirmed = value.witnesses.length === 0 || value.witnesses.some((node) => recordOf(node) !== undefined);
      if (approved === undefined || !isConfirmed) continue;
      if (spec.sealed !== undefined) return { ...spec, sealed: { ...spec.sealed, version: this.#lastApproved(name) } };
      const containers = Object.entries(spec.containers ?? {}).map(([key, each]): [string, typeof each] => {
        const recorded = approved[key];
        if (recorded === undefined) return [key, { ...each, pin: undefined }];
        const { image = each.image, ...pin } = recorded;
        return [key, { ...each, pin, image: coversImage(value, image, each.image) ? image : each.image }];
      });
      return { ...spec, containers: Object.fromEntries(containers) };
    }
    return undefined;
  }

  /** The writes by which `node` records `spec`. They also delete its records of versions other than `kept`. */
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
    const value = Object.fromEntries(
      Object.entries(base.containers ?? {}).map(([key, { pin, image }]) => [
        key,
        image === spec.containers?.[key]?.image ? pin : { ...pin, image },
      ]),
    );
    return [
      ...unused.map(({ key }) => ({ kind: 'delete', key }) as const),
      { kind: 'put', key: prefix + versionOf(spec), value },
    ];
  }

  /**
   * Returns the version that was approved last. A node without the app's key cannot compute the version from which an
   * update derives, and assumes this one. The node that runs the update checks it.
   */
  #lastApproved(name: string): string {
    const prefix = `approved/${name}/`;
    const [last] = this.#store.local.list(prefix).entries.toSorted((a, b) => b.revision - a.revision);
    return last?.key.slice(prefix.length) ?? '';
  }

  #all(name: string): readonly Entry<Delegation>[] {
    return this.#store.at(`${DELEGATION_KEYS}${name}/`, delegation).local.list('').entries;
  }

  /**
   * Returns the delegations that were made after the service was created, so that a later service of the same name
   * inherits none.
   */
  #sinceCreation(name: string): readonly Entry<Delegation>[] {
    const createdAt = this.#records.definitions.local.get(name)?.created ?? 0;
    return this.#all(name).filter(({ created }) => created > createdAt);
  }
}
