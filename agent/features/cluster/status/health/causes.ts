/** Finds the problems that follow from others. Pure. */
import { advise } from '#core/errors/advice.ts';
import type { Located } from '#agent/features/cluster/status/public/verdict.ts';
import { fact as factOf } from '#agent/platform/health/obligation.ts';
import type { Consequence } from '#agent/platform/health/consequence.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { isVague } from './obligations.ts';

/**
 * Links each problem to the chain of problems that cause it. A vague problem whose cause is known is left out, unless
 * it would send an alert. `consequences` is keyed by the ID of an offline node.
 */
export function withCauses(
  problems: readonly Located[],
  consequences: ReadonlyMap<string, readonly Consequence[]> = new Map(),
): readonly Located[] {
  const needs = needsByFact(consequences);
  const explanations = new Map<string, Located>();
  const specificFirst = problems.toSorted((a, b) => Number(isVague(a.problem)) - Number(isVague(b.problem)));
  for (const each of specificFirst)
    for (const fact of each.problem.explains ?? []) if (!explanations.has(fact)) explanations.set(fact, each);

  const causeOf = ({ node, problem }: Located): Located | undefined => {
    const { explains = [], dependsOn = [] } = problem;
    const explaining = (facts: readonly string[]): Located[] => facts.flatMap((fact) => explanations.get(fact) ?? []);
    const better = isVague(problem) ? explaining(explains).filter((other) => !isVague(other.problem)) : [];
    const causes = explaining(dependsOn).filter((other) => isVague(problem) || !isVague(other.problem));
    const announced = explains.flatMap((fact) => needs.get(fact) ?? []);
    const implied = [...announced, ...failoverFactsOf(problem, problems), ...diskFactsOf({ node, problem })];
    return better[0] ?? causes[0] ?? explaining(implied)[0];
  };
  const chainOf = (start: Located): readonly Located[] => {
    const chain: Located[] = [];
    for (let cause = causeOf(start); cause !== undefined; cause = causeOf(cause)) {
      // Problems that blame each other must not hide each other.
      if (chain.includes(cause)) return [];
      chain.push(cause);
    }
    return chain;
  };
  return problems
    .map((each) => ({ ...each, problem: withKnownStep(each.problem, problems), causes: chainOf(each) }))
    .filter(({ problem, causes }) => causes.length === 0 || !isVague(problem) || problem.severity === 'critical')
    .map(withoutFalseOutage)
    .map(withoutEarlyStep);
}

/** Maps each fact that the features expect to be false now to the fact that it depends on: that its node is online. */
function needsByFact(consequences: ReadonlyMap<string, readonly Consequence[]>): ReadonlyMap<string, string> {
  const pairs = [...consequences].flatMap(([node, answers]) =>
    answers.flatMap(({ facts = [] }) => facts.map((fact) => [fact, factOf('online', node)] as const)),
  );
  return new Map(pairs);
}

/**
 * Changes an app's outage to "out of reach" if only the route to its node has failed: that node is at another site, or
 * this node has lost its network.
 */
function withoutFalseOutage(located: Located): Located {
  const { node, problem, causes = [] } = located;
  const isBeyondLink = (cause: Located): boolean =>
    (cause.problem.code === 'NODE_DOWN' && isRemote(cause.node ?? undefined)) ||
    cause.problem.explains?.includes(factOf('connected')) === true;
  // A node's report about its own app is first-hand.
  if (node !== null || problem.isOutage !== true || !causes.some(isBeyondLink)) return located;
  const plain = { headline: `${problem.service ?? 'An app'} is out of reach` };
  return { ...located, problem: { ...problem, isOutage: false, isUnreachable: true, plain } };
}

/**
 * Replaces the advice for an offline node if the cause is known: wait for its update, or restore it if its machine is
 * back with a new system.
 */
function withKnownStep(down: Located['problem'], problems: readonly Located[]): Located['problem'] {
  if (down.code !== 'NODE_DOWN' || down.severity === 'notice') return down;
  const effects = problems
    .map(({ problem }) => problem)
    .filter(({ dependsOn = [] }) => dependsOn.some((fact) => down.explains?.includes(fact)));
  if (effects.some(({ code }) => code === 'UPDATE_RESTARTING')) {
    const step = 'It is being updated: leave it switched on, and look again in three minutes.';
    return { ...down, plain: { step }, next: step, remedies: [] };
  }
  const offer = effects.find(({ code }) => code === 'BOARD_REFLASHED');
  if (offer === undefined) return down;
  const plain = { step: 'It seems to be back with a new system. If you wrote its card again, restore it.' };
  return { ...down, plain, ...advise`${offer.text}. ${offer} Otherwise: ${down}` };
}

/**
 * Returns the facts that caused a service's failover, if the service is starting after it and is not overdue. The
 * service's problem shares that cause.
 */
function failoverFactsOf({ code, service }: Located['problem'], problems: readonly Located[]): readonly string[] {
  if (code !== 'OBLIGATION_PENDING') return [];
  const losses = problems.filter(
    ({ problem }) => problem.code === 'VOLUME_CHANGES_LOST' && problem.service === service,
  );
  return losses.flatMap(({ problem }) => problem.dependsOn ?? []);
}

/**
 * Returns the fact that the node's data disk is mounted as a possible cause of failing background work. Work that fails
 * for another reason is listed again once the disk is back.
 */
function diskFactsOf({ node, problem: { code, severity } }: Located): readonly string[] {
  return node !== null && code === 'BACKGROUND_FAILING' && severity !== 'critical' ? [factOf('mounted', node.aid)] : [];
}

/** Leaves out a step that would fail while the cause lasts, such as a dismissal that waits for its service's health. */
function withoutEarlyStep(located: Located): Located {
  const { problem, causes: [cause] = [] } = located;
  // Going on without the data of a device that is only cut off would discard what it still writes.
  const needsCutOffDevice = cause?.problem.code === 'NODE_DOWN' && cause.problem.isUnreachable === true;
  if (needsCutOffDevice || (cause !== undefined && problem.waitsForCause === true))
    return { ...located, problem: { ...problem, next: 'Remove the cause first.', remedies: [], spare: undefined } };
  const isServiceDown = problem.service !== undefined && cause?.problem.service === problem.service;
  if (!isServiceDown || problem.remedies?.[0]?.effect !== 'dismisses') return located;
  return { ...located, problem: { ...problem, next: 'Get the service running first.', remedies: [] } };
}
