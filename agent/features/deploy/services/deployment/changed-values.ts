/** Names the private values that a deployment changes, without showing them. */
import { ignoreFault } from '#core/errors/fault.ts';
import { PRIVATE_VALUES } from '../public/containers.ts';
import type { Effect } from '../public/deployment.ts';
import type { ServiceSpec } from '../public/spec.ts';
import type { SourceReference } from '../records/records.ts';
import { wholeSource } from '../records/stored-source.ts';
import type { KnownValues } from '../replicas/container-changes.ts';
import type { Draft } from './draft.ts';

type Values = ReadonlyMap<string, string>;

export async function changedValues(draft: Draft, spec: ServiceSpec): Promise<readonly Effect[]> {
  const { name, current } = draft;
  const before = current?.secrets[PRIVATE_VALUES];
  const after = spec.secrets[PRIVATE_VALUES];
  if (before === undefined || after === undefined || before === after) return [];
  const known = await knownValuesOf(draft);
  const names = known === undefined ? [] : differingNames(known.before, known.after);
  const text =
    names.length === 0 ? `The private values of ${name} change.` : `These private values change: ${names.join(', ')}.`;
  return [{ kind: 'source', level: 'notice', subject: name, text }];
}

/** Returns the private values of the app's present source and of the deployment, if the caller may use both. */
export async function knownValuesOf(draft: Draft): Promise<KnownValues | undefined> {
  const before = await valuesOf(draft, draft.parts.records.sourceOf(draft.name));
  const after = draft.privateValues ?? (await valuesOf(draft, draft.source));
  return before && after && { before, after };
}

/** Whether the deployment is known to have the private values of the app's present source. */
export async function keepsValues(draft: Draft): Promise<boolean> {
  const old = await valuesOf(draft, draft.parts.records.sourceOf(draft.name));
  return (
    old !== undefined && draft.privateValues !== undefined && differingNames(old, draft.privateValues).length === 0
  );
}

/**
 * Returns the private values of a stored source. Undefined if no online node can decrypt them, or the caller may not
 * use them, who could otherwise test a guess of a single value.
 */
async function valuesOf(
  { name, by, parts }: Draft,
  reference: SourceReference | null | undefined,
): Promise<Values | undefined> {
  if (reference == null) return undefined;
  const view = await wholeSource(parts.platform, name, reference.digest, by).catch(ignoreFault);
  if (view === undefined) return undefined;
  const { readStoredSource } = await import('../public/compose/read-source.ts');
  return readStoredSource(name, view.source, []).app?.privateValues;
}

function differingNames(old: Values, wanted: Values): readonly string[] {
  const keys = [...old.keys(), ...wanted.keys()].filter((key) => old.get(key) !== wanted.get(key));
  const names = keys.map((key) => key.replace(/#\d+$/, '').replace(/^argument$/, 'a part of a command'));
  return [...new Set(names)].sort();
}
