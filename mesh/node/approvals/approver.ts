/**
 * Decides on approval requests as a voter: approves, denies, or waits for a person's decision. The leader commits the
 * collected decisions.
 */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { APPROVAL_ENTRIES, type ApprovalEffect } from '#mesh/approvals/apply.ts';
import { operationOf } from '#mesh/approvals/catalogue.ts';
import { hasSay } from '#mesh/approvals/certificate.ts';
import { DecisionCollector } from '#mesh/approvals/collector.ts';
import {
  type Decision,
  encodeDecisions,
  makeDecision,
  packDecision,
  unpackDecision,
} from '#mesh/approvals/decision.ts';
import { voterOf } from '#mesh/approvals/electorate.ts';
import { adminsNeeded, confirmedBy, signersOf } from '#mesh/approvals/endorsement.ts';
import { judgeRequest, type VoterJudgement } from '#mesh/approvals/judge.ts';
import { hasAdmin } from '#mesh/approvals/operators.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import { decryptReason, decryptRequest, encryptReason, readableState } from '#mesh/approvals/private-text.ts';
import { cutReason, requestText } from '#mesh/approvals/request.ts';
import { findRequest, openRequests, type Phase, type RequestState } from '#mesh/approvals/state.ts';
import { type Aid, aidText, type AidText } from '#mesh/hcth/identity-text.ts';
import { type CommandView, commandView, orderWords, phaseAt } from '#mesh/ledger/command-view.ts';
import { waitingFor } from '#mesh/ledger/request-progress.ts';
import type { EvidenceRegistry } from '#mesh/node/history/evidence-registry.ts';
import type { IdentityConflicts } from '#mesh/node/history/identity-conflicts.ts';
import type { GossipRouter } from '#mesh/node/links/gossip-router.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { PeerAccess } from '#mesh/node/links/peer-access.ts';
import type { Presence } from '#mesh/node/links/presence.ts';
import type { LogReplica } from '#mesh/node/log/log-replica.ts';
import type { Proposals } from '#mesh/node/log/proposals.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Refusal } from '#mesh/node/state/step.ts';
import type { Session } from '#mesh/session/session.ts';
import { permits } from '#mesh/trust/permissions.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import type { ApprovalRequests } from './approval-requests.ts';
import type { Endorsements } from './endorsements.ts';
import { requesterText, splitReason } from '#mesh/approvals/requester.ts';
import type { KeyExchange } from '#mesh/node/log/key-exchange.ts';

/**
 * How long a voter waits for an operator's signature, which arrives after the request, before it denies the request or
 * asks a person.
 */
const SIGNATURE_WAIT_MS = 3_000;

interface Dependencies {
  readonly access: PeerAccess;
  readonly presence: Presence;
  readonly links: Links;
  readonly gossip: GossipRouter;
  readonly replica: LogReplica;
  readonly keys: KeyExchange;
  readonly proposals: Proposals;
  readonly evidence: EvidenceRegistry;
  readonly conflicts: IdentityConflicts;
  readonly requests: ApprovalRequests;
  readonly endorsements: Endorsements;
}

interface Hooks {
  /** Whether a member is fit to become a voter. */
  readonly mayVote: (member: AidText) => boolean;
}

export class Approver {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #hooks: Hooks;
  readonly #collector: DecisionCollector;
  /** Requests that need a manual decision on this voter, by id, with the reasons. */
  readonly #waiting = new Map<string, readonly string[]>();
  /** The ids of requests whose certificate or veto has been proposed. */
  readonly #proposed = new Set<string>();
  /** The monotonic time at which this node learned of each open request, by request id. */
  readonly #heardAt = new Map<string, Millis>();
  #wakeAt: Millis = NEVER;

