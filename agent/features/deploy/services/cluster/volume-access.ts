/**
 * Applies the rule of `value-access.ts` to an app's containers and volumes, which hold its values and its writable files
 * (docs/internals/authority.md#the-values-of-an-app).
 */
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { filesInVolumes } from '../public/values.ts';
import type { Parts } from './parts.ts';
import { knownVersions, valueTouches } from './value-access.ts';

type Context = Pick<Parts, 'platform' | 'records' | 'volumes'>;

/** Returns the stored versions, the latest first, except those whose volumes were deleted after the app's removal. */
function versionsOnVolumes(context: Context, name: string): readonly ServiceSpec[] {
  const history = context.records.historyOf(name);
  const id = context.volumes.idOf(name);
  const deletion = history.findLastIndex(({ ended }) => ended?.volumes !== undefined && ended.volumes !== id);
  const outdated = history.slice(0, deletion + 1).map(({ spec }) => spec);
  return knownVersions(context, name).filter((spec) => !outdated.includes(spec));
}

/**
 * Returns the versions that have put somebody else's files into the app's volumes, or into those of `among`. The files
 * stay there when another version replaces such a version.
 */
export function versionsWithForeignFiles(
  context: Context,
  name: string,
  by: Principal,
  among?: readonly string[],
): readonly ServiceSpec[] {
  const states = context.volumes.states();
  const existing = context.volumes.setsOf(name).flatMap((set) => Object.keys(states.get(set)?.kinds ?? {}));
  const deliveries = versionsOnVolumes(context, name)
    .flatMap((spec) => filesInVolumes(spec).map((files) => ({ ...files, spec })))
    .filter(({ volume }) => existing.includes(volume) && among?.includes(volume) !== false);
  return [...Map.groupBy(deliveries, ({ digest }) => digest).values()]
    .map((same) => same.map(({ spec }) => spec))
    .filter((specs) => specs.every((spec) => valueTouches(context, name, by, spec).length > 0))
    .flat();
}

/** Whether the app's containers or volumes may hold values that the principal has not supplied. */
export function holdsForeignValues(context: Context, name: string, by: Principal): boolean {
  const { records } = context;
  // The history of a removed app expires, but the names of its keys stay.
  if (knownVersions(context, name).length === 0) return records.sealingOf(name).keys.length > 0;
  const { versions, replicas } = records.placementOf(name);
  // During an update, a container may still have the values of the earlier version.
  const running = [versionsOnVolumes(context, name)[0], ...replicas.map(({ version }) => versions[version])];
  return (
    running.some((spec) => spec !== undefined && valueTouches(context, name, by, spec).length > 0) ||
    versionsWithForeignFiles(context, name, by).length > 0
  );
}
