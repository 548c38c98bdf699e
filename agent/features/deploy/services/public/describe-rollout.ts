import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import type { ServiceView } from './schemas.ts';
import { hasPassedChecks, isRolledOut, replicasWanted, stateWord } from './state-words.ts';

/**
 * Describes how far a rollout has come. `isUnderWay` is true if the caller has changed the service and has not waited
 * for the effect.
 */
export function describeRollout(
  view: ServiceView,
  isUnderWay: boolean,
): { readonly lines: string[]; readonly complaints: string[]; readonly exit: ExitCode } {
  const { name, version, replicas, stalled, unplaced, stoppedOn = [], links = [], leftBehind = [] } = view;
  if (stateWord(view) === 'stopped')
    return {
      lines: [`${name} is stopped. \`robonet app start ${name}\` starts it again.`],
      complaints: [],
      exit: EXIT.ok,
    };
  const healthy = replicas
    .filter((each) => each.state === 'healthy' && each.version === version)
    .map(({ node }) => node);
  const pinned = replicas.filter((each) => each.isPinned === true && each.version !== version);
  const failing = isUnderWay ? [] : replicas.filter(({ state }) => state === 'failing');
  const pending = isUnderWay ? [] : (view.pendingOn ?? []);
  const lines = [
    `${name}: ${healthy.length} of ${replicasWanted(view)} replicas healthy${healthy.length > 0 ? ` on ${healthy.join(', ')}` : ''}`,
    ...replicas.flatMap(({ node, state, detail }) =>
      state === 'exited' ? `It has exited on ${node}: ${detail ?? ''}.` : [],
    ),
    ...pinned.map(({ node }) => `${node} is pinned to another version.`),
    ...stoppedOn.map((node) => `It stays stopped on ${node}.`),
    ...links.map((link) => `  ${link}`),
  ];
  const complaints = [
    ...leftBehind.map(({ node, path }) => `${name} has left data in ${path} on ${node}.`),
    ...replicas.flatMap(({ closedPort }) => (closedPort === undefined ? [] : `${name} runs, but ${closedPort}.`)),
    ...failing.map(
      ({ node, detail, runsInPart }) =>
        `${name} ${runsInPart === true ? 'runs in part' : 'is failing'} on ${node}: ${detail ?? ''}`,
    ),
    ...(stalled == null ? [] : [`${name} is stalled: ${stalled}`]),
    ...(unplaced === null ? [] : [`Some replicas wait for a suitable node: ${unplaced}`]),
    ...pending.map((node) => `${name} does not run on ${node} yet.`),
  ];
  if (!failing.every(hasPassedChecks) || stalled != null) return { lines, complaints, exit: EXIT.failed };
  if (failing.length > 0 || pending.length > 0) return { lines, complaints, exit: EXIT.partlyFailed };
  if (isRolledOut(view)) {
    const unreachable = replicas.filter(({ state }) => state === 'unreachable');
    lines.push(...unreachable.map(({ node }) => `${node} is unreachable, and catches up when it is back.`));
    return { lines, complaints, exit: EXIT.ok };
  }
  const isIncomplete = unplaced !== null || (!isUnderWay && view.state === 'degraded');
  return { lines, complaints, exit: isIncomplete ? EXIT.partlyFailed : EXIT.ok };
}
