/** How far a committed deployment has come, judged from its service. Pure. */
import { describeWait } from '#agent/features/cluster/holds/public/describe-wait.ts';
import { MAIN_CONTAINER } from '../public/containers.ts';
import type { DeploymentView } from '../public/deployment.ts';
import { errors } from '../public/errors.ts';
import { appLog, choiceOfData, goBack, keepVersion } from '../public/remedies.ts';
import { type Advice, advise, remedy } from '#agent/platform/health/remedy.ts';
import { STATUS } from '#agent/platform/health/common-remedies.ts';
import { Fault } from '#core/errors/fault.ts';
import { errorReport } from '#core/node/command-line/report.ts';
import type { ServiceView } from '../public/schemas.ts';
import type { LastDeployment } from '../records/records.ts';
import { hasPassedChecks, isRolledOut } from '../public/state-words.ts';

export type Rollout = Pick<DeploymentView, 'phase' | 'progress' | 'error' | 'unplaced' | 'isPostponed' | 'failedOn'>;
type Deployment = Pick<LastDeployment, 'version' | 'undo'> & Partial<LastDeployment>;

export const failed = (fault: Fault): Rollout => ({ phase: 'failed', progress: [], error: errorReport(fault) });

export const superseded = (name: string): Rollout =>
  failed(
    new Fault(errors.serviceDefinitionRefused, `another command changed ${name}`, {
      effect: 'Its definition applies.',
      next: `Run \`robonet service list ${name}\`.`,
    }),
  );

export const stoppedMeanwhile = (name: string): Rollout =>
  failed(
    new Fault(errors.serviceDefinitionRefused, `another command stopped ${name}`, {
      effect: 'This version is stored, but does not run, and is not known to be healthy.',
      next: `Run \`robonet service history ${name}\` to see who stopped it.`,
    }),
  );

/**
 * Returns the phase and progress of a committed deployment. `canUndo` is true if the last healthy version will replace
 * this version should it fail.
 */
export function judgeRollout(deployment: Deployment, view: ServiceView, canUndo: boolean): Rollout {
  const { version, undo, isComplete } = deployment;
  const { name, stalled, unplaced } = view;
  if (view.version !== (undo?.version ?? version)) return superseded(name);
  // After a change of nodes is undone, the replica stays on the wrong node until its volumes have moved back.
  const isAllowed = (node: string): boolean => view.spec.on.length === 0 || view.spec.on.includes(node);
  const updated = view.replicas.filter(
    (replica) => replica.version === view.version && replica.state !== 'unreachable' && isAllowed(replica.node),
  );
  const underWay = updated.filter(({ wait }) => wait?.reason !== 'hold');
  const waits = view.replicas.flatMap(({ node, postponed }) =>
    postponed === undefined ? [] : describeWait(node, name, postponed),
  );
  // A replica stays healthy until its node has seen the stop, which is no progress.
  const progressing = underWay.filter(({ state }) => view.spec.replicas > 0 || state === 'stopping');
  const progress = [
    ...progressing.map((each) => `${each.node}: ${each.state}${each.detail === null ? '' : `, ${each.detail}`}`),
    ...(view.pendingOn ?? []).map((node) => `${node}: waiting for its replica`),
    ...waits,
  ];
  const isPostponed = waits.length > 0 && underWay.every((each) => hasPassedChecks(each) && each.isMonitored !== true);
  // A replica that an earlier deployment has stopped starts once its node has seen this one.
  const failing = updated.find(
    (replica) => replica.state === 'failing' && replica.runsInPart !== true && replica.awaitsChoiceAfter === undefined,
  );
  const stopped = view.replicas.find(
    ({ awaitsChoiceAfter: id }) => id !== undefined && (id === deployment.id || undo !== undefined),
  );
  const culprit = view.replicas.find(({ failedVersion }) => failedVersion === version);
  const isHealthy = isComplete === true || isRolledOut(view);
  const unhealthy = (text: string, effect: string = errors.serviceUnhealthy.effect): Fault =>
    new Fault(errors.serviceUnhealthy, text, { effect, ...adviceFor(deployment, view, failing) });

  // Until the scheduler has undone the deployment or given it up, the choices would not do what they say.
  if (stopped !== undefined && (undo !== undefined || !canUndo || view.spec.mode === 'global'))
    return { ...failed(stoppedFault(deployment, view)), failedOn: stopped.node };
  if (undo !== undefined) {
    const cause = `the new version (${version.slice(0, 7)}) of ${name} failed: ${undo.reason}`;
    const earlier = `The earlier version (${undo.version.slice(0, 7)})`;
    const failedOn = (culprit ?? updated[0])?.node;
    if (isHealthy)
      return {
        ...failed(unhealthy(cause, `The update was undone. ${earlier} runs again.`)),
        phase: 'undone',
        failedOn,
      };
    if (failing !== undefined)
      return { ...failed(unhealthy(cause, `${earlier} returned, but fails too: ${failing.detail ?? ''}.`)), failedOn };
    return {
      phase: 'undoing',
      progress: [`The update has failed: ${undo.reason}`, ...progress],
      error: null,
      ...(isPostponed && { isPostponed }),
    };
  }
  if (isHealthy) return { phase: 'done', progress, error: null };
  if (!canUndo && stalled != null)
    return { ...failed(unhealthy(`${name} is stalled: ${stalled}`)), failedOn: culprit?.node };
  const isLeftRunning = failing?.isLeftRunning === true;
  const link = failing?.isServing === true ? view.links?.[0] : undefined;
  const kept =
    link === undefined
      ? 'It keeps running, because stopping it during a migration could damage its data.'
      : `This version is deployed. It keeps running at ${link}.`;
  const effect = isLeftRunning ? kept : undefined;
  if (failing !== undefined && ((!canUndo && failing.isMonitored !== true) || isLeftRunning))
    return {
      ...failed(unhealthy(`${name} is failing on ${failing.node}: ${failing.detail ?? ''}`, effect)),
      failedOn: failing.node,
    };
  if (isPostponed) return { phase: 'rolling-out', progress, error: null, isPostponed };
  const waitsForNode = unplaced !== null && updated.every((each) => hasPassedChecks(each) && each.isMonitored !== true);
  return { phase: 'rolling-out', progress, error: null, ...(waitsForNode && { unplaced }) };
}

