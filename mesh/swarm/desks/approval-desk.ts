/**
 * A voter's part in high-risk commands: its own check says yes or no, or asks a person; decisions are collected from all
 * voters, and whoever leads puts them into the log when there are enough (protocol.md §3.6).
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { APPROVAL_ENTRIES, type ApprovalEffect } from '#mesh/approvals/apply.ts';
import { operationOf } from '#mesh/approvals/catalogue.ts';
import { hasSay } from '#mesh/approvals/certificate.ts';
import { DecisionCollector } from '#mesh/approvals/collector.ts';
import { type Decision, encodeDecisions, makeDecision, packDecision, unpackDecision } from '#mesh/approvals/decision.ts';
import { voterOf } from '#mesh/approvals/electorate.ts';
import { confirmedBy } from '#mesh/approvals/endorsement.ts';
import { judgeRequest, type VoterJudgement } from '#mesh/approvals/judge.ts';
import { hasAdmin } from '#mesh/approvals/operators.ts';
import { requestText } from '#mesh/approvals/request.ts';
import { openRequests, type RequestState } from '#mesh/approvals/state.ts';
import { type Aid, aidText } from '#mesh/hcth/identity-text.ts';
import { orderWords } from '#mesh/ledger/command-view.ts';
import type { Session } from '#mesh/session/session.ts';
import { permits } from '#mesh/trust/permissions.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import { answerable } from '../request-answer.ts';
import type { SwarmCore } from '../core.ts';
import { SWARM_LIMITS as LIMITS } from '../limits.ts';
import type { MeshState } from '../mesh-state.ts';
import type { ApprovalDoor } from '../doors/approvals.ts';

/** How long a voter waits for an operator's signature, which follows its request, before it refuses or asks a person. */
const SIGNATURE_WAIT_MS = 3_000;

export class ApprovalDesk implements ApprovalDoor {
  readonly #core: SwarmCore;
  readonly #collector: DecisionCollector;
  /** What this voter's own check could not decide, by number of the request, and why. */
  readonly #waiting = new Map<string, readonly string[]>();
  /** Requests whose certificate or veto is on its way into the log, by number. */
  readonly #proposed = new Set<string>();
  /** When this node learnt of each request that waits (monotonic). */
  readonly #heardAt = new Map<string, Millis>();
  #wakeAt: Millis = NEVER;

  constructor(core: SwarmCore) {
    this.#core = core;
    this.#collector = new DecisionCollector(core.crypto);
  }

  onApproved(effects: readonly ApprovalEffect[]): void {
    const { mesh } = this.#core;
    if (mesh === null || effects.length === 0) return;
    for (const effect of effects) {
      if (effect.kind === 'requested') this.#heardAt.set(hex(effect.state.request.id), this.#core.now.mono);
      else if (effect.kind !== 'void' && effect.kind !== 'confirmed') this.#heardAt.delete(hex(effect.state.request.id));
      this.#tell(effect, mesh);
    }
    this.#consider(mesh);
  }

  openFor(request: Uint8Array): Millis {
    return this.#core.now.mono - (this.#heardAt.get(hex(request)) ?? this.#core.now.mono);
  }

  get wakeAt(): Millis {
    return this.#wakeAt;
  }

