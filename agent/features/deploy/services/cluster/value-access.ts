/**
 * Who may learn the values and files of an app (docs/internals/authority.md#the-values-of-an-app): whoever acts as an
 * admin, and whoever supplied them.
 */
import type { Touch } from '#agent/platform/contract/effects.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { bundlesOf } from '../public/containers.ts';
import { type HiddenValues, specFor, withReferences } from '../public/hidden-values.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { hasValues, haveSameValues } from '../public/values.ts';
import { versionOf } from '../public/versions.ts';
import { actorOf, supplierOf } from '../records/history.ts';
import { privateFilesOf } from '../records/stored-source.ts';
import type { Parts } from './parts.ts';

type Context = Pick<Parts, 'platform' | 'records'>;

/** Returns every stored version of a service. The first is its definition, or its last one if it was removed. */
export function knownVersions({ records }: Context, name: string): readonly ServiceSpec[] {
  const { spec, previous } = records.definitions.local.get(name)?.value ?? {};
  const history = records.historyOf(name).map((change) => change.spec);
  const placed = Object.values(records.placementOf(name).versions);
  return [spec, ...history.toReversed(), previous, ...placed].filter((each) => each != null);
}

export function hasSupplied({ records }: Context, name: string, by: Principal, spec: ServiceSpec): boolean {
  const actor = actorOf(by);
  return actor !== '' && actor === supplierOf(records.historyOf(name), spec);
}

/** Returns the right that the principal needs to learn the values of this stored version, if it needs any. */
export function valueTouches(context: Context, name: string, by: Principal, spec: ServiceSpec): readonly Touch[] {
  const isFree = !hasValues(spec) || hasSupplied(context, name, by, spec);
  return isFree ? [] : [privateFilesOf(context.platform, name, by)];
}

export function mayReadValues(context: Context, name: string, by: Principal, spec: ServiceSpec): boolean {
  const { platform } = context;
  if (by.isOwnRead === true || platform.policy.allows(by, privateFilesOf(platform, name, by))) return true;
  return valueTouches(context, name, by, spec).length === 0;
}

/** The same for the stored files of a version. `version` may be a prefix, and defaults to the present version. */
export function mayReadSource(context: Context, name: string, by: Principal, version = ''): boolean {
  const spec = knownVersions(context, name).find((each) => versionOf(each).startsWith(version));
  if (spec !== undefined && hasSupplied(context, name, by, spec)) return true;
  return context.platform.policy.allows(by, privateFilesOf(context.platform, name, by));
}

/** Returns the stored version that has the values of `spec`, if the principal may not read them. */
export function unreadableOrigin(
  context: Context,
  name: string,
  by: Principal,
  spec: ServiceSpec,
): ServiceSpec | undefined {
  if (mayReadValues(context, name, by, spec)) return undefined;
  const known = knownVersions(context, name);
  return known.find((each) => versionOf(each) === versionOf(spec)) ?? known.find((each) => haveSameValues(each, spec));
}

/** Returns which values the principal does not see in the difference between these definitions. */
export function hiddenInPlan(
  context: Context,
  name: string,
  by: Principal,
  specs: readonly (ServiceSpec | undefined)[],
): HiddenValues {
  const isUnreadable = specs.some(
    (spec) => spec !== undefined && unreadableOrigin(context, name, by, spec) !== undefined,
  );
  return isUnreadable ? 'all' : 'passwords';
}

/**
 * Returns a definition as the principal may see it. A member who may change the app, but not read its values, gets
 * references to them, which it can send back in a changed definition.
 */
export function definitionFor(context: Context, name: string, by: Principal, spec: ServiceSpec): ServiceSpec {
  if (by.role !== 'local' || spec.sealed !== undefined) return specFor(by, spec);
  const origin = unreadableOrigin(context, name, by, spec);
  return origin === undefined ? spec : withReferences(spec, origin);
}

/**
 * Returns the rights that the principal needs to mount the stored files with these digests. Every viewer knows the
 * digests, so knowing one proves nothing.
 */
export function fileTouches(context: Context, by: Principal, digests: readonly string[]): readonly Touch[] {
  const { platform, records } = context;
  if (digests.length === 0) return [];
  const names = [records.definitions, records.histories].flatMap(({ local }) =>
    local.list('').entries.map(({ key }) => key),
  );
  const owners = [...new Set(names)].flatMap((name) => [
    ...knownVersions(context, name).map((spec) => ({
      name,
      files: bundlesOf(spec),
      isOwn: () => hasSupplied(context, name, by, spec),
    })),
    { name, files: records.deploymentsOf(name).sources.map(({ digest }) => digest), isOwn: () => false },
  ]);
  return digests.flatMap((digest) => {
    const users = owners.filter(({ files }) => files.includes(digest));
    const [first] = users;
    return first === undefined || users.some(({ isOwn }) => isOwn()) ? [] : privateFilesOf(platform, first.name, by);
  });
}
