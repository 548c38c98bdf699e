/** Compares the version that starts with another version of its app, as this node runs them. */
import { resolverOf } from '#agent/platform/workloads/container-arguments.ts';
import type { Parts } from '../cluster/parts.ts';
import { knownVersions } from '../cluster/value-access.ts';
import { versionOf } from '../public/versions.ts';
import type { Difference } from '../records/finished-jobs.ts';
import { variablesOn, withVariables } from '../records/node-selectors.ts';
import type { Assignment } from '../records/records.ts';
import { containerChanges, containerFingerprints } from './container-changes.ts';
import { othersOf, scopeOf } from './update-group.ts';

type Secrets = Readonly<Record<string, string>>;

/** If the mesh no longer has the other version, every container counts as changed. */
export async function differenceBetween(
  parts: Parts,
  version: string,
  next: Assignment,
  secrets: Secrets,
): Promise<Difference> {
  const spec = knownVersions(parts, next.name).find((each) => versionOf(each) === version);
  if (spec === undefined) return { unchanged: [], untied: [] };
  const variables = variablesOn(parts.platform.members.self(), spec);
  const earlier = withVariables({ ...next, version, spec, variables });
  const later = withVariables(next);
  const { added, removed, replaced, replacedIfValuesChanged: doubtful } = containerChanges(earlier.spec, later.spec);
  // Values that can no longer be read count as changed.
  const withOtherValues =
    doubtful.length === 0 ? [] : await findChanged(parts, earlier, later, secrets).catch(() => doubtful);
  const changed = [...added, ...removed, ...replaced, ...withOtherValues];
  return {
    unchanged: Object.keys(later.spec.containers ?? {}).filter((name) => !changed.includes(name)),
    untied: othersOf(later.spec, scopeOf(earlier.spec, later.spec, changed).group),
  };
}

/** Returns the containers that differ once their secret values are filled in. */
async function findChanged(
  { platform }: Parts,
  earlier: Assignment,
  later: Assignment,
  laterSecrets: Secrets,
): Promise<readonly string[]> {
  const secrets = await platform.use('secrets');
  const earlierSecrets: Record<string, string> = {};
  for (const [variable, secret] of Object.entries(earlier.spec.secrets))
    earlierSecrets[variable] = await secrets.read(secret, `service ${earlier.name}`, {
      allowStale: true,
      isUse: false,
    });
  const before = containerFingerprints(earlier.spec, resolverOf(earlierSecrets));
  const after = containerFingerprints(later.spec, resolverOf(laterSecrets));
  return [...after.keys()].filter((name) => before.get(name) !== after.get(name));
}
