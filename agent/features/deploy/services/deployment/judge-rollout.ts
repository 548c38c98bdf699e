/** Decides the phase of a committed deployment from the state of its service. Pure. */
import type { ServiceView } from '../public/schemas.ts';
import { hasPassedChecks, isRolledOut } from '../public/state-words.ts';
import type { LastDeployment } from '../records/records.ts';
import type { RolloutStatus } from '../records/rollout-status.ts';

export type Deployment = Pick<LastDeployment, 'version' | 'undo'> & Partial<LastDeployment>;
type Replica = ServiceView['replicas'][number];

const DETAIL_CHARACTERS_MAX = 2_000;

const isSettled = (replica: Replica): boolean => hasPassedChecks(replica) && replica.isMonitored !== true;

/** Whether the service's definition is still the one that the deployment, or its undo, has stored. */
export const isInEffect = ({ version, undo }: Deployment, view: ServiceView): boolean =>
  view.version === (undo?.version ?? version);

/** Returns the reachable replicas that have been given the wanted version. */
export function updatedReplicas({ spec, version, replicas }: ServiceView): readonly Replica[] {
  // After a change of nodes is undone, the replica stays on the wrong node until its volumes have moved back.
  const isAllowed = (node: string): boolean => spec.on.length === 0 || spec.on.includes(node);
  return replicas.filter((each) => each.version === version && each.state !== 'unreachable' && isAllowed(each.node));
}

/**
 * Returns the status of a deployment that is in effect. `canUndo` is true if the last healthy version will replace this
 * version should it fail.
 */
export function judgeRollout(deployment: Deployment, view: ServiceView, canUndo: boolean): RolloutStatus {
  const { version, undo, isComplete } = deployment;
  const { replicas, stalled, unplaced } = view;
  const updated = updatedReplicas(view);
  const isPostponed =
    replicas.some(({ postponed }) => postponed !== undefined) &&
    updated.every((each) => each.wait?.reason === 'hold' || isSettled(each));
  // A replica that an earlier deployment has stopped starts once its node has seen this one.
  const failing = updated.find(
    (replica) => replica.state === 'failing' && replica.runsInPart !== true && replica.awaitsChoiceAfter === undefined,
  );
  const stopped = replicas.find(
    ({ awaitsChoiceAfter: id }) => id !== undefined && (id === deployment.id || undo !== undefined),
  );
  const culprit = replicas.find(({ failedVersion }) => failedVersion === version);
  const isHealthy = isComplete === true || isRolledOut(view);

  // Until the scheduler has undone the deployment or given it up, the choices would not do what they say.
  if (stopped !== undefined && (undo !== undefined || !canUndo || view.spec.mode === 'global'))
    return { phase: 'failed', reason: 'data-kept', node: stopped.node };
  if (undo !== undefined) {
    const node = (culprit ?? updated[0])?.node;
    if (isHealthy) return { phase: 'undone', node };
    if (failing !== undefined) return { ...failureOf(failing), reason: 'failing', node };
    return { phase: 'undoing', ...(isPostponed && { reason: 'postponed' }) };
  }
  if (isHealthy) return { phase: 'done' };
  if (!canUndo && stalled != null) return { ...failureOf(failing, stalled), reason: 'stalled', node: culprit?.node };
  if (failing?.isLeftRunning === true)
    return { ...failureOf(failing), reason: failing.isServing === true ? 'left-serving' : 'left-running' };
  if (failing !== undefined && !canUndo && failing.isMonitored !== true)
    return { ...failureOf(failing), reason: 'failing' };
  if (isPostponed) return { phase: 'rolling-out', reason: 'postponed' };
  const waitsForNode = unplaced !== null && updated.every(isSettled);
  return { phase: 'rolling-out', ...(waitsForNode && { reason: 'unplaced' }) };
}

function failureOf(replica: Replica | undefined, detail = replica?.detail ?? ''): RolloutStatus {
  return {
    phase: 'failed',
    node: replica?.node,
    detail: detail.slice(0, DETAIL_CHARACTERS_MAX),
    isBlocked: replica?.isBlocked,
    failedToStart: replica?.failedToStart,
    exitCode: replica?.exitCode ?? undefined,
  };
}
