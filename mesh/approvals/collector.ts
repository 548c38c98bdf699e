/**
 * Decisions as they come in by gossip, in any order and more than once, until there are enough for a certificate or a veto.
 * Every voter collects, so that another can propose where the leader does not; whoever proposes cannot add to it. A voter
 * has one word: the first that is seen here stands, but a person's no takes a yes back.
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

/** What can be proposed. */
export interface Ripe {
  readonly kind: 'commit' | 'veto';
  readonly state: RequestState;
  readonly set: DecisionSet;
}

export class DecisionCollector {
  readonly #crypto: CryptoPort;
  /** By digest of the request, then by voter. */
  readonly #decisions = new Map<string, Map<AidText, Decision>>();

  constructor(crypto: CryptoPort) {
    this.#crypto = crypto;
  }

  /** Take one of a voter of now, under its key in force; whether it is news, to be passed on. */
  add(decision: Decision, electorate: Electorate): boolean {
    const key = hex(decision.digest);
    const voter = aidText(decision.voter);
    const before = this.#decisions.get(key)?.get(voter);
    if (before !== undefined && bytesEqual(before.object.sig, decision.object.sig)) return false;
    if (!this.#counts(decision, electorate)) return false;
    const isTakenBack = before?.approves === true && !decision.approves && decision.person;
    // What was signed with a key that has been replaced since is nobody's word any more.
    if (before !== undefined && !isTakenBack && this.#counts(before, electorate)) return false;
    this.#decisions.set(key, (this.#decisions.get(key) ?? new Map<AidText, Decision>()).set(voter, decision));
    this.#bound(voter);
    return true;
  }

  /** Nobody has a word on more requests than can wait; a voter that signs more loses its own oldest ones, nobody else's. */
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

  /** Decisions on a request that count now. */
  of(state: RequestState, electorate: Electorate): readonly Decision[] {
    return [...(this.#decisions.get(hex(state.request.digest))?.values() ?? [])].filter(
      (decision) => hasSay(state.order, decision.voter, electorate) && this.#counts(decision, electorate),
    );
  }

  /** Everything that is waited with: for whoever has just come. */
  all(): readonly Decision[] {
    return [...this.#decisions.values()].flatMap((decisions) => [...decisions.values()]);
  }

  /** Everything that can be proposed now; also forgets what is settled. */
  ripe(approvals: Approvals, electorate: Electorate): readonly Ripe[] {
    const settled = [...approvals.requests.values()].filter(({ phase }) => phase !== 'open');
    for (const { request } of settled) this.#decisions.delete(hex(request.digest));
    return openRequests(approvals).flatMap((state): readonly Ripe[] => {
      const { digest } = state.request;
      const all = this.of(state, electorate);
      const noes = all.filter(({ approves }) => !approves);
      const veto = { digest, decisions: noes };
      if (noes.length > 0 && vetoFault(this.#crypto, approvals, electorate, state, veto) === undefined) return [{ kind: 'veto', state, set: veto }];
      const needed = neededForRequest(approvals, state.order, electorate.voters.length);
      const yeses = all.filter(({ approves, voter }) => approves && (voterOf(electorate, voter)?.score ?? electorate.scoreMin) >= electorate.scoreMin);
      const personMissing = takesPerson(operationOf(state.order.operation), electorate.voters.length) && !yeses.some(({ person }) => person);
      if (needed === null || personMissing || partiesOf(state.request, yeses) < needed) return [];
      return [{ kind: 'commit', state, set: { digest, decisions: yeses } }];
    });
  }
}
