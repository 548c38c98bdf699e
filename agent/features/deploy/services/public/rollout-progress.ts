/** Reports a rollout in a command. */
import type { AgentClient } from '#agent/api/client.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { viewOf } from './follow-deployment.ts';
import { patienceFor } from './patience.ts';
import { hasPassedChecks, stateWord, isRolledOut, replicasWanted } from './state-words.ts';
import type { ServiceView } from './schemas.ts';
import { errors } from './errors.ts';

const POLL_MS = 300;

/**
 * Prints the result of a rollout and returns the exit code. `isUnderWay` is true if the command has changed the service
 * and has not waited for the effect.
 */
export function reportRollout(view: ServiceView, version: string, { output }: VerbContext, isUnderWay = false): number {
  if (stateWord(view) === 'stopped') {
    output.line(`${view.name} is stopped. \`robonet app start ${view.name}\` starts it again.`);
    return EXIT.ok;
  }
  const healthy = view.replicas
    .filter((replica) => replica.state === 'healthy' && replica.version === version)
    .map(({ node }) => node);
  output.line(
    printable(
      `${view.name}: ${String(healthy.length)} of ${String(replicasWanted(view))} replicas healthy${healthy.length > 0 ? ` on ${healthy.join(', ')}` : ''}`,
    ),
  );
  for (const { node } of view.replicas.filter((each) => each.isPinned === true && each.version !== version))
    output.line(printable(`${node} is pinned to another version.`));
  for (const node of view.stoppedOn ?? []) output.line(printable(`It stays stopped on ${node}.`));
  for (const link of view.links ?? []) output.line(printable(`  ${link}`));
  for (const { node, path } of view.leftBehind ?? [])
    output.complain(printable(`${view.name} has left data in ${path} on ${node}.`));
  for (const { closedPort } of view.replicas)
    if (closedPort !== undefined) output.complain(printable(`${view.name} runs, but ${closedPort}.`));
  const failing = isUnderWay ? [] : view.replicas.filter(({ state }) => state === 'failing');
  for (const { node, detail, runsInPart } of failing)
    output.complain(
      printable(`${view.name} ${runsInPart === true ? 'runs in part' : 'is failing'} on ${node}: ${detail ?? ''}`),
    );
  if (view.stalled != null) output.complain(printable(`${view.name} is stalled: ${view.stalled}`));
  if (view.unplaced !== null) output.complain(printable(`Some replicas wait for a suitable node: ${view.unplaced}`));
  const pending = isUnderWay ? [] : (view.pendingOn ?? []);
  for (const node of pending) output.complain(printable(`${view.name} does not run on ${node} yet.`));
  if (!failing.every(hasPassedChecks) || view.stalled != null) return EXIT.failed;
  if (failing.length > 0 || pending.length > 0) return EXIT.partlyFailed;
  if (isRolledOut(view)) {
    for (const { node } of view.replicas.filter(({ state }) => state === 'unreachable'))
      output.line(printable(`${node} is unreachable, and catches up when it is back.`));
    return EXIT.ok;
  }
  return view.unplaced !== null || (!isUnderWay && view.state === 'degraded') ? EXIT.partlyFailed : EXIT.ok;
}

/**
 * Waits until no replica is starting, after a restart that changes no definition. Throws if a replica fails or makes no
 * progress.
 */
export async function awaitReplicas(client: AgentClient, name: string, context: VerbContext): Promise<ServiceView> {
  const details = new Set<string | null>();
  let progressAt = systemClock.mono();
  for (;;) {
    const view = await viewOf(client, name, context);
    const failing = view.replicas.find(({ state }) => state === 'failing');
    if (failing !== undefined)
      throw new Fault(errors.serviceUnhealthy, `${name} is failing on ${failing.node}: ${failing.detail ?? ''}`);
    if (view.replicas.every(({ state }) => state !== 'starting')) return view;
    if (view.replicas.some(({ detail }) => !details.has(detail))) progressAt = systemClock.mono();
    for (const { detail } of view.replicas) details.add(detail);
    if (systemClock.mono() - progressAt > patienceFor(view))
      throw new Fault(errors.serviceUnhealthy, `${name} makes no progress`);
    await systemClock.sleep(POLL_MS, { signal: context.signal });
  }
}
