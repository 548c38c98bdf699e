/** Operations as clients and `status` see them. */
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { operationProgress } from '#agent/platform/health/common-remedies.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { type Operation, requestOf } from '#agent/platform/operations/records.ts';
import { isAway } from '#agent/platform/operations/runner.ts';
import type { OperationView } from '#agent/platform/operations/view.ts';
import { advise } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { MINUTE } from '#core/time/time.ts';
import { quorumMargin } from '#agent/features/cluster/status/public/quorum-margin.ts';
import { nodeLock } from '#agent/platform/contract/operation.ts';
import { fact } from '#agent/platform/health/obligation.ts';

/**
 * The running time after which `status` reports an operation. Most operations end sooner, while their author watches.
 */
const QUIET_MS = MINUTE;

export function viewOf({ members }: Platform, { id, progress, intent, revision, own }: Operation): OperationView {
  const { kind, title, author, state, node, canMove, activity, steps, startedAt, endedAt, error } = progress;
  const nodeName = members.get(node)?.name ?? 'a node that has left';
  const isOrphaned = state === 'running' && own?.local === undefined && isAway(members, node);
  return {
    id,
    kind,
    title,
    ...(progress.labels && { labels: progress.labels }),
    author,
    state,
    node,
    nodeName,
    canMove,
    activity: isOrphaned ? `waiting for ${nodeName}${canMove ? ', or for another node to continue' : ''}` : activity,
    isWaiting: isOrphaned || (state === 'running' && progress.isWaiting === true),
    ...(progress.remainder !== undefined && { remainder: progress.remainder }),
    isStuck: state === 'running' && (progress.isStuck || (isOrphaned && !canMove)),
    steps,
    startedAt,
    endedAt,
    input: intent === undefined ? null : parsed(() => requestOf(intent).input),
    awaitedRequest: state === 'running' ? (progress.request?.id ?? null) : null,
    result: parsed(() => JSON.parse(progress.result ?? 'null')),
    error,
    revision,
  };
}

/**
 * Returns an operation as this caller may see it. Its input and result may have a command's arguments or an app's
 * variables, so a viewer gets neither, and a user gets only the result of another person's operation.
 */
export function operationFor({ role, name }: Principal, view: OperationView): OperationView {
  if (role === 'viewer') return { ...view, input: null, result: null };
  return role === 'user' && view.author !== name ? { ...view, input: null } : view;
}

/** Returns what `parse` returns, or null for malformed JSON, because any node can write a record. */
function parsed(parse: () => unknown): unknown {
  try {
    return parse();
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}

/** Shortens an error's cause for a phone's screen, and drops the technical detail in brackets. */
const gistOf = (cause: string): string => cause.replace(/ \(.*|\.$/s, '').replace(/^(.{140}).+/s, '$1…');

/** Returns why a running operation cannot go on, or undefined if it can, or if its node is offline. */
function obstacleOf(
  { members, node }: Platform,
  { progress, own }: Operation,
): Pick<Problem, 'text' | 'dependsOn'> | undefined {
  const isLocal = own?.local !== undefined;
  if (progress.state !== 'running' || (!isLocal && isAway(members, progress.node))) return undefined;
  // Without a quorum, the operation cannot record what it waits for.
  const hasQuorum = (quorumMargin({ mesh: node.ownStatus().mesh, nodes: members.list() }) ?? 0) >= 0;
  if (!hasQuorum && !isLocal) return { text: 'too few voters are online', dependsOn: [fact('quorum')] };
  if (progress.obstacle == null) return undefined;
  const locked = members.list().filter(({ aid }) => progress.locks.includes(nodeLock(aid)));
  return { text: progress.obstacle, dependsOn: locked.map(({ aid }) => fact('online', aid)) };
}

export function problemsOf(platform: Platform, operation: Operation): Problem[] {
  const { progress, own } = operation;
  const { id, title, state, activity, isStuck, error, startedAt, node, awaitedRequest } = viewOf(platform, operation);
  const input = own?.local === undefined ? { id } : { id, node };
  const cancel = remedy('dismisses', `operations cancel ${id}`, ['operations.cancel', input]);
  const common = { scope: 'mesh', subject: id, severity: 'warning' } as const;
  const giveUp = advise`It goes on by itself once it can. To give it up, run ${cancel}.`;
  const blocked = obstacleOf(platform, operation);
  if (blocked !== undefined) {
    const text = `${title} cannot go on: ${blocked.text}`;
    return [{ ...common, code: 'OPERATION_STUCK', text, dependsOn: blocked.dependsOn, ...giveUp }];
  }
  if (progress.reportsItself || progress.parent !== null) return [];
  if (state === 'stopped') {
    const resume = remedy('repairs', `operations resume ${id}`, ['operations.resume', input]);
    const advice =
      error?.code === ERROR_CODE.operationNotAuthorized
        ? advise`End it with ${cancel}, and start it again if it is still needed.`
        : advise`Once that is fixed, continue with ${resume}. Otherwise end it with ${cancel}.`;
    const cause = error?.message ?? '';
    const plain = { headline: `roboNet could not finish ${title}: ${gistOf(cause)}` };
    return [{ ...common, code: 'OPERATION_STOPPED', text: `${title} has stopped: ${cause}`, plain, ...advice }];
  }
  // The feature whose work it watches reports that work.
  if (state !== 'running' || progress.remainder !== undefined) return [];
  const isOrphaned = own?.local === undefined && isAway(platform.members, node);
  // It keeps its locks, so it is reported beside the node's own problem.
  if (isOrphaned && !progress.canMove) {
    const text = `${title} has not finished: ${activity}`;
    const advice = advise`Only that node can continue it. Unless it returns, end it with ${cancel}, and start it again.`;
    return [{ ...common, code: 'OPERATION_STUCK', text, ...advice }];
  }
  if (isStuck || isOrphaned)
    return [
      {
        ...common,
        code: 'OPERATION_STUCK',
        text: `${title} has not finished: ${awaitedRequest === null || isOrphaned ? activity : `${activity} waits for its request`}`,
        ...giveUp,
      },
    ];
  if (Math.abs(platform.clock.wall() - startedAt) < QUIET_MS) return [];
  const follow = operationProgress(id);
  const text = `${title} is under way: ${activity}`;
  return [{ ...common, code: 'OPERATION_RUNNING', severity: 'notice', text, ...advise`Follow it with ${follow}.` }];
}
