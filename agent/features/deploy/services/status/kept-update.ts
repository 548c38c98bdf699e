/** The problem of an app that a failed update has stopped, with the owner's two choices. */
import { describeSnapshot } from '#agent/features/deploy/volumes/public/describe-snapshot.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { advise, type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import type { Parts } from '../cluster/parts.ts';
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
  const { snapshot, to } = kept;
  const rollback = (withData: boolean): Remedy =>
    remedy(
      withData ? 'discards' : 'repairs',
      `app rollback ${name}${withData ? ' --with-data' : ''}`,
      ['services.deploy', { name, target: { kind: 'rollback', withData } }],
      { role },
    );
  // A rollback with data would also take back the data of a global app's other nodes.
  const restore = records.isGlobal(name)
    ? remedy(
        'discards',
        `volume restore ${set} --snapshot ${snapshot}`,
        ['volumes.restore', { volume: set, snapshot }],
        { role },
      )
    : rollback(true);
  return {
    code: 'SERVICE_UPDATE_FAILED',
    severity: 'critical',
    text: `service ${name} is stopped: its new version (${to.slice(0, 7)}) failed, and may have exchanged data with the outside since ${describeSnapshot(snapshot)}`,
    ...advise`To run the earlier version on the present data, run ${rollback(false)}. To return to the data from before the update, and set the newer data aside, run ${restore}. Or deploy a corrected version.`,
  };
}
