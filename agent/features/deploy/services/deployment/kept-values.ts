/** Lets a member change an app whose values it may not read. A change that could reveal them needs an approval. */
import { isDeepStrictEqual } from 'node:util';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import type { Touch } from '#agent/platform/contract/effects.ts';
import { fileTouches, knownVersions, mayReadSource, mayReadValues, unreadableOrigin } from '../cluster/value-access.ts';
import { versionsWithForeignFiles } from '../cluster/volume-access.ts';
import { bundlesOf } from '../public/containers.ts';
import type { Target } from '../public/deployment.ts';
import { refused } from '../public/errors.ts';
import { HIDDEN, versionOfHidden } from '../public/hidden-values.ts';
import { isSameButForScale } from '../public/sealed-spec.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { valuesOf, withValues } from '../public/values.ts';
import { versionOf } from '../public/versions.ts';
import { privateFilesOf } from '../records/stored-source.ts';
import type { Draft } from './draft.ts';

const check = ({ parts, by }: Draft, touches: readonly Touch[]): void => parts.platform.policy.check(by, touches);

/** Refuses a change for which this node lacks the app's key. The refusal names the right that lets it borrow the key. */
export function requireKey(draft: Draft): never {
  const { parts, name, by } = draft;
  check(draft, [privateFilesOf(parts.platform, name, by)]);
  throw parts.encryption.keyFault(name);
}

/** The fields that decide what receives an app's values. */
function programOf({ containers, command, healthCommand, env, nodeEnv, schedules, sealed }: ServiceSpec): string {
  const program = { containers, command, healthCommand, env, nodeEnv, schedules, values: sealed?.values };
  return canonicalJson(JSON.parse(JSON.stringify(program)));
}

/** Notes that the new definition gives values of these stored versions to another program. */
function noteKept(draft: Draft, origins: readonly ServiceSpec[]): void {
  const { parts, name, by } = draft;
  draft.unreadableOrigin ??= origins.find((origin) => !mayReadValues(parts, name, by, origin));
}

/** Returns the definition without references, and the stored versions to which they referred. */
function resolved(
  draft: Draft,
  given: ServiceSpec,
  known: readonly ServiceSpec[],
): { readonly spec: ServiceSpec; readonly origins: readonly ServiceSpec[] } {
  const { parts, name } = draft;
  const unknown = (): Error =>
    refused(`the definition of ${name} has ${HIDDEN} in place of a value`, 'Read it again as an admin.');
  if (given.sealed !== undefined) {
    if (!known.some((each) => isSameButForScale(each, given))) throw parts.encryption.keyFault(name);
    return { spec: given, origins: [] };
  }
  const origins = new Set<ServiceSpec>();
  const spec = withValues(given, (value, place) => {
    const version = versionOfHidden(value);
    if (version === undefined) return value;
    const origin = known.find((each) => versionOf(each).startsWith(version));
    const kept = origin && valuesOf(origin).get(place);
    if (origin === undefined || kept === undefined) throw unknown();
    origins.add(origin);
    return kept;
  });
  const encrypted = origins.values().find(({ sealed }) => sealed !== undefined);
  if (encrypted?.sealed === undefined) {
    if (JSON.stringify(spec).includes(`${HIDDEN}"`)) throw unknown();
    return { spec, origins: [...origins] };
  }
  // Without the key, this node can keep the values of a version only all together. A permit lets it borrow the key.
  if (origins.size > 1 || !isDeepStrictEqual(valuesOf(spec), valuesOf(encrypted))) requireKey(draft);
  return { spec: { ...spec, sealed: encrypted.sealed }, origins: [encrypted] };
}

/**
 * Returns a caller's definition with the stored values in place of its references to them. Throws if it mounts files
 * of another app that the caller may not read.
 */
export function withKeptValues(draft: Draft, given: ServiceSpec): ServiceSpec {
  const { parts, name, by } = draft;
  const known = knownVersions(parts, name);
  const { spec, origins } = resolved(draft, given, known);
  if (known.some((each) => programOf(each) === programOf(spec))) return spec;
  const otherFiles: string[] = [];
  for (const digest of bundlesOf(spec)) {
    const users = known.filter((each) => bundlesOf(each).includes(digest));
    if (users.length === 0) otherFiles.push(digest);
    else if (!users.some((each) => mayReadValues(parts, name, by, each))) noteKept(draft, users);
  }
  noteKept(draft, origins);
  check(draft, fileTouches(parts, by, otherFiles));
  return spec;
}

/** Throws unless the caller may read the stored files, from which an edit starts. */
export function requireReadableSource(draft: Draft): void {
  const { parts, name, by } = draft;
  if (!mayReadSource(parts, name, by)) check(draft, [privateFilesOf(parts.platform, name, by)]);
}

/** Notes whether a caller's own file gets variables that an earlier command has set. */
export function noteKeptVariables(draft: Draft, file: ServiceSpec, merged: ServiceSpec): void {
  const own = valuesOf(file);
  const keepsSome = valuesOf(merged)
    .entries()
    .some(([place, value]) => own.get(place) !== value);
  if (!keepsSome) return;
  const origins = knownVersions(draft.parts, draft.name).slice(0, 1);
  // Without the key, the kept variables would get `(hidden)` as their values.
  if (origins.some(({ sealed }) => sealed !== undefined)) requireKey(draft);
  noteKept(draft, origins);
}

/** Notes whether a new program gets a volume that holds somebody else's files. */
export function noteKeptVolumes(draft: Draft, { kind }: Target, spec: ServiceSpec): void {
  const { parts, name, by } = draft;
  const choosesProgram = kind === 'compose' || kind === 'edit' || kind === 'spec';
  // A protected app needs an approval for every change, and for reading its volumes.
  if (!choosesProgram || parts.permissions.isProtected(name)) return;
  if (knownVersions(parts, name).some((each) => programOf(each) === programOf(spec))) return;
  noteKept(draft, versionsWithForeignFiles(parts, name, by, Object.keys(spec.volumes ?? {})));
}

/** Notes whether stored values go to a new image that was pushed without an admin's key. */
export async function noteUntrustedImages(draft: Draft, spec: ServiceSpec): Promise<void> {
  const { parts, name, by } = draft;
  const origin = unreadableOrigin(parts, name, by, spec);
  if (origin === undefined) return;
  const images = await parts.platform.use('images');
  const isUntrusted = Object.entries(spec.containers ?? {}).some(([container, { image, pin }]) => {
    const isNew = pin !== undefined && pin.digest !== origin.containers?.[container]?.pin?.digest;
    return isNew && images.pusherOf(image, pin.digest) !== undefined;
  });
  if (isUntrusted) noteKept(draft, [origin]);
}
