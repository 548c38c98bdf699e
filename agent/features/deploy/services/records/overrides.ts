/**
 * The settings that commands have changed since a service was deployed from a file. The next deployment from that file
 * keeps them, by a three-way merge of each setting (docs/internals/deployments.md#settings-from-commands). Pure.
 */
import { hash } from 'node:crypto';
import * as z from 'zod';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import { PRIVATE_VALUES } from '../public/containers.ts';
import { SERVICE_FIELDS } from '../public/fields.ts';
import type { ServiceSpec } from '../public/spec.ts';

const override = z.object({
  /** The setting's path in the definition, with spaces between its parts, such as `publish address`. */
  key: z.string(),
  /** The digest of the value that the command replaced. Null if the setting had none. */
  base: z.string().nullable(),
  /** True if an edit of the stored source made the change, so that only the owner's own files lack it. */
  isInSource: z.boolean().optional(),
});
export type Override = z.infer<typeof override>;

export const overrides = z.object({
  settings: z.array(override).readonly(),
  /** False if commands may have made further changes before this record began, as after a restore. */
  isComplete: z.boolean(),
  /** True if the last file had `publish: false`. */
  isUnpublished: z.boolean().optional(),
  /** True if the stored source has been edited since it came from the owner's files. */
  isEdited: z.boolean().optional(),
});
export type Overrides = z.infer<typeof overrides>;

/** The fields that a command can set. A change of an app's containers belongs in its file. */
const FIELDS: readonly (keyof ServiceSpec)[] = [
  ...SERVICE_FIELDS.map(({ field }) => field),
  ...(['needs', 'on', 'env', 'secrets', 'nodeEnv', 'port', 'grant', 'volumes', 'publish'] as const),
];
/** Matches the keys of the objects that mean something even if they are empty. */
const MAY_BE_EMPTY = /^(?:publish|volumes \S+)$/;
const FORWARDED_PORT = /^publish ports /;

type Tree = Record<string, unknown>;
/** The values of a definition by key, without defaults. */
type Settings = ReadonlyMap<string, unknown>;

const isTree = (value: unknown): value is Tree => typeof value === 'object' && value !== null && !Array.isArray(value);
const digestOf = (value: unknown): string | null =>
  value === undefined ? null : hash('sha256', canonicalJson(value)).slice(0, 8);
export const isOfPublish = (key: string): boolean => key.split(' ')[0] === 'publish';
/** Whether a setting other than the number of replicas is no part of a version. */
export const isUnversioned = (key: string): boolean => isOfPublish(key) || key === 'failover' || key === 'canary';

function entriesOf(key: string, value: unknown): readonly (readonly [string, unknown])[] {
  if (value === undefined) return [];
  if (!isTree(value) || FORWARDED_PORT.test(key)) return [[key, value]];
  const inner = Object.entries(value).flatMap(([name, each]) => entriesOf(`${key} ${name}`, each));
  return MAY_BE_EMPTY.test(key) ? [[key, {}], ...inner] : inner;
}

function settingsOf(spec: Partial<ServiceSpec>): Settings {
  const { replicas, needs, on = [], secrets, publish } = spec;
  const ports = publish?.ports?.map((each) => [`${String(each.port)}/${each.protocol ?? 'tcp'}`, each] as const);
  const tree: Tree = {
    ...spec,
    replicas: replicas === 1 ? undefined : replicas,
    needs: needs === '' ? undefined : needs,
    on: on.length === 0 ? undefined : on.toSorted(),
    secrets: { ...secrets, [PRIVATE_VALUES]: undefined },
    publish: publish && { ...publish, ports: Object.fromEntries(ports ?? []) },
  };
  return new Map(FIELDS.flatMap((field) => entriesOf(field, tree[field])));
}

/** Returns the value of one field of a definition, from its settings. */
function fieldOf(field: string, settings: Settings): unknown {
  const root: Tree = { replicas: 1, needs: '', on: [], env: {}, secrets: {} };
  for (const [key, value] of settings) {
    const path = key.split(' ');
    if (path[0] !== field) continue;
    const name = path.pop() ?? '';
    let parent = root;
    for (const part of path) {
      parent[part] ??= {};
      parent = parent[part] as Tree;
    }
    parent[name] = MAY_BE_EMPTY.test(key) ? (parent[name] ?? {}) : value;
  }
  const found = root[field];
  if (field === 'publish' && isTree(found) && isTree(found['ports'])) found['ports'] = Object.values(found['ports']);
  return found;
}

function changedKeys(before: Settings, after: Settings): readonly string[] {
  const keys = new Set([...before.keys(), ...after.keys()]);
  return [...keys].filter((key) => digestOf(before.get(key)) !== digestOf(after.get(key)));
}

