/** Words the status of a committed deployment: its progress, and its error with the next step. Pure. */
import { describeWait } from '#agent/features/cluster/holds/public/describe-wait.ts';
import { type Advice, advise, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { errorReport } from '#core/node/command-line/report.ts';
import { MAIN_CONTAINER } from '../public/containers.ts';
import type { DeploymentView } from '../public/deployment.ts';
import { errors } from '../public/errors.ts';
import { appLog, choiceOfData, goBack, keepVersion } from '../public/remedies.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { STATUS, serviceDetails } from '#agent/platform/health/common-remedies.ts';
import type { ServiceView } from '../public/schemas.ts';
import type { RolloutStatus } from '../records/rollout-status.ts';
import { type Deployment, updatedReplicas } from './judge-rollout.ts';

export type Rollout = Pick<DeploymentView, 'phase' | 'progress' | 'error' | 'unplaced' | 'isPostponed' | 'failedOn'>;

export const failed = (fault: Fault): Rollout => ({ phase: 'failed', progress: [], error: errorReport(fault) });

export const superseded = (name: string): Rollout =>
  failed(
    new Fault(errors.serviceDefinitionRefused, `another command changed ${name}`, {
      effect: 'Its definition applies.',
      ...advise`Run ${serviceDetails(name)}.`,
    }),
  );

export const stoppedMeanwhile = (name: string): Rollout =>
  failed(
    new Fault(errors.serviceDefinitionRefused, `another command stopped ${name}`, {
      effect: 'This version is stored, but does not run, and is not known to be healthy.',
      next: inTerminal(`Run \`robonet service history ${name}\` to see who stopped it.`),
    }),
  );

/** Returns a status as clients see it. The service's `view` supplies only progress lines and advice, never the phase. */
export function describeStatus(status: RolloutStatus, deployment: Deployment, view: ServiceView): Rollout {
  const { phase, reason, node } = status;
  if (phase === 'failed' || phase === 'undone')
    return { ...failed(faultOf(status, deployment, view)), phase, failedOn: node };
  const { undo } = deployment;
  return {
    phase,
    progress: [
      ...(undo === undefined ? [] : [`The update has failed: ${undo.reason}`]),
      ...progressOf(view, deployment),
    ],
    error: null,
    ...(reason === 'postponed' && { isPostponed: true }),
    ...(reason === 'unplaced' && view.unplaced !== null && { unplaced: view.unplaced }),
  };
}

function progressOf(view: ServiceView, { id }: Deployment): string[] {
  const { name, spec, replicas, pendingOn = [] } = view;
  const progressing = updatedReplicas(view)
    .filter(({ wait }) => wait?.reason !== 'hold')
    // This deployment is the choice that such a replica awaits, but its node has not seen it yet.
    .filter(({ awaitsChoiceAfter = id }) => awaitsChoiceAfter === id)
    // A replica stays healthy until its node has seen the stop, which is no progress.
    .filter(({ state }) => spec.replicas > 0 || state === 'stopping');
  return [
    ...progressing.map(({ node, state, detail }) => `${node}: ${state}${detail === null ? '' : `, ${detail}`}`),
    ...pendingOn.map((node) => `${node}: waiting for its replica`),
    ...replicas.flatMap(({ node, postponed }) => (postponed === undefined ? [] : describeWait(node, name, postponed))),
  ];
}

function faultOf(status: RolloutStatus, deployment: Deployment, view: ServiceView): Fault {
  const { phase, reason, node = '', detail = '' } = status;
  const { undo } = deployment;
  const { name } = view;
  const unhealthy = (text: string, effect: string = errors.serviceUnhealthy.effect): Fault =>
    new Fault(errors.serviceUnhealthy, text, { effect, ...adviceFor(deployment, view, status) });
  if (reason === 'data-kept') return stoppedFault(deployment, view);
  if (undo !== undefined) {
    const earlier = 'The earlier version';
    return unhealthy(
      `the new version of ${name} failed: ${undo.reason}`,
      phase === 'undone'
        ? `The update was undone. ${earlier} runs again.`
        : `${earlier} returned, but fails too: ${detail}.`,
    );
  }
  if (reason === 'stalled') return unhealthy(`${name} is stalled: ${detail}`);
  const cause = `${name} is failing on ${node}: ${detail}`;
  if (reason === 'failing') return unhealthy(cause);
  const link = reason === 'left-serving' ? view.links?.[0] : undefined;
  return unhealthy(
    cause,
    link === undefined
      ? 'It keeps running, because stopping it during a migration could damage its data.'
      : `This version is deployed. It keeps running at ${link}.`,
  );
}

/** Returns the error of a failed version whose data was kept, with the owner's choices. */
function stoppedFault({ undo }: Deployment, { name, spec }: ServiceView): Fault {
  const cause = undo === undefined ? '' : `: ${undo.reason}`;
  // Each node of a global app has its own snapshot, which that node's problem names.
  const withEarlierData = spec.mode === 'global' ? STATUS : goBack(name, true);
  return new Fault(errors.serviceUnhealthy, `the new version of ${name} failed${cause}`, {
    effect: 'It may have exchanged data with the outside, so it was stopped, and its data was kept.',
    ...choiceOfData(goBack(name, false), withEarlierData),
  });
}

function adviceFor(
  { kind, undo }: Deployment,
  { name, spec, previous }: ServiceView,
  { isBlocked, failedToStart, exitCode }: RolloutStatus,
): Advice {
  if (isBlocked === true) return advise`Its volumes are unavailable; ${STATUS} has the next step.`;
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
  if (isApp && failedToStart === true)
    return advise`Correct that on the node, or change the file and deploy it again.${otherwise}`;
  if (isApp) return advise`Read ${appLog(name)}. Then correct the file, and deploy it again.${otherwise}`;
  const log = remedy('reads', `service logs ${name}`, ['services.logs', { name }], { role: 'user' });
  const hint =
    exitCode === 0
      ? 'A service must stay in the foreground; for a command that ends, use `robonet run`.'
      : advise`Read ${log}.`;
  return advise`${hint} Correct it with ${inTerminal(`\`robonet service update ${name}\``)}.${otherwise}`;
}
