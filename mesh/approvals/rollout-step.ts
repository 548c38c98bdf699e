/**
 * Decides whether this node should execute an approved command now. It verifies the certificate again with local knowledge: its clock, known identity
 * conflicts, and the steps it has already run.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { Millis } from '#core/time/time.ts';
import { type Aid, fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { type CertificateEvidence, verifyCertificate } from './certificate.ts';
import { APPROVAL_LIMITS as LIMITS } from './limits.ts';
import { neededForRequest } from './apply.ts';
import { blockerOf, remainingTargets, runningRequests, runsConcurrently } from './rollout.ts';
import { type Approvals, outcomeOf, type RequestState } from './state.ts';

/** Which certificates this node has acted on. It is stored before each step, so that no step runs twice. */
export interface Fence {
  /** The Raft term of the newest certificate that this node has acted on. `index` is its log index. */
  readonly term: number;
  readonly index: number;
  /** The log indexes of older certificates that were still waiting when a newer one ran, and that may still run. */
  readonly deferred?: readonly number[];
  /** Index of the certificate of the latest step; `index` if absent. */
  readonly current?: number;
}

/** What a target node knows locally, outside the log, when it decides whether to run an approved command. */
export interface ExecutorKnowledge extends Pick<CertificateEvidence, 'crypto' | 'electorate'> {
  readonly self: Aid;
  /** The local wall clock; null if it is unreliable. */
  readonly wall: Millis | null;
  /** The time since this process applied the certificate; null if that was before a restart. */
  readonly sinceCertifiedMs: (index: number) => Millis | null;
  readonly isUp: (aid: Aid) => boolean;
  /** Whether a valid cancellation of the request is waiting to be committed. */
  readonly isCancelled: (state: RequestState) => boolean;
  /** Whether this node holds evidence of an identity conflict or an equivocation of that member. */
  readonly isDoubted: (aid: Aid) => boolean;
  readonly fence: Fence;
}

/** What this node should do next for the approved commands that target it. */
export type RolloutStep =
  | { readonly kind: 'none' }
  /** The step has run, but its outcome is not in the log yet and must be reported again. */
  | { readonly kind: 'acted'; readonly state: RequestState }
  /** The step should run now. Store `fence` first, so that a crash does not make the step run twice. */
  | { readonly kind: 'execute'; readonly state: RequestState; readonly fence: Fence }
  | { readonly kind: 'refuse'; readonly state: RequestState; readonly why: string };

/**
 * Returns this node's next step. A node runs one step at a time, and starts another only when the log has the outcome
 * of the last.
 */
export function nextRolloutStep(approvals: Approvals, knows: ExecutorKnowledge): RolloutStep {
  const { fence, self } = knows;
  const pending = runningRequests(approvals).filter((state) =>
    remainingTargets(state).some((target) => bytesEqual(target, self)),
  );
  const acted = pending.find(
    ({ decided }) => decided?.index === (fence.current ?? fence.index) && decided.term <= fence.term,
  );
  if (acted !== undefined) return { kind: 'acted', state: acted };
  const state = pending.find((running) => {
    const next = running.order.targets.find((target) => outcomeOf(running, target) === undefined);
    return (
      next !== undefined &&
      bytesEqual(next, self) &&
      !knows.isCancelled(running) &&
      blockerOf(approvals, knows.electorate, running, knows.isUp) === undefined
    );
  });
  if (state?.decided == null) return { kind: 'none' };
  const why = doubt(approvals, state, knows);
  return why === undefined
    ? { kind: 'execute', state, fence: advance(fence, state.decided, pending) }
    : { kind: 'refuse', state, why };
}

function advance(fence: Fence, step: Fence, pending: readonly RequestState[]): Fence {
  const wasDeferred = (index: number): boolean => fence.deferred?.includes(index) === true;
  const { term, index } = wasDeferred(step.index) ? fence : step;
  const others = pending.flatMap(({ decided }) =>
    decided === null || decided.index === step.index ? [] : [decided.index],
  );
  return {
    term,
    index,
    current: step.index,
    deferred: others.filter((other) => wasDeferred(other) || (other > fence.index && other < index)),
  };
}

function doubt(approvals: Approvals, state: RequestState, knows: ExecutorKnowledge): string | undefined {
  const { request, order, decided, at: requestedAt } = state;
  if (decided === null) return 'it has no certificate';
  const { set: certificate, index, at, term } = decided;
  const isBehind = term < knows.fence.term || (term === knows.fence.term && index <= knows.fence.index);
  if (isBehind && knows.fence.deferred?.includes(index) !== true)
    return `its place (${term}, ${index}) is not behind (${knows.fence.term}, ${knows.fence.index}), on which this machine has acted`;
  const needed = neededForRequest(approvals, order, knows.electorate.voters.length);
  const { crypto, electorate } = knows;
  if (runsConcurrently(electorate)) {
    // This node verified the certificate when it applied the entry. Later changes of the voters do not stop a rollout.
    const gone = [request.initiator, ...certificate.decisions.map(({ voter }) => voter)].find(
      (aid) => electorate.keyOf(aid) === undefined,
    );
    if (gone !== undefined) return `${fingerprintOf(gone)}, which requested or approved it, is no longer a member`;
  } else {
    const verdict = verifyCertificate({
      crypto,
      request,
      order,
      certificate,
      electorate,
      needed,
      requestedAt,
      index,
      at,
    });
    if (verdict.kind === 'refused') return verdict.why;
  }
  const doubted = certificate.decisions.find(({ voter }) => knows.isDoubted(voter));
  if (doubted !== undefined) return `${fingerprintOf(doubted.voter)}, which approved it, has an identity conflict`;
  if (knows.isDoubted(request.initiator))
    return `${fingerprintOf(request.initiator)}, which requested it, has an identity conflict`;
  const { wall } = knows;
  const since = knows.sinceCertifiedMs(index);
  if (since === null && wall === null)
    return 'it was approved before this machine booted, and the machine has no clock to check its age';
  const age = Math.max(since ?? 0, wall === null ? 0 : wall - at);
  return age > LIMITS.executeMsMax
    ? `it was approved ${Math.round(age / 60_000)} min ago; a node must start within ${LIMITS.executeMsMax / 60_000} min`
    : undefined;
}