  constructor(node: NodeContext, deps: Dependencies, hooks: Hooks) {
    this.#node = node;
    this.#deps = deps;
    this.#hooks = hooks;
    this.#collector = new DecisionCollector(node.crypto);
    deps.links.opened.on((_peer, session) => this.tell(session));
    deps.gossip.handle(GOSSIP_TOPIC.DECISION, (peer, body) => this.#onDecision(peer.text, body));
    deps.replica.approvalsChanged.on((approvals) => this.#onApproved(approvals));
  }

  #onApproved(effects: readonly ApprovalEffect[]): void {
    const { mesh } = this.#node;
    if (mesh === null || effects.length === 0) return;
    for (const effect of effects) {
      if (effect.kind === 'requested') this.#heardAt.set(hex(effect.state.request.id), this.#node.now.mono);
      else if (effect.kind !== 'void' && effect.kind !== 'confirmed')
        this.#heardAt.delete(hex(effect.state.request.id));
      this.#recordEvent(this.#readable(effect), mesh);
    }
    this.#consider(mesh);
  }

  /** Returns how long this node has known of an open request, or 0 if the request is not open. */
  #openFor(request: Uint8Array): Millis {
    return this.#node.now.mono - (this.#heardAt.get(hex(request)) ?? this.#node.now.mono);
  }

  get wakeAt(): Millis {
    return this.#wakeAt;
  }