  /** What a voter's check says may change, links may have been down, and a proposal may have been lost with its leader. */
  tick(): void {
    const { mesh, now } = this.#core;
    if (now.mono < this.#wakeAt) return;
    this.#wakeAt = NEVER;
    this.#proposed.clear();
    if (mesh === null) return;
    for (const decision of this.#collector.all()) if (bytesEqual(decision.voter, this.#core.self.aid)) this.#spread(decision, mesh, null);
    this.#consider(mesh);
  }

  #consider(mesh: MeshState): void {
    const open = openRequests(mesh.approvals);
    for (const number of this.#waiting.keys()) if (mesh.approvals.requests.get(number)?.phase !== 'open') this.#waiting.delete(number);
    if (open.length === 0) return;
    this.#wakeAt = Math.min(this.#wakeAt, this.#core.now.mono + LIMITS.approvalRepeatMs);
    for (const state of open) this.#speak(state, mesh);
    this.#propose(mesh);
  }

  // ---- this voter's word -----------------------------------------------------------------------------------------------

  #speak(state: RequestState, mesh: MeshState): void {
    const { self, rooms } = this.#core;
    const { electorate } = mesh;
    const { request, order } = state;
    if (voterOf(electorate, self.aid) === undefined || !hasSay(order, self.aid, electorate) || this.#ownWord(state, mesh) !== undefined) return;
    const isOwn = bytesEqual(request.host, self.aid);
    if (isOwn && rooms.orders.isPersonal(request.id)) return this.#say(state, true, true, 'asked here', mesh);
    const { says, why }: VoterJudgement = judgeRequest(mesh.approvals, electorate, state, {
      self: self.aid,
      // Whoever asks writes down the host, too: only this node itself needs no trust.
      initiatorLevel: bytesEqual(request.initiator, self.aid) ? null : this.#initiatorLevel(request.initiator),
      initiatorHeld: this.#isDoubted(request.initiator),
      verdictOpen: mesh.log.leader !== null && this.#isDoubtedText(mesh.log.leader),
      personElsewhere: this.#collector.of(state, electorate).some(({ approves, person, voter }) => approves && person && !this.#isAsking(state, voter)),
      isUp: (target) => !bytesEqual(target, self.aid) && this.#core.rooms.presence.livenessOf(aidText(target)) === 'up',
      mayVote: (target) => bytesEqual(target, self.aid) || permits(this.#levelOf(target), 'voter') || rooms.growth.mayVote(aidText(target)),
      isProven: (target) => rooms.evidence.proofOf(aidText(target)) !== undefined,
      wall: this.#core.now.wall,
    });
    const number = hex(request.id);
    const operator = confirmedBy(mesh.approvals, state);
    if (says === 'approve' && operator !== undefined) return this.#say(state, true, true, `signed by ${operator}`, mesh);
    const signatureDueAt =
      operator === undefined && hasAdmin(mesh.approvals.operators) ? (this.#heardAt.get(number) ?? -Infinity) + SIGNATURE_WAIT_MS : -Infinity;
    if (says !== 'approve' && this.#core.now.mono < signatureDueAt) {
      this.#wakeAt = Math.min(this.#wakeAt, signatureDueAt);
      return;
    }
    if (says !== 'ask') return this.#say(state, says === 'approve', false, why.join('; '), mesh);
    if (!this.#waiting.has(number))
      this.#core.event(
        'APPROVAL_WANTED',
        'warning',
        `${this.#core.nameOf(aidText(request.initiator))} wants to ${orderWords(mesh.ledger, order)}; a person decides (${why.join('; ')}): \`robonet approve ${requestText(request.id)}\` or \`robonet deny ${requestText(request.id)}\``,
        aidText(request.initiator),
        null,
        { request: number, operation: order.operation },
      );
    this.#waiting.set(number, why);
  }

  #isAsking({ request }: RequestState, voter: Aid): boolean {
    return bytesEqual(voter, request.initiator) || bytesEqual(voter, request.host);
  }

  /** A member that may start work counts as T2. */
  #initiatorLevel(aid: Aid): number {
    const peer = this.#core.peers.get(aidText(aid));
    return Math.max(this.#levelOf(aid), peer !== undefined && this.#core.rightsOf(peer).work ? 2 : 0);
  }

  #levelOf(aid: Aid): 0 | 1 | 2 | 3 | 4 {
    const peer = this.#core.peers.get(aidText(aid));
    return peer === undefined ? 0 : this.#core.levelOf(peer);
  }

  #isDoubted(aid: Aid): boolean {
    return this.#isDoubtedText(aidText(aid));
  }

  #isDoubtedText(text: string): boolean {
    return this.#core.rooms.contests.view(text) !== null || this.#core.rooms.evidence.proofOf(text) !== undefined;
  }

