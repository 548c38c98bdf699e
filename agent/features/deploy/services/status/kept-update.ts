/** The problem of an app that a failed update has stopped, with the owner's two choices. */
import { describeSnapshot } from '#agent/features/deploy/volumes/public/describe-snapshot.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import type { Parts } from '../cluster/parts.ts';
import { choiceOfData, goBack } from '../public/remedies.ts';
import type { NodeReport } from '../public/schemas.ts';

export function keptUpdateProblem(
  { records, volumes }: Parts,
  { name, awaitsChoiceAfter }: NodeReport['replicas'][number],
  role: Remedy['role'],
): Problem | undefined {
  if (awaitsChoiceAfter === undefined) return undefined;
  const set = volumes.setOf(name);
  const kept = volumes.keptUpdateOf(set);
  if (kept === undefined) return undefined;
  const { snapshot, changed } = kept;
  const extent = changed === undefined ? 'is stopped' : `is stopped in part (${listOf(changed, Infinity)})`;
  // A rollback with data would also take back the data of a global app's other nodes.
  const restore = records.isGlobal(name)
    ? remedy(
        'discards',
        `volume restore ${set} --snapshot ${snapshot}`,
        ['volumes.restore', { volume: set, snapshot }],
        { role },
      )
    : goBack(name, true, role);
  return {
    code: 'SERVICE_UPDATE_FAILED',
    severity: 'critical',
    text: `service ${name} ${extent}: its new version failed, and may have exchanged data with the outside since ${describeSnapshot(snapshot)}`,
    ...choiceOfData(goBack(name, false, role), restore),
  };
}
