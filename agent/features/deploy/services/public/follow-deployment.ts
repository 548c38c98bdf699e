/** Follows a deployment, for every client and operation. */
import type { AgentClient, ClientOptions } from '#agent/api/client.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Reporter, StyledNotes } from '#agent/platform/contract/work-context.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { assert } from '#core/errors/assert.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, faultFromReport, ignoreFault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import { isTransient } from '#agent/platform/operations/rules.ts';
import { type DeploymentView, hasEnded, isUncommitted } from './deployment.ts';
import { errors } from './errors.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import { patienceFor } from './patience.ts';
import type { ServiceView } from './schemas.ts';
import { printableOutput } from './log-lines.ts';

/** The pause before the next call, after a failed one, or if the agent cannot wait for a change. */
const PAUSE_MS = 300;
const FAILURE_LINES = 10;

/** A caller inside the agent has no connection that it could lose. */
type Client = ApiCaller<ClientOptions> & Partial<Pick<AgentClient, 'reconnect'>>;
type Started = Pick<DeploymentView, 'name' | 'id'>;
type Work = { readonly output: Pick<Reporter, 'note'> & StyledNotes; readonly signal: AbortSignal };

interface FollowOptions {
  /** Gets an approval request approved, and resolves when the request is done. */
  readonly approve?: (request: string) => Promise<unknown>;
  /** Stops following at the commit, or once the rest of the rollout waits for holds or weekly windows. */
  readonly until?: 'committed' | 'postponed' | undefined;
}

interface Followed {
  readonly deployment: DeploymentView;
  /** The view that shows that the rest waits for a node. A later view may show a replica that has not started yet. */
  readonly waiting?: ServiceView;
}

/**
 * Gets a deployment's requests approved and reports its progress, until it has ended or waits for a node. Throws if it
 * makes no progress. The deployment goes on if the signal is aborted.
 */
export async function followDeployment(
  client: Client,
  started: Started,
  work: Work,
  { approve, until }: FollowOptions = {},
): Promise<Followed> {
  const shown = new Set<string>();
  let deployment: DeploymentView | undefined;
  let signed: string | null = null;
  let progressAt = systemClock.mono();
  let viewedAt = -Infinity;
  for (;;) {
    deployment = await nextState(client, started, deployment, work.signal);
    const { request, progress, isPostponed = false } = deployment;
    if (until === 'committed' && !isUncommitted(deployment)) return { deployment };
    const news = progress.filter((line) => !shown.has(line));
    for (const line of news) {
      shown.add(line);
      work.output.note(printable(line));
    }
    if (hasEnded(deployment) || (isPostponed && until === 'postponed')) return { deployment };
    if (request !== null && request !== signed) await approve?.(request);
    signed = request;
    if (isUncommitted(deployment) || news.length > 0 || isPostponed) progressAt = systemClock.mono();
    // A view of the service queries every node, even over a link that a download needs.
    if (deployment.unplaced === undefined && systemClock.mono() - viewedAt < LIMITS.startupGraceMs) continue;
    const waiting = await viewIfSettled(client, deployment, systemClock.mono() - progressAt, work);
    if (waiting !== undefined) return { deployment, waiting };
    viewedAt = systemClock.mono();
  }
}

/** Waits until the deployment's state differs from `known`, or for some seconds. Outlasts a restart or failure of the agent. */
async function nextState(
  client: Client,
  { name, id }: Started,
  known: DeploymentView | undefined,
  signal: AbortSignal,
): Promise<DeploymentView> {
  if (known !== undefined && known.tag === undefined) await systemClock.sleep(PAUSE_MS, { signal });
  const deadline = systemClock.mono() + LIMITS.deploymentReconnectMsMax;
  for (; ; await systemClock.sleep(PAUSE_MS, { signal })) {
    try {
      const deployment = await client.call('services.deployment', { name, id, after: known?.tag }, { signal });
      assert(deployment !== null, 'a deployment with an id has a state');
      return deployment;
    } catch (error) {
      if (!isTransient(error) || systemClock.mono() > deadline) throw error;
      client.reconnect?.();
    }
  }
}

/**
 * Follows a deployment that the caller has started. Aborting cancels it unless it is committed. Throws if it fails,
 * after the last lines of the failed version's log.
 */
export async function completeDeployment(
  client: Client,
  started: Started,
  work: Work,
  options: FollowOptions,
): Promise<Followed> {
  const followed = await followDeployment(client, started, work, options).catch(async (error: unknown) => {
    const uninterrupted = { signal: new AbortController().signal };
    if (work.signal.aborted) await client.call('services.cancel', { id: started.id }, uninterrupted).catch(ignoreFault);
    throw error;
  });
  const { error } = followed.deployment;
  const failsAfterCommit = error?.code === ERROR_CODE.serviceUnhealthy;
  if (error === null || (failsAfterCommit && options.until === 'committed')) return followed;
  await showLog(client, followed.deployment, work);
  throw faultFromReport(error);
}

/**
 * Returns the service's view if the rest of the rollout waits for a node, and undefined while it progresses. Throws if
 * the rollout is stuck for another reason.
 */
async function viewIfSettled(
  client: Client,
  { name, version, unplaced }: DeploymentView,
  idleMs: number,
  context: Work,
): Promise<ServiceView | undefined> {
  const isSlow = idleMs > LIMITS.startupGraceMs;
  if (unplaced === undefined && !isSlow) return undefined;
  const view = await viewOf(client, name, context);
  if (unplaced !== undefined) {
    const isCurrent = view.replicas.every((replica) => replica.version === version || replica.state === 'unreachable');
    return view.unplaced !== null && (isSlow || isCurrent) ? view : undefined;
  }
  if (idleMs <= patienceFor(view)) return undefined;
  throw new Fault(errors.serviceUnhealthy, `${name} makes no progress`, {
    next: inTerminal(`Run \`robonet service list ${name}\` and \`robonet status\`.`),
  });
}

/**
 * Prints the last output of the version that failed. A log line without a version comes from the system, and concerns
 * the version that ran before that line.
 */
async function showLog(
  client: Client,
  { name, version, phase, failedOn: node }: DeploymentView,
  { output, signal }: Work,
): Promise<void> {
  if (node === undefined) return;
  const log = await Array.fromAsync(client.stream('services.logs', { name, node }, { signal }));
  const untilUndo = phase === 'undone' ? log.slice(0, log.findLastIndex((line) => line.version === version) + 1) : log;
  const lastOfOther = untilUndo.findLastIndex((line) => (line.version ?? version) !== version);
  const print = output.styledNote ?? ((line: string) => output.note(line));
  for (const { container = node, text } of untilUndo.slice(lastOfOther + 1).slice(-FAILURE_LINES))
    print(printable(`${container} | `) + printableOutput(text));
}

export async function viewOf(client: Client, name: string, { signal }: Pick<Work, 'signal'>): Promise<ServiceView> {
  const [view] = await client.call('services.list', { name }, { signal });
  assert(view !== undefined, 'a named service is listed or refused');
  return view;
}