/** Returns the error of a failed version whose data was kept, with the owner's choices. */
function stoppedFault({ version, undo }: Deployment, { name, spec }: ServiceView): Fault {
  const cause = undo === undefined ? '' : `: ${undo.reason}`;
  // Each node of a global app has its own snapshot, which that node's problem names.
  const withEarlierData = spec.mode === 'global' ? STATUS : goBack(name, true);
  return new Fault(errors.serviceUnhealthy, `the new version (${version.slice(0, 7)}) of ${name} failed${cause}`, {
    effect: 'It may have exchanged data with the outside, so it was stopped, and its data was kept.',
    ...choiceOfData(goBack(name, false), withEarlierData),
  });
}

function adviceFor(
  { kind, undo }: Deployment,
  { name, spec, previous }: ServiceView,
  failing: ServiceView['replicas'][number] | undefined,
): Advice {
  if (failing?.isBlocked === true) return advise`Remove that cause; ${STATUS} has the next step.`;
  const isApp = spec.containers !== undefined && !(MAIN_CONTAINER in spec.containers);
  const canRollBack = previous !== null && kind !== 'rollback';
  if (isApp && kind === 'rollback' && undo !== undefined && spec.volumes !== undefined)
    return advise`Read ${appLog(name)}. If it cannot use the newer data, run ${goBack(name, true)}.`;
  const rollback = remedy('repairs', isApp ? `app rollback ${name}` : `service update ${name} --rollback`, [
    'services.rollback',
    { name },
  ]);
  const stop = remedy('repairs', `${isApp ? 'app' : 'service'} stop ${name}`, [
    'services.deploy',
    { name, target: { kind: 'stop' } },
  ]);
  const otherwise =
    undo === undefined
      ? advise` Or run ${canRollBack ? rollback : stop}.`
      : advise` To keep the present version, run ${keepVersion(name)}.`;
  if (isApp) return advise`Read ${appLog(name)}. Then correct the file, and deploy it again.${otherwise}`;
  const log = remedy('reads', `service logs ${name}`, ['services.logs', { name }], { role: 'user' });
  const hint =
    failing?.exitCode === 0
      ? 'A service must stay in the foreground; for a command that ends, use `robonet run`.'
      : advise`Read ${log}.`;
  return advise`${hint} Correct it with \`robonet service update ${name}\`.${otherwise}`;
}