/** Returns the overrides after a command has changed `before` to `after`. */
export function afterCommand(
  earlier: readonly Override[],
  before: Partial<ServiceSpec>,
  after: Partial<ServiceSpec>,
): readonly Override[] {
  const old = settingsOf(before);
  const next = settingsOf(after);
  // As under Docker Compose, deploying a stopped app starts it.
  const isStopOrStart = before.replicas === 0 || after.replicas === 0;
  const keys = changedKeys(old, next).filter((key) => key !== 'replicas' || !isStopOrStart);
  const changed = keys.map((key) => {
    const known = earlier.find((each) => each.key === key);
    return { key, base: known === undefined ? digestOf(old.get(key)) : known.base };
  });
  return [
    ...earlier.filter(({ key }) => !keys.includes(key)),
    ...changed.filter(({ key, base }) => base !== digestOf(next.get(key))),
  ];
}

/**
 * Infers the overrides of a definition that has no complete record of them. `earlierFile` is the definition that its
 * last file describes, if that is known.
 */
export function inferOverrides(current: ServiceSpec, earlierFile: Partial<ServiceSpec> | undefined): Override[] {
  const stated = settingsOf(earlierFile ?? {});
  // Without the earlier file, the owner may just have removed the setting from it. Access then ends, as the file says.
  const mayBeWithdrawn = (key: string): boolean =>
    earlierFile === undefined && /^(?:publish allow|grant |secrets )/.test(key);
  const added = [...settingsOf(current).keys()].filter((key) => !stated.has(key) && !mayBeWithdrawn(key));
  const isUnpublished = stated.has('publish') && current.publish === undefined;
  const removed = isUnpublished ? [...stated.keys()].filter(isOfPublish) : [];
  return [...added, ...removed].map((key) => ({ key, base: digestOf(stated.get(key)) }));
}

export interface Merged<Spec> {
  readonly spec: Spec;
  /** The overrides that are still in effect. */
  readonly kept: readonly Override[];
}

/**
 * Returns the definition of a file with the settings that commands have made. A setting stays unless the file has a new
 * value for it. For a service from an apply file, any value of the file wins, except under `publish`.
 */
export function mergeOverrides<Spec extends ServiceSpec>(
  file: Spec,
  current: ServiceSpec,
  recorded: readonly Override[],
): Merged<Spec> {
  const wanted = settingsOf(file);
  const present = settingsOf(current);
  const isNewInFile = (key: string): boolean =>
    wanted.has(key) && digestOf(wanted.get(key)) !== recorded.find((each) => each.key === key)?.base;
  const isEnforced = (key: string): boolean => file.containers === undefined && wanted.has(key) && !isOfPublish(key);
  const publishesAnew = current.publish === undefined && [...wanted.keys()].filter(isOfPublish).some(isNewInFile);
  const candidates = recorded
    .filter(({ key }) => !isNewInFile(key) && !isEnforced(key) && !(publishesAnew && isOfPublish(key)))
    .filter(({ key }) => digestOf(present.get(key)) !== digestOf(wanted.get(key)));
  // A setting ends with the name or the volume that it belongs to.
  const hasOwner = (key: string): boolean => {
    const [owner] = /^(?:publish|volumes \S+)(?= )/.exec(key) ?? [];
    return owner === undefined || wanted.has(owner) || candidates.some((each) => each.key === owner);
  };
  const keys = candidates.map(({ key }) => key).filter(hasOwner);

  return {
    spec: withSettingsOf(file, current, keys),
    kept: candidates
      .filter(({ key }) => keys.includes(key))
      .map((each) => ({ ...each, base: digestOf(wanted.get(each.key)) })),
  };
}

/** Returns `spec` with the values that `other` has for these keys. */
export function withSettingsOf<Spec extends ServiceSpec>(
  spec: Spec,
  other: ServiceSpec,
  keys: readonly string[],
): Spec {
  const taken = settingsOf(other);
  const merged = new Map([...settingsOf(spec)].filter(([key]) => !keys.includes(key)));
  for (const [key, value] of taken) if (keys.includes(key)) merged.set(key, value);
  const differing = changedKeys(merged, taken);
  const fields = FIELDS.filter((field) => keys.some((key) => key.split(' ')[0] === field)).map((field) => {
    // The other value has its own order of ports, which must not look like a change.
    const isSame = field === 'publish' && !differing.some(isOfPublish);
    return [field, isSame ? other.publish : fieldOf(field, merged)] as const;
  });
  return { ...spec, ...Object.fromEntries(fields) };
}