  #ownWord(state: RequestState, mesh: MeshState): Decision | undefined {
    return this.decisionsOn(state, mesh).find(({ voter }) => bytesEqual(voter, this.#core.self.aid));
  }

  #say({ request }: RequestState, approves: boolean, person: boolean, why: string, mesh: MeshState): void {
    const { crypto, self } = this.#core;
    const decision = makeDecision(crypto, self.signKey, { id: request.id, digest: request.digest, voter: self.aid, approves, person, why });
    if (!this.#collector.add(decision, mesh.electorate)) return;
    this.#waiting.delete(hex(request.id));
    this.#spread(decision, mesh, null);
  }

  answer(id: number, typed: string, approves: boolean, reason: string, mesh: MeshState): void {
    const found = answerable(this.#core, typed, approves, mesh);
    if ('code' in found) return this.#core.refuse(id, found.code, found.text);
    this.#say(found, approves, true, reason, mesh);
    this.#consider(mesh);
    this.#core.fx.reply({ id, kind: 'done', value: hex(found.request.id) });
  }

  // ---- all voters' words -----------------------------------------------------------------------------------------------

  decisionsOn(state: RequestState, mesh: MeshState): readonly Decision[] {
    return this.#collector.of(state, mesh.electorate);
  }

  ripe(mesh: MeshState): readonly string[] {
    return this.#collector.ripe(mesh.approvals, mesh.electorate).map(({ state }) => hex(state.request.id));
  }

  waitsHere(request: Uint8Array): readonly string[] | null {
    return this.#waiting.get(hex(request)) ?? null;
  }

  onDecision(from: string, body: Uint8Array): void {
    const { mesh } = this.#core;
    const decision = mesh === null ? undefined : unpackDecision(body.slice());
    if (mesh === null || decision === undefined || !this.#collector.add(decision, mesh.electorate)) return;
    this.#spread(decision, mesh, from);
    this.#consider(mesh);
  }

  tell(session: Session): void {
    for (const decision of this.#collector.all()) this.#send(session, decision);
  }

  /** To everybody who collects; each passes news on once, because two voters may not reach each other. */
  #spread(decision: Decision, mesh: MeshState, except: string | null): void {
    for (const { aid } of mesh.electorate.voters) {
      const text = aidText(aid);
      const session = text === except ? null : this.#core.peers.get(text)?.session;
      if (session != null) this.#send(session, decision);
    }
  }

  #send(session: Session, decision: Decision): void {
    session.send({ kind: 'gossip', topic: GOSSIP_TOPIC.DECISION, origin: decision.voter, serial: 0, body: packDecision(decision) });
    this.#core.touched.add(session);
  }

  #propose(mesh: MeshState): void {
    if (!mesh.log.decides) return;
    for (const { kind, state, set } of this.#collector.ripe(mesh.approvals, mesh.electorate)) {
      const number = hex(state.request.id);
      // One that is refused is not repeated before the next tick, nor is one more approval worth another entry.
      if (this.#proposed.has(number) || this.#core.rooms.endorsements.isCancelled(state)) continue;
      this.#proposed.add(number);
      const body = encodeDecisions(set);
      this.#core.rooms.decisions.enter({ kind: APPROVAL_ENTRIES[kind], body }, () => undefined);
    }
  }

  #reasons({ decided }: RequestState): string {
    return (decided?.set.decisions ?? []).map(({ voter, why }) => `${this.#core.nameOf(aidText(voter))}${why === '' ? '' : ` (${why})`}`).join(', ');
  }

  // ---- telling people --------------------------------------------------------------------------------------------------

  #tell(effect: ApprovalEffect, mesh: MeshState): void {
    if (effect.kind === 'void')
      return this.#core.event('LEDGER_IGNORED', 'warning', `an entry of the ledger (${effect.entry}) changes nothing: ${effect.why}`, null, null);
    const { request, order, decided } = effect.state;
    const by = aidText(request.initiator);
    // What one voter decides by its own word, or a member of itself, its effect tells.
    if (mesh.electorate.voters.length === 1 || operationOf(order.operation)?.own === true) return;
    const data = { request: hex(request.id), operation: order.operation };
    const what = `${orderWords(mesh.ledger, order)} (${requestText(request.id)}, asked by ${this.#core.nameOf(by)})`;
    const names = (decided?.set.decisions ?? []).map(({ voter }) => this.#core.nameOf(aidText(voter))).join(', ');
    const { cancellation } = effect.state;
    if (cancellation !== null && effect.kind !== 'confirmed') {
      const text = `cancelled by ${cancellation.operator ?? this.#core.nameOf(by)}: ${what}`;
      return this.#core.event(effect.kind === 'vetoed' ? 'COMMAND_VETOED' : 'COMMAND_STOPPED', 'notice', text, by, null, data);
    }
    switch (effect.kind) {
      case 'confirmed':
        return;
      case 'requested':
        return this.#core.event('COMMAND_REQUESTED', 'notice', `approval is asked for: ${what}`, by, null, data);
      case 'certified':
        return this.#core.event('COMMAND_APPROVED', 'notice', `approved by ${names}: ${what}`, by, null, data);
      case 'vetoed':
        return this.#core.event('COMMAND_VETOED', 'notice', `denied by ${this.#reasons(effect.state)}, nothing runs: ${what}`, by, null, data);
      case 'expired':
        return this.#core.event('COMMAND_EXPIRED', 'notice', `not approved in time, nothing runs: ${what}`, by, null, data);
      case 'done':
        return this.#core.event('COMMAND_DONE', 'notice', `done: ${what}`, by, null, data);
      case 'stopped':
        return this.#core.event('COMMAND_STOPPED', 'warning', `stopped: ${what}`, by, null, data);
      case 'outcome': {
        const { executor, result, why } = effect.outcome;
        const text = `${this.#core.nameOf(aidText(executor))}: ${result}${why === '' ? '' : ` (${why})`}: ${what}`;
        return this.#core.event('COMMAND_OUTCOME', result === 'done' ? 'info' : 'warning', text, aidText(executor), null, data);
      }
    }
  }
}
