/** Follows a deployment from a command. */
import { stripVTControlCharacters } from 'node:util';
import type { AgentClient } from '#agent/api/client.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { assert } from '#core/errors/assert.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { faultFromReport, Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { patienceFor } from './patience.ts';
import type { DeploymentView } from './deployment.ts';
import { stateWord, isRolledOut, replicasWanted } from './state-words.ts';
import type { ServiceView } from './view.ts';
import { errors } from './errors.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';

const FIRST_POLL_MS = 20;
const POLL_MS = 300;
const FAILURE_LINES = 10;

/** Prints the result and returns the exit code. `isUnderWay`: the command has changed the service and not waited for the effect. */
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
  for (const link of view.links ?? []) output.line(printable(`  ${link}`));
  for (const { node, path } of view.leftBehind ?? [])
    output.complain(printable(`${view.name} has left data in ${path} on ${node}.`));
  for (const { closedPort } of view.replicas)
    if (closedPort !== undefined) output.complain(printable(`${view.name} runs, but ${closedPort}.`));
  const failing = isUnderWay ? [] : view.replicas.filter(({ state }) => state === 'failing');
  for (const { node, detail } of failing)
    output.complain(printable(`${view.name} is failing on ${node}: ${detail ?? ''}`));
  if (view.stalled != null) output.complain(printable(`${view.name} is stalled: ${view.stalled}`));
  if (view.unplaced !== null) output.complain(printable(`Some replicas wait for a suitable node: ${view.unplaced}`));
  if (failing.length > 0 || view.stalled != null) return EXIT.failed;
  if (isRolledOut(view)) {
    for (const { node } of view.replicas.filter(({ state }) => state === 'unreachable'))
      output.line(printable(`${node} is unreachable, and catches up when it is back.`));
    return EXIT.ok;
  }
  return view.unplaced !== null || (!isUnderWay && view.state === 'degraded') ? EXIT.partlyFailed : EXIT.ok;
}

/**
 * Signs the deployment's requests and prints its progress. Returns when it is done or waits for a node; if
 * `isDetached`, when it is committed. Ctrl-C cancels it until then.
 */
export async function followDeployment(
  client: AgentClient,
  { name, id }: DeploymentView,
  context: VerbContext,
  isDetached: boolean,
): Promise<void> {
  const { output, signal } = context;
  const shown = new Set<string>();
  let signed: string | null = null;
  let progressAt = systemClock.mono();
  try {
    for (let delayMs = FIRST_POLL_MS; ; delayMs = Math.min(POLL_MS, 2 * delayMs)) {
      await systemClock.sleep(delayMs, { signal });
      const deployment = await client.call('services.deployment', { name, id }, { signal });
      assert(deployment !== null, 'a deployment with an id has a state');
      const { phase, request, error, progress } = deployment;
      const isPreparing = phase === 'preparing' || phase === 'approval';
      const isRefused = error !== null && error.code !== 'RN-SERVICE-003';
      if (isDetached && !isPreparing && !isRefused) return;
      const news = progress.filter((line) => !shown.has(line));
      for (const line of news) {
        shown.add(line);
        output.note(output.notePalette.dim(printable(line)));
      }
      if (error !== null) {
        await showLog(client, deployment, context);
        throw faultFromReport(error);
      }
      if (request !== null && request !== signed) await approved(client, { request, value: null }, context);
      signed = request;
      if (isPreparing || news.length > 0) progressAt = systemClock.mono();
      if (phase === 'done' || (await hasSettled(client, deployment, systemClock.mono() - progressAt, context))) return;
    }
  } catch (error) {
    if (signal.aborted) await client.call('services.cancel', { id }).catch(() => false);
    throw error;
  }
}

/** Whether the rest of the rollout waits for a node. Throws if it is stuck otherwise. */
async function hasSettled(
  client: AgentClient,
  { name, version, unplaced }: DeploymentView,
  idleMs: number,
  context: VerbContext,
): Promise<boolean> {
  const isSlow = idleMs > LIMITS.startupGraceMs;
  if (unplaced === undefined && !isSlow) return false;
  const view = await viewOf(client, name, context);
  if (unplaced !== undefined)
    return isSlow || view.replicas.every((replica) => replica.version === version || replica.state === 'unreachable');
  if (idleMs <= patienceFor(view)) return false;
  throw new Fault(errors['RN-SERVICE-003'], `${name} makes no progress`, {
    next: `Run \`robonet service list ${name}\` and \`robonet status\`.`,
  });
}

/** For a restart that changes no definition. Returns when no replica is starting any more. */
export async function awaitReplicas(client: AgentClient, name: string, context: VerbContext): Promise<ServiceView> {
  const startedAt = systemClock.mono();
  for (;;) {
    const view = await viewOf(client, name, context);
    const failing = view.replicas.find(({ state }) => state === 'failing');
    if (failing !== undefined)
      throw new Fault(errors['RN-SERVICE-003'], `${name} is failing on ${failing.node}: ${failing.detail ?? ''}`);
    if (view.replicas.every(({ state }) => state !== 'starting')) return view;
    if (systemClock.mono() - startedAt > patienceFor(view))
      throw new Fault(errors['RN-SERVICE-003'], `${name} makes no progress`);
    await systemClock.sleep(POLL_MS, { signal: context.signal });
  }
}

/** The last output of the version that failed. A line without a version is the system's, about what ran before it. */
async function showLog(
  client: AgentClient,
  { name, version, phase, failedOn: node }: DeploymentView,
  { output, signal }: VerbContext,
): Promise<void> {
  if (node === undefined) return;
  const log = await Array.fromAsync(client.stream('services.logs', { name, node }, { signal }));
  const untilUndo = phase === 'undone' ? log.slice(0, log.findLastIndex((line) => line.version === version) + 1) : log;
  const lastOfOther = untilUndo.findLastIndex((line) => (line.version ?? version) !== version);
  for (const { text } of untilUndo.slice(lastOfOther + 1).slice(-FAILURE_LINES))
    output.note(printable(`${node} | ${stripVTControlCharacters(text)}`));
}

export async function viewOf(client: AgentClient, name: string, { signal }: VerbContext): Promise<ServiceView> {
  const [view] = await client.call('services.list', { name }, { signal });
  assert(view !== undefined, 'a named service is listed or refused');
  return view;
}
