/** How an update of an app is described to the holds of its node (docs/internals/holds.md). */
import { interruptionByNewVersion, interruptionByRestart } from '#agent/features/cluster/holds/public/interruptions.ts';
import type { Interruption } from '#agent/features/cluster/holds/public/schemas.ts';
import type { Records } from '../records/records.ts';

/** Returns the interruption that replacing a running replica with this version causes, for checking against holds. */
export function interruptionByUpdate(records: Records, name: string, version: string): Interruption {
  const { last } = records.deploymentsOf(name);
  const deployment = last?.version === version ? last : undefined;
  if (deployment?.kind === 'restart') return { ...interruptionByRestart(name), id: version };
  return { ...interruptionByNewVersion(name), id: version, isUnattended: deployment?.isUnattended === true };
}
