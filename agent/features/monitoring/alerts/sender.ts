/**
 * Sends an alert from this node or, if that fails, from another node, because this node's clock, network or disk may be
 * what the alert is about.
 */
import type { OutputOf, Rpc } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { hasFailedFeature } from '#agent/platform/health/health.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';
import type { AlertView } from './contract.ts';
import { receiverKey } from './engine.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';
import type { ProblemWatch } from './problem-watch.ts';
import type { Receiver } from './records.ts';
import { Refusal } from './refusal.ts';

/** Why a delivery failed; null if the receiver accepted the alert. */
export type Failure = OutputOf<Rpc['alerts.relay']>;

/**
 * Delivers an alert from this node, and returns the failure or null. `reached` lists the e-mail recipients who got it
 * in an earlier attempt.
 */
export async function sendHere(
  platform: Platform,
  receiver: Receiver,
  alert: AlertView,
  reached: readonly string[] = [],
): Promise<Failure> {
  try {
    await (await import('./deliver.ts')).deliver(platform, receiver, alert, reached);
    return null;
  } catch (error) {
    const reason = platform.redactor.mask(messageOf(error)).slice(0, 200);
    if (!(error instanceof Refusal)) return { reason, isRefusal: false, retryAfterMs: 0 };
    return {
      reason,
      isRefusal: true,
      retryAfterMs: error.retryAfterMs,
      ...(error.accepted.length > 0 && { accepted: [...error.accepted] }),
    };
  }
}

/**
 * Delivers an alert from this node and, if the receiver is unreachable, through another node. Successive values of
 * `attempt` choose different nodes.
 */
export async function send(
  platform: Platform,
  { checks }: ProblemWatch,
  receiver: Receiver,
  alert: AlertView,
  attempt: number,
  reached: readonly string[] = [],
): Promise<Failure> {
  const failure = await sendHere(platform, receiver, alert, reached);
  if (failure === null || failure.isRefusal) return failure;
  // A node that has reported its health is likely to respond. Voters come first, because they may read the receivers'
  // secrets.
  const others = platform.members
    .online()
    .filter(
      (node) =>
        !node.self &&
        node.access?.rights.work === true &&
        'report' in (checks.get(node.aid) ?? {}) &&
        !hasFailedFeature(node, 'alerts'),
    )
    .sort((a, b) => Number(b.voter) - Number(a.voter))
    .slice(0, LIMITS.relaysMax);
  const other = others[attempt % others.length];
  if (other === undefined) return failure;
  const options = { timeoutMs: LIMITS.deliveryTimeoutMs + SECOND, signal: platform.signal };
  const relayed = await platform.rpc
    .call(other.aid, 'alerts.relay', { receiver: receiverKey(receiver), alert, reached: [...reached] }, options)
    .catch(() => failure);
  return relayed === null || relayed.isRefusal ? relayed : failure;
}