  /**
   * Periodically resends this voter's decisions and reconsiders the open requests. The result of the automatic check
   * may change, links may have been down, and a proposal may have been lost with its leader.
   */
  tick(): void {
    const { mesh, now } = this.#node;
    if (now.mono < this.#wakeAt) return;
    this.#wakeAt = NEVER;
    this.#proposed.clear();
    if (mesh === null) return;
    for (const decision of this.#collector.all())
      if (bytesEqual(decision.voter, this.#node.self.aid)) this.#spread(decision, mesh, null);
    this.#consider(mesh);
  }

  #consider(mesh: MeshState): void {
    const open = openRequests(mesh.approvals);
    for (const number of this.#waiting.keys())
      if (mesh.approvals.requests.get(number)?.phase !== 'open') this.#waiting.delete(number);
    if (open.length === 0) return;
    this.#wakeAt = Math.min(this.#wakeAt, this.#node.now.mono + LIMITS.approvalRepeatMs);
    for (const state of open) this.#decideByPolicy(state, mesh);
    this.#propose(mesh);
  }

  #decideByPolicy(state: RequestState, mesh: MeshState): void {
    const { self } = this.#node;
    const { electorate } = mesh;
    const { request, order } = state;
    if (
      voterOf(electorate, self.aid) === undefined ||
      !hasSay(order, self.aid, electorate) ||
      this.#ownDecision(state, mesh) !== undefined
    )
      return;
    const isOwn = bytesEqual(request.host, self.aid);
    if (isOwn && adminsNeeded(mesh.approvals) === 1 && this.#deps.requests.isPersonal(request.id))
      return this.#signDecision(state, true, true, 'asked here', mesh);
    const { says, why }: VoterJudgement = judgeRequest(mesh.approvals, electorate, state, {
      self: self.aid,
      // The initiator chooses the `host` field, so only this node's own requests skip the trust check.
      initiatorLevel: bytesEqual(request.initiator, self.aid) ? null : this.#initiatorLevel(request.initiator),
      initiatorHeld: this.#isDoubted(request.initiator),
      verdictOpen: mesh.log.leader !== null && this.#isDoubtedText(mesh.log.leader),
      personElsewhere: this.#collector
        .of(state, electorate)
        .some(({ approves, person, voter }) => approves && person && !this.#isAsking(state, voter)),
      isUp: (target) => !bytesEqual(target, self.aid) && this.#deps.presence.livenessOf(aidText(target)) === 'up',
      mayVote: (target) =>
        bytesEqual(target, self.aid) || permits(this.#levelOf(target), 'voter') || this.#hooks.mayVote(aidText(target)),
      isRemote: (target) => mesh.isRemote(aidText(target)),
      isProven: (target) => this.#deps.evidence.proofOf(aidText(target)) !== undefined,
      wall: this.#node.now.wall,
    });
    const number = hex(request.id);
    const operator = confirmedBy(mesh.approvals, state);
    if (says === 'approve' && operator !== undefined)
      return this.#signDecision(state, true, true, `signed by ${operator}`, mesh);
    const signatureDueAt =
      operator === undefined && hasAdmin(mesh.approvals.operators)
        ? (this.#heardAt.get(number) ?? -Infinity) + SIGNATURE_WAIT_MS
        : -Infinity;
    if (says !== 'approve' && this.#node.now.mono < signatureDueAt) {
      this.#wakeAt = Math.min(this.#wakeAt, signatureDueAt);
      return;
    }
    if (says !== 'ask') return this.#signDecision(state, says === 'approve', false, why.join('; '), mesh);
    if (!this.#waiting.has(number))
      this.#node.event(
        'APPROVAL_WANTED',
        'warning',
        `${this.#requesterOf(state)} wants to ${orderWords(mesh.ledger, readableState(this.#node, state).order)}; manual approval is needed (${why.join('; ')}): \`robonet approve ${requestText(request.id)}\` or \`robonet deny ${requestText(request.id)}\``,
        aidText(request.initiator),
        null,
        { request: number, operation: order.operation },
      );
    this.#waiting.set(number, why);
  }

  #requesterOf({ request }: RequestState): string {
    return requesterText({
      ...splitReason(request.reason),
      by: { name: this.#node.nameOf(aidText(request.initiator)) },
    });
  }

  #isAsking({ request }: RequestState, voter: Aid): boolean {
    return bytesEqual(voter, request.initiator) || bytesEqual(voter, request.host);
  }

  /** Returns the trust level of a request's initiator. A member with the right to start work counts as at least T2. */
  #initiatorLevel(aid: Aid): number {
    const peer = this.#node.peers.get(aidText(aid));
    return Math.max(this.#levelOf(aid), peer !== undefined && this.#deps.access.rightsOf(peer).work ? 2 : 0);
  }

  #levelOf(aid: Aid): 0 | 1 | 2 | 3 | 4 {
    const peer = this.#node.peers.get(aidText(aid));
    return peer === undefined ? 0 : this.#deps.access.levelOf(peer);
  }

  #isDoubted(aid: Aid): boolean {
    return this.#isRestricted(aid) || this.#isDoubtedText(aidText(aid));
  }

  #isRestricted(aid: Aid): boolean {
    return this.#node.peers.get(aidText(aid))?.restriction != null;
  }

  #isDoubtedText(text: string): boolean {
    return this.#deps.conflicts.view(text) !== null || this.#deps.evidence.proofOf(text) !== undefined;
  }

  #ownDecision(state: RequestState, mesh: MeshState): Decision | undefined {
    return this.#decisionsOn(state, mesh).find(({ voter }) => bytesEqual(voter, this.#node.self.aid));
  }

  #signDecision({ request }: RequestState, approves: boolean, person: boolean, why: string, mesh: MeshState): void {
    const { crypto, self } = this.#node;
    const decision = makeDecision(crypto, self.signKey, {
      id: request.id,
      digest: request.digest,
      voter: self.aid,
      approves,
      person,
      why,
    });
    if (!this.#collector.add(decision, mesh.electorate)) return;
    this.#waiting.delete(hex(request.id));
    this.#spread(decision, mesh, null);
  }

  /** Records a user's approval or denial. */
  answer(id: number, typed: string, approves: boolean, reason: string, mesh: MeshState): void {
    const found = this.#answerable(typed, approves, mesh);
    if ('code' in found) return this.#node.refuse(id, found.code, found.text);
    this.#signDecision(found, approves, true, this.#encrypted(found, approves, reason), mesh);
    this.#consider(mesh);
    this.#node.fx.reply({ id, kind: 'done', value: hex(found.request.id) });
  }

  /** Encrypts the reason that a person gave for a decision, if the mesh version allows it. */
  #encrypted(state: RequestState, approves: boolean, reason: string): string {
    const key = reason === '' ? undefined : this.#deps.keys.requestKey(state);
    if (key === undefined) return reason;
    const bytesMax = approves ? APPROVAL_LIMITS.approvalReasonBytesMax : APPROVAL_LIMITS.reasonBytesMax;
    return encryptReason(this.#node, key, cutReason(reason, bytesMax));
  }

  #readable(effect: ApprovalEffect): ApprovalEffect {
    if (effect.kind === 'void') return effect;
    const state = readableState(this.#node, effect.state);
    if (effect.kind !== 'outcome') return { ...effect, state };
    return {
      ...effect,
      state,
      outcome: { ...effect.outcome, why: decryptReason(this.#node.keyring, effect.outcome.why) },
    };
  }

  #decisionsOn(state: RequestState, mesh: MeshState): readonly Decision[] {
    return this.#collector.of(state, mesh.electorate);
  }

  /** Returns the ids of the open requests that have enough decisions to be certified or vetoed. */
  ripe(mesh: MeshState): readonly string[] {
    return this.#collector.ripe(mesh.approvals, mesh.electorate).map(({ state }) => hex(state.request.id));
  }

  /** Returns the reasons why the request needs a manual decision on this voter, or null if it does not. */
  #waitsHere(request: Uint8Array): readonly string[] | null {
    return this.#waiting.get(hex(request)) ?? null;
  }

  #onDecision(from: string, body: Uint8Array): void {
    const { mesh } = this.#node;
    const decision = mesh === null ? undefined : unpackDecision(body.slice());
    if (
      mesh === null ||
      decision === undefined ||
      this.#isRestricted(decision.voter) ||
      !this.#collector.add(decision, mesh.electorate)
    )
      return;
    this.#spread(decision, mesh, from);
    this.#consider(mesh);
  }

