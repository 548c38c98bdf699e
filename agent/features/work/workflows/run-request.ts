/** Runs an `action` or `operation` step: asks the voters, and follows the request to its end. */
import { failureWords } from '#agent/features/cluster/approvals/public/command-words.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import { isPending } from '#mesh/approvals/state.ts';
import type { AttemptRequest } from './contract.ts';
import type { Outcome } from './public/schemas.ts';
import { listOf } from './public/definition.ts';
import { absentWords } from './judge.ts';
import { selectorOf } from './public/selection.ts';

const POLL_MS = 200;

interface Requested {
  readonly request: string;
  /** The selected nodes that cannot run the action, each with the reason. */
  readonly skipped: readonly { readonly name: string; readonly why: string }[];
}

/**
 * Makes the high-risk request for an `action` or `operation` step. Without `isAuthorized`, the request does not count
 * as a person's approval at this node.
 */
export async function requestApproval(
  { api, approvals, node }: Platform,
  { activity, reason }: AttemptRequest,
  isAuthorized: boolean,
): Promise<Requested> {
  const { action, operation = '', args = [], on } = activity;
  if (action === undefined) {
    const nodes = on === undefined ? undefined : listOf(on);
    return {
      request: await approvals.request({ name: operation, input: activity.with ?? {}, nodes, reason }),
      skipped: [],
    };
  }
  const status = node.status();
  const selector = selectorOf(status, activity);
  // `act` refuses a listed node that is offline, so offline nodes are skipped here unless the step names them.
  const named = [activity, ...(activity.any_of ?? [])].flatMap((one) => listOf(one.on));
  const offline = status.nodes.filter(
    ({ aid, name, self, liveness }) => selector.on.includes(aid) && !self && liveness !== 'up' && !named.includes(name),
  );
  const online = selector.on.filter((aid) => !offline.some((member) => member.aid === aid));
  // An empty list would mean every node.
  const targets = online.length === 0 ? selector : { ...selector, on: online };
  const { request, left } = await api.call('act', {
    action,
    words: args,
    ...targets,
    reason,
    dryRun: false,
    unattended: !isAuthorized,
  });
  return { request: request ?? '', skipped: [...offline.map(({ name }) => ({ name, why: 'offline' })), ...left] };
}

/**
 * Waits until a high-risk request has ended, and returns the step's outcome. Aborting `stop` cancels the request; a
 * node that has begun its part finishes it.
 */
export async function followRequest(
  { node, signal }: Platform,
  { request, skipped }: Requested,
  stop: AbortSignal,
): Promise<Outcome> {
  let isCancelled = false;
  for (let waitedMs = 0; ; waitedMs += POLL_MS) {
    try {
      const view = node.highRiskRequest(request);
      const nodes = view.targets.map(({ name }) => name);
      if (view.phase === 'done') {
        const done = view.outcomes.map(({ name, why }) => `${name}: ${why === '' ? 'done' : why}`).join('; ');
        return {
          output: {
            nodes,
            skipped,
            summary: skipped.length === 0 ? done : `${done}; skipped: ${absentWords(skipped)}`,
          },
        };
      }
      if (!isPending(view)) return { error: failureWords(view), output: { nodes, skipped } };
      if (stop.aborted && !isCancelled) await node.approvals.cancel(request);
      isCancelled = stop.aborted;
    } catch (error) {
      // After a restart, the request is unknown until the log has loaded.
      if (!isFault(error) || waitedMs > APPROVAL_LIMITS.validityMs) throw error;
    }
    await systemClock.sleep(POLL_MS, { signal });
  }
}
