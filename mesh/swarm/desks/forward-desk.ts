/**
 * Commands that end in a decision, on their way to the voter that carries them out, and there. The command goes under a key
 * of whoever asks, in the term in which it is asked: where the answer is lost, the log says whether it was done, and when it
 * was not, the next leader is asked (C-37).
 */
import { isFaultCode } from '#core/errors/fault.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import type { ProposalKey } from '#mesh/consensus/log.ts';
import type { Session } from '#mesh/session/session.ts';
import { TokenBucket } from '#mesh/session/token-bucket.ts';
import type { SwarmCore } from '../core.ts';
import { encodeAnswer, encodeForwarded, type GovernedCommand, readAnswer, readForwarded } from '../forwarded-command.ts';
import { SWARM_LIMITS as LIMITS } from '../limits.ts';
import type { MeshState } from '../mesh-state.ts';
import type { Peer } from '../peer.ts';
import type { ForwardDoor } from '../doors/log.ts';
import type { Refusal, Reply } from '../step.ts';

/** The verb under which a member asks a voter to carry out a command of its operator. */
export const COMMAND_VERB = 'mesh.command';

/** A command of this node's operator. */
interface Asked {
  readonly command: GovernedCommand;
  readonly until: Millis;
  readonly key: ProposalKey;
  readonly term: number;
  /** Whom, our number of the call, and whether one before it under this key is unanswered; null while nobody is asked. */
  readonly call: { readonly to: string; readonly wireId: number; readonly isRepeat: boolean } | null;
  /** Somebody was asked, and no answer will come: what the log says counts. */
  readonly lost: boolean;
}

export class ForwardDesk implements ForwardDoor {
  readonly #core: SwarmCore;
  readonly #asked = new Map<number, Asked>();
  /** Who hears what became of a command that no runner has given: by its number, which is negative. */
  readonly #inner = new Map<number, (reply: Reply) => void>();
  #innerCount = 0;
  #retryAt: Millis = NEVER;
  #lookedAt: Millis = Number.NEGATIVE_INFINITY;

  constructor(core: SwarmCore) {
    this.#core = core;
  }

  // ---- at the node that is asked by its operator -----------------------------------------------------------------------

