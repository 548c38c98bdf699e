/** Follows a deployment, for a command or an operation. */
import { stripVTControlCharacters } from 'node:util';
import type { ClientOptions } from '#agent/api/client.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { assert } from '#core/errors/assert.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, faultFromReport } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import { nextBackoffMs } from '#core/time/backoff.ts';
import type { DeploymentView } from './deployment.ts';
import { errors } from './errors.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import { patienceFor } from './patience.ts';
import type { ServiceView } from './schemas.ts';

const FIRST_POLL_MS = 20;
const POLL_MS = 300;
const POSTPONED_POLL_MS = 1_000;
const FAILURE_LINES = 10;

type Client = ApiCaller<ClientOptions>;

interface FollowOptions {
  /** Gets an approval request approved, and resolves when the request is done. */
  readonly approve: (request: string) => Promise<unknown>;
  readonly isDetached: boolean;
}

/**
 * Follows a deployment: gets its requests approved and reports its progress. Returns when the deployment is done or
 * waits for a node, or with `isDetached` when it is committed. Aborting cancels an uncommitted deployment. If the
 * deployment waits for a node, returns the view that shows this, because a later view may show a replica that has not
 * started yet.
 */
export async function followDeployment(
  client: Client,
  { name, id }: DeploymentView,
  context: WorkContext,
  { approve, isDetached }: FollowOptions,
): Promise<ServiceView | undefined> {
  const { output, signal } = context;
  const shown = new Set<string>();
  let signed: string | null = null;
  let progressAt = systemClock.mono();
  let viewedAt = -Infinity;
  try {
    for (let delayMs = FIRST_POLL_MS; ; delayMs = nextBackoffMs(delayMs, POLL_MS)) {
      await systemClock.sleep(delayMs, { signal });
      const deployment = await client.call('services.deployment', { name, id }, { signal });
      assert(deployment !== null, 'a deployment with an id has a state');
      const { phase, request, error, progress } = deployment;
      const isPreparing = phase === 'preparing' || phase === 'approval';
      const isRefused = error !== null && error.code !== ERROR_CODE.serviceUnhealthy;
      if (isDetached && !isPreparing && !isRefused) return undefined;
      const news = progress.filter((line) => !shown.has(line));
      for (const line of news) {
        shown.add(line);
        output.note(printable(line));
      }
      if (error !== null) {
        await showLog(client, deployment, context);
        throw faultFromReport(error);
      }
      if (request !== null && request !== signed) await approve(request);
      signed = request;
      if (isPreparing || news.length > 0 || deployment.isPostponed === true) progressAt = systemClock.mono();
      if (phase === 'done') return undefined;
      if (deployment.isPostponed === true) await systemClock.sleep(POSTPONED_POLL_MS, { signal });
      // A view of the service queries every node, even over a link that a download needs.
      if (deployment.unplaced === undefined && systemClock.mono() - viewedAt < LIMITS.startupGraceMs) continue;
      const settled = await viewIfSettled(client, deployment, systemClock.mono() - progressAt, context);
      if (settled !== undefined) return settled;
      viewedAt = systemClock.mono();
    }
  } catch (error) {
    if (signal.aborted) await client.call('services.cancel', { id }).catch(() => false);
    throw error;
  }
}

/**
 * Returns the service's view if the rest of the rollout waits for a node, and undefined while it progresses. Throws if
 * the rollout is stuck for another reason.
 */
async function viewIfSettled(
  client: Client,
  { name, version, unplaced }: DeploymentView,
  idleMs: number,
  context: WorkContext,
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
    next: `Run \`robonet service list ${name}\` and \`robonet status\`.`,
  });
}

/**
 * Prints the last output of the version that failed. A log line without a version comes from the system, and concerns
 * the version that ran before that line.
 */
async function showLog(
  client: Client,
  { name, version, phase, failedOn: node }: DeploymentView,
  { output, signal }: WorkContext,
): Promise<void> {
  if (node === undefined) return;
  const log = await Array.fromAsync(client.stream('services.logs', { name, node }, { signal }));
  const untilUndo = phase === 'undone' ? log.slice(0, log.findLastIndex((line) => line.version === version) + 1) : log;
  const lastOfOther = untilUndo.findLastIndex((line) => (line.version ?? version) !== version);
  for (const { text } of untilUndo.slice(lastOfOther + 1).slice(-FAILURE_LINES))
    output.note(printable(`${node} | ${stripVTControlCharacters(text)}`));
}

export async function viewOf(client: Client, name: string, { signal }: WorkContext): Promise<ServiceView> {
  const [view] = await client.call('services.list', { name }, { signal });
  assert(view !== undefined, 'a named service is listed or refused');
  return view;
}
