/** The API methods and high-risk commands that steps can use. */
import type { ApiMethodSpec, Contract } from '#agent/platform/contract/contract.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { suggest } from './public/check.ts';
import { type Activity, isGranted } from './public/definition.ts';
import { featuresFor } from '#agent/platform/feature-names.ts';

type Section = 'api' | 'highRiskCommands';
type Spec<Name extends Section> = NonNullable<Contract[Name]>[string];

/**
 * Returns the declaration of an API method or operation. Throws, with a suggestion, if no feature declares that name.
 */
export async function declared<Name extends Section>(
  features: readonly Feature[],
  section: Name,
  name: string,
): Promise<Spec<Name>> {
  const known: string[] = [];
  const candidates = featuresFor(features, name);
  for (const feature of candidates.length === 0 ? features : candidates) {
    const specs: Readonly<Record<string, unknown>> = (await feature.contract?.())?.contract[section] ?? {};
    if (Object.hasOwn(specs, name)) return specs[name] as Spec<Name>;
    known.push(...Object.keys(specs));
  }
  throw new Error(`there is no ${section === 'api' ? 'method' : 'operation'} '${name}'${suggest(name, known)}`);
}

/** Returns the declaration of an API method. Throws if a workflow step may not call that method. */
export async function callable(features: readonly Feature[], method: string): Promise<ApiMethodSpec> {
  const spec = await declared(features, 'api', method);
  if (spec.risk === 'high')
    throw new Error(`${method} is high-risk; use an \`action\` or \`operation\` step, which waits for the voters`);
  if (spec.role === 'local') throw new Error(`${method} works only for a person logged in to the node`);
  if (spec.streams === 'bytes')
    throw new Error(`${method} returns bytes, not a value; for stored files use \`download\``);
  return spec;
}

export async function needsAdmin(features: readonly Feature[], activity: Activity): Promise<boolean> {
  const { action, operation, call } = activity;
  return (
    isGranted(activity) ||
    (action ?? operation) !== undefined ||
    (call !== undefined && (await callable(features, call)).role === 'admin')
  );
}

/**
 * Whether a step that needs an admin has the same effect whichever node starts it. That is not so for a method that
 * changes the node on which it is called, or for a high-risk request, which counts as a confirmation at that node.
 */
export async function isPortable(features: readonly Feature[], activity: Activity): Promise<boolean> {
  if (activity.call === undefined) return isGranted(activity);
  const { safeguard, touches } = await callable(features, activity.call);
  const changesOwnNode = safeguard === 'own-node' || (typeof touches === 'object' && 'ownNode' in touches);
  return !changesOwnNode && (activity.on ?? activity.needs) === undefined;
}