  tell(session: Session): void {
    for (const decision of this.#collector.all()) this.#send(session, decision);
  }

  /** Sends a decision to the voters. Each voter forwards a new decision once, because two voters may have no link. */
  #spread(decision: Decision, mesh: MeshState, except: string | null): void {
    for (const { aid } of mesh.electorate.voters) {
      const text = aidText(aid);
      const session = text === except ? null : this.#node.peers.get(text)?.session;
      if (session != null) this.#send(session, decision);
    }
  }

  #send(session: Session, decision: Decision): void {
    session.send({
      kind: 'gossip',
      topic: GOSSIP_TOPIC.DECISION,
      origin: decision.voter,
      serial: 0,
      body: packDecision(decision),
    });
    this.#node.touched.add(session);
  }

  #propose(mesh: MeshState): void {
    if (!mesh.log.decides) return;
    for (const { kind, state, set } of this.#collector.ripe(mesh.approvals, mesh.electorate)) {
      const number = hex(state.request.id);
      // A refused proposal is retried at the next tick, and a further approval needs no second entry.
      if (this.#proposed.has(number) || this.#deps.endorsements.isCancelled(state)) continue;
      this.#proposed.add(number);
      const body = encodeDecisions(set);
      this.#deps.proposals.enter({ kind: APPROVAL_ENTRIES[kind], body }, () => undefined);
    }
  }

  #reasons({ decided }: RequestState): string {
    return (decided?.set.decisions ?? [])
      .map(({ voter, why }) => `${this.#node.nameOf(aidText(voter))}${why === '' ? '' : ` (${why})`}`)
      .join(', ');
  }

  #recordEvent(effect: ApprovalEffect, mesh: MeshState): void {
    if (effect.kind === 'void')
      return this.#node.event(
        'LEDGER_IGNORED',
        'warning',
        `a log entry (${effect.entry}) had no effect: ${effect.why}`,
        null,
        null,
      );
    const { request, order, decided } = effect.state;
    const by = aidText(request.initiator);
    // The agent may approve such a write by a standing rule, and learns of it from the event.
    const isUndecidedWrite =
      effect.kind === 'requested' && order.operation === 'store-write' && !this.#deps.requests.isPersonal(request.id);
    // A sole voter's commands and a member's commands about itself are reported through their effects.
    if ((mesh.electorate.voters.length === 1 && !isUndecidedWrite) || operationOf(order.operation)?.own === true)
      return;
    const data = { request: hex(request.id), operation: order.operation };
    const signers = signersOf(mesh.approvals, effect.state);
    const signed = signers.length === 0 ? '' : `, signed by ${signers.join(', ')}`;
    const what = `${orderWords(mesh.ledger, order)} (${requestText(request.id)}, asked by ${this.#requesterOf(effect.state)}${signed})`;
    const names = (decided?.set.decisions ?? []).map(({ voter }) => this.#node.nameOf(aidText(voter))).join(', ');
    const { cancellation } = effect.state;
    if (cancellation !== null && effect.kind !== 'confirmed') {
      const text = `cancelled by ${cancellation.operator ?? this.#node.nameOf(by)}: ${what}`;
      return this.#node.event(
        effect.kind === 'vetoed' ? 'COMMAND_VETOED' : 'COMMAND_STOPPED',
        'notice',
        text,
        by,
        null,
        data,
      );
    }
    switch (effect.kind) {
      case 'confirmed':
        return;
      case 'requested':
        return this.#node.event('COMMAND_REQUESTED', 'notice', `approval requested: ${what}`, by, null, data);
      case 'certified':
        return this.#node.event('COMMAND_APPROVED', 'notice', `approved by ${names}: ${what}`, by, null, data);
      case 'vetoed':
        return this.#node.event(
          'COMMAND_VETOED',
          'notice',
          `denied by ${this.#reasons(effect.state)}, nothing runs: ${what}`,
          by,
          null,
          data,
        );
      case 'expired':
        return this.#node.event(
          'COMMAND_EXPIRED',
          'notice',
          `not approved in time, nothing runs: ${what}`,
          by,
          null,
          data,
        );
      case 'done':
        return this.#node.event('COMMAND_DONE', 'notice', `done: ${what}`, by, null, data);
      case 'stopped':
        return this.#node.event('COMMAND_STOPPED', 'warning', `stopped: ${what}`, by, null, data);
      case 'outcome': {
        const { executor, result, why } = effect.outcome;
        const text = `${this.#node.nameOf(aidText(executor))}: ${result}${why === '' ? '' : ` (${why})`}: ${what}`;
        return this.#node.event(
          'COMMAND_OUTCOME',
          result === 'done' ? 'info' : 'warning',
          text,
          aidText(executor),
          null,
          data,
        );
      }
    }
  }

  /**
   * Returns the view of a request, including what only this node has: uncommitted decisions and the liveness of
   * members.
   */
  liveView(mesh: MeshState, state: RequestState): CommandView {
    const { keyring } = this.#node;
    const said = this.#decisionsOn(state, mesh).map((each) => ({ ...each, why: decryptReason(keyring, each.why) }));
    return commandView(mesh.ledger, readableState(this.#node, state), {
      said,
      waitingFor: waitingFor(mesh.ledger, state, (aid) => this.#deps.requests.isUp(aid), this.#node),
      asksHere: this.#waitsHere(state.request.id),
      openMs: this.#openFor(state.request.id),
    });
  }

  /**
   * Finds the request whose id begins with `typed`. Returns a refusal if a user cannot give this approval or denial on
   * this node.
   */
  #answerable(typed: string, approves: boolean, mesh: MeshState): RequestState | Refusal {
    const state = findRequest(mesh.approvals, typed);
    if (state === undefined)
      return { code: ERROR_CODE.unknownApprovalRequest, text: `no request begins with "${typed}"` };
    if (state === 'several')
      return {
        code: ERROR_CODE.unknownApprovalRequest,
        text: `several requests begin with "${typed}"; give more of the id`,
      };
    const { electorate } = mesh;
    const phase = phaseAt(state, this.#openFor(state.request.id));
    const number = requestText(state.request.id);
    const no = (text: string): Refusal => ({ code: ERROR_CODE.nodeCannotApprove, text });
    if (phase !== 'open') return no(`request ${number} is no longer open: ${PHASE_WORDS[phase]}`);
    if (voterOf(electorate, this.#node.self.aid) === undefined)
      return no(
        `this node is not a voter; answer on ${electorate.voters.map(({ aid }) => this.#node.nameOf(aidText(aid))).join(', ')}`,
      );
    if (!hasSay(state.order, this.#node.self.aid, electorate))
      return no(`request ${number} is against this node, which cannot vote on it`);
    if (approves && decryptRequest(this.#node, state) === undefined)
      return no(`this node cannot decrypt request ${number}, so it cannot show what you would approve`);
    const own = this.#decisionsOn(state, mesh).find(({ voter }) => bytesEqual(voter, this.#node.self.aid));
    if (own === undefined || (own.approves && !approves)) return state;
    if (!own.approves) return no(`request ${number} was denied here already`);
    return no(
      bytesEqual(state.request.host, this.#node.self.aid)
        ? `request ${number} was made on this node, which counts as its approval; other voters must give the rest`
        : `request ${number} was approved here already`,
    );
  }
}

const PHASE_WORDS: Readonly<Record<Phase, string>> = {
  open: 'it is pending',
  certified: 'it was approved and is being carried out',
  vetoed: 'it was denied',
  expired: 'it was not approved in time',
  done: 'it was approved and is done',
  stopped: 'it was approved, but did not complete on every node',
};
