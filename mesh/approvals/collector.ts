/**
 * Collects gossiped decisions, in any order and with duplicates, until they form a certificate or a veto. Every voter collects, so another can propose if the
 * leader does not. A voter's first decision stands, except that a manual denial replaces an approval.
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { type AidText, aidText } from '#mesh/hcth/identity-text.ts';
import { operationOf, takesPerson } from './catalogue.ts';
import { hasSay, partiesOf } from './certificate.ts';
import { neededForRequest, vetoFault } from './apply.ts';
import { type Decision, type DecisionSet, verifyDecision } from './decision.ts';
import { type Electorate, voterOf } from './electorate.ts';
import { APPROVAL_LIMITS as LIMITS } from './limits.ts';
import { type Approvals, openRequests, type RequestState } from './state.ts';

/** A certificate or veto that is ready to be proposed. */
export interface ReadyDecision {
  readonly kind: 'commit' | 'veto';
  readonly state: RequestState;
  readonly set: DecisionSet;
}

export class DecisionCollector {
  readonly #crypto: CryptoPort;
  /** The collected decisions, by the request's hexadecimal digest and then by voter. */
  readonly #decisions = new Map<string, Map<AidText, Decision>>();

  constructor(crypto: CryptoPort) {
    this.#crypto = crypto;
  }

  /** Adds a decision that a current voter signed with its current key. Returns true if it is new and should be gossiped. */
  add(decision: Decision, electorate: Electorate): boolean {
    const key = hex(decision.digest);
    const voter = aidText(decision.voter);
    const before = this.#decisions.get(key)?.get(voter);
    if (before !== undefined && bytesEqual(before.object.sig, decision.object.sig)) return false;
    if (!this.#counts(decision, electorate)) return false;
    const isTakenBack = before?.approves === true && !decision.approves && decision.person;
    // A decision signed with a key that has since been rotated no longer counts.
    if (before !== undefined && !isTakenBack && this.#counts(before, electorate)) return false;
    this.#decisions.set(key, (this.#decisions.get(key) ?? new Map<AidText, Decision>()).set(voter, decision));
    this.#bound(voter);
    return true;
  }

  /** Limits the decisions stored per voter. A voter over the limit loses only its own oldest ones. */
  #bound(voter: AidText): void {
    const spoken = [...this.#decisions].filter(([, decisions]) => decisions.has(voter));
    for (const [key, decisions] of spoken.slice(0, Math.max(0, spoken.length - LIMITS.pendingMax))) {
      decisions.delete(voter);
      if (decisions.size === 0) this.#decisions.delete(key);
    }
  }

  #counts(decision: Decision, electorate: Electorate): boolean {
    const voter = voterOf(electorate, decision.voter);
    return voter !== undefined && verifyDecision(this.#crypto, voter.signKey, decision);
  }

  /** The currently valid decisions on a request. */
  of(state: RequestState, electorate: Electorate): readonly Decision[] {
    return [...(this.#decisions.get(hex(state.request.digest))?.values() ?? [])].filter(
      (decision) => hasSay(state.order, decision.voter, electorate) && this.#counts(decision, electorate),
    );
  }

  /** All stored decisions, for a peer that has just connected. */
  all(): readonly Decision[] {
    return [...this.#decisions.values()].flatMap((decisions) => [...decisions.values()]);
  }

  /** Returns the certificates and vetoes that can be proposed, and drops the decisions of finished requests. */
  ripe(approvals: Approvals, electorate: Electorate): readonly ReadyDecision[] {
    const settled = [...approvals.requests.values()].filter(({ phase }) => phase !== 'open');
    for (const { request } of settled) this.#decisions.delete(hex(request.digest));
    return openRequests(approvals).flatMap((state): readonly ReadyDecision[] => {
      const { digest } = state.request;
      const all = this.of(state, electorate);
      const noes = all.filter(({ approves }) => !approves);
      const veto = { digest, decisions: noes };
      if (noes.length > 0 && vetoFault(this.#crypto, approvals, electorate, state, veto) === undefined)
        return [{ kind: 'veto', state, set: veto }];
      const needed = neededForRequest(approvals, state.order, electorate.voters.length);
      const yeses = all.filter(
        ({ approves, voter }) =>
          approves && (voterOf(electorate, voter)?.score ?? electorate.scoreMin) >= electorate.scoreMin,
      );
      const personMissing =
        takesPerson(operationOf(state.order.operation), electorate.voters.length) &&
        !yeses.some(({ person }) => person);
      if (needed === null || personMissing || partiesOf(state.request, yeses) < needed) return [];
      return [{ kind: 'commit', state, set: { digest, decisions: yeses } }];
    });
  }
}