  forward(id: number, command: GovernedCommand, mesh: MeshState): void {
    const { decisions } = this.#core.rooms;
    if (!decisions.hasQuorum(mesh)) {
      this.#core.rooms.splits.onRefused(command.kind);
      return this.#core.refuse(id, 'RN-MESH-019', decisions.noLeaderWords(mesh));
    }
    if (this.#asked.size >= LIMITS.decisionsMax) return this.#core.refuse(id, 'RN-MESH-019', `${this.#asked.size} commands wait for an answer already`);
    const until = this.#core.now.mono + LIMITS.decisionMsMax;
    this.#asked.set(id, { command, until, key: decisions.nextKey(), term: mesh.log.term, call: null, lost: false });
    this.#ask(id, mesh);
  }

  ask(command: GovernedCommand, mesh: MeshState, done: (reply: Reply) => void): void {
    this.forward(this.#hear(done), command, mesh);
  }

  #hear(done: (reply: Reply) => void): number {
    this.#innerCount += 1;
    this.#inner.set(-this.#innerCount, done);
    return -this.#innerCount;
  }

  /** Ask whoever leads; later, where nobody can be asked now. */
  #ask(id: number, mesh: MeshState): void {
    const asked = this.#asked.get(id);
    if (asked === undefined || asked.call !== null) return;
    const to = this.#core.rooms.admission.hostOf(asked.command) ?? mesh.log.leader;
    const session = to === null ? undefined : this.#core.peers.get(to)?.session;
    const { term } = mesh.log;
    // What was asked in an earlier term is known to be not applied when the log has come to the present one.
    const isOpen = asked.lost && asked.term !== term;
    if (to === this.#core.self.text && mesh.log.proposes && !isOpen) {
      // It is this node's turn by now.
      this.#asked.delete(id);
      return this.#core.rooms.decisions.under(asked.key, () => this.#core.rooms.commands.onCommand(id, asked.command));
    }
    if (to === null || session == null || session.state !== 'open' || isOpen) return this.#retrySoon();
    const left = asked.until - this.#core.now.mono;
    const wireId = this.#core.calls.open(id, to, this.#core.now.mono, left);
    this.#asked.set(id, { ...asked, term, call: { to, wireId, isRepeat: asked.lost }, lost: false });
    const body = encodeForwarded({ command: asked.command, key: asked.key, term });
    session.send({ kind: 'req', id: wireId, key: this.#core.entropy(16), method: COMMAND_VERB, timeoutMs: Math.ceil(left), body });
    this.#core.touched.add(session);
  }

  #retrySoon(): void {
    this.#retryAt = Math.min(this.#retryAt, this.#core.now.mono + LIMITS.forwardRetryMs);
  }

  /** Who asked a leader that leads no longer need not wait for it: it may be without power. */
  onLeaderHeard(mesh: MeshState): void {
    if (this.#asked.size === 0) return;
    const { term } = mesh.log;
    for (const [id, asked] of [...this.#asked]) {
      if (asked.call !== null && asked.term < term && this.#core.calls.settle(asked.call.wireId, asked.call.to) !== undefined) this.#lose(id, asked);
      this.#ask(id, mesh);
    }
  }

  #lose(id: number, asked: Asked): void {
    this.#asked.set(id, { ...asked, call: null, lost: true });
    this.#consult(id);
    this.#retrySoon();
  }

  onCommitted(): void {
    for (const id of [...this.#asked.keys()]) this.#consult(id);
  }

  /** The log tells what became of one whose answer is lost; it may have known before the loss (C-63). */
  #consult(id: number): void {
    const [asked, log] = [this.#asked.get(id), this.#core.mesh?.log];
    if (asked?.lost !== true || log === undefined) return;
    const [index, term] = [log.indexOf(asked.key), log.committedTerm];
    if (index !== undefined) this.#answer(id, decidedAs(asked.command, index));
    else if (term > asked.term) this.#asked.set(id, { ...asked, key: this.#core.rooms.decisions.nextKey(), term, lost: false });
  }

  #answer(id: number, refusal: Refusal): void {
    this.#asked.delete(id);
    this.#core.refuse(id, refusal.code, refusal.text);
  }

  get wakeAt(): Millis {
    if (this.#asked.size === 0) return NEVER;
    const isLeaderless = this.#core.mesh?.log.leader === null;
    let earliest = isLeaderless ? Math.min(this.#retryAt, this.#lookedAt + LIMITS.forwardRetryMs) : this.#retryAt;
    // A call has a deadline of its own.
    for (const { until, call } of this.#asked.values()) if (call === null) earliest = Math.min(earliest, until);
    return earliest;
  }

  tick(): void {
    const { mesh, now } = this.#core;
    if (mesh === null || now.mono < this.wakeAt) return;
    this.#retryAt = NEVER;
    this.#lookedAt = now.mono;
    const isOver = mesh.log.isStranded(now) && !this.#core.rooms.decisions.hasQuorum(mesh);
    // Whoever was asked cannot say any more what became of it, nor will the log.
    if (isOver)
      for (const [id, asked] of [...this.#asked])
        if (asked.call !== null && this.#core.calls.settle(asked.call.wireId, asked.call.to) !== undefined) this.#lose(id, asked);
    for (const [id, { command, until, lost, call }] of [...this.#asked]) {
      // Without a quorum there is nothing to wait for.
      const isHopeless = call === null && (isOver || (!lost && !this.#core.rooms.decisions.hasQuorum(mesh)));
      if (now.mono < until && !isHopeless) this.#ask(id, mesh);
      // The call has a deadline of its own, and says so with its number.
      else if (call === null) {
        if (!lost) this.#core.rooms.splits.onRefused(command.kind);
        this.#answer(id, {
          code: lost ? 'RN-MESH-037' : 'RN-MESH-019',
          text: lost ? `whether it was decided is not known (${this.#words(mesh)}); look before you try again` : this.#words(mesh),
        });
      }
    }
  }

  #words(mesh: MeshState): string {
    const words = this.#core.rooms.decisions.noLeaderWords(mesh);
    const { leader } = mesh.log;
    return leader !== null && !words.startsWith('read-only') ? `${this.#core.nameOf(leader)} leads, and is not reachable from here` : words;
  }

  /** An answer to a call of ours: whether it was to a command, and then it is passed on. */
  onAnswer(id: number, body: Uint8Array): boolean {
    if (!this.#asked.delete(id)) return false;
    const answer = readAnswer(body);
    if (answer === undefined) this.#core.refuse(id, 'RN-MESH-022', 'the voter answered something that is not understood; look before you try again');
    else this.#core.fx.reply({ id, kind: 'done', value: answer.value });
    return true;
  }

  /** The voter refused, with its own code; or the link broke, or the time is over. */
  onRefusal(id: number, code: string, text: string): boolean {
    const asked = this.#asked.get(id);
    if (asked === undefined) return false;
    // That a second call was turned away says nothing of the first one.
    const isOpen = asked.call?.isRepeat === true && (code === 'RN-MESH-036' || code === 'RN-MESH-019');
    if (code === 'RN-MESH-023' || isOpen) this.#lose(id, asked);
    else if (code === 'RN-MESH-036') {
      // Known to be not applied: the next leader is asked.
      this.#asked.set(id, { ...asked, key: this.#core.rooms.decisions.nextKey(), call: null, lost: false });
      this.#retrySoon();
    } else this.#answer(id, { code: isFaultCode(code) ? code : 'RN-MESH-030', text });
    return true;
  }

  // ---- at the voter ----------------------------------------------------------------------------------------------------

  /** A member asks for a decision here. */
  onCall(session: Session, peer: Peer, wireId: number, body: Uint8Array): void {
    const refuse = (code: string, text: string): void => {
      session.send({ kind: 'err', id: wireId, code, text: text.slice(0, 500) });
      this.#core.touched.add(session);
    };
    const { mesh } = this.#core;
    const { decisions } = this.#core.rooms;
    if (mesh === null) return refuse('RN-MESH-005', 'this node belongs to no mesh');
    const refusal = this.#core.accessRefusal(peer, 'work');
    if (refusal !== null) return refuse('RN-MESH-030', refusal);
    peer.commands ??= new TokenBucket(LIMITS.commandsPerMinute / 60, LIMITS.commandsBurst, this.#core.now.mono);
    if (!peer.commands.take(1, this.#core.now.mono))
      return refuse('RN-MESH-019', `${this.#core.nameOf(peer.text)} asks for too much at a time; try again in a minute`);
    const forwarded = readForwarded(body, peer.aid);
    if (forwarded === undefined) return refuse('RN-MESH-030', 'the command is not understood here; are both of one version?');
    const { command, key, term } = forwarded;
    // Carried out again it would be answered with what the log does not have: another invitation, for one (C-63).
    const index = mesh.log.indexOf(key);
    if (index !== undefined) return refuse('RN-MESH-038', decidedAs(command, index).text);
    if (decisions.isWaiting(key)) return refuse('RN-MESH-019', 'it was asked for before, and waits for a quorum');
    if (term !== mesh.log.term) return refuse('RN-MESH-036', 'another leader was elected meanwhile');
    // During an election the caller tries again.
    if (!mesh.log.proposes) return refuse(decisions.hasQuorum(mesh) ? 'RN-MESH-036' : 'RN-MESH-019', decisions.noLeaderWords(mesh));
    const id = this.#hear((reply) => {
      if (session.state !== 'open') return;
      if (reply.kind === 'done') session.send({ kind: 'res', id: wireId, body: encodeAnswer(reply.value) });
      else session.send({ kind: 'err', id: wireId, code: reply.refusal.code, text: reply.refusal.text.slice(0, 500) });
      this.#core.touched.add(session);
    });
    if (command.kind !== 'submit')
      this.#core.event('COMMAND_FORWARDED', 'notice', `${this.#core.nameOf(peer.text)} asks for: ${command.kind}`, peer.text, session.source, {
        command: command.kind,
      });
    decisions.under(key, () => this.#core.rooms.commands.onCommand(id, command, peer.aid));
  }

  /** A command with a number of ours is answered. */
  onServed(reply: Reply): void {
    const done = this.#inner.get(reply.id);
    this.#inner.delete(reply.id);
    done?.(reply);
  }
}

function decidedAs({ kind }: GovernedCommand, index: number): Refusal {
  return { code: 'RN-MESH-038', text: `${kind} was decided as entry ${index}` };
}
