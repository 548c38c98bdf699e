/**
 * Calls between members (REQ, RES, ERR, CANCEL). The hot path of the node: questions and answers are written and read where
 * they lie, what a peer may do is looked up once a frame, and no call has a timer.
 */
import { textOf } from '#core/bytes/bytes.ts';
import { BYTES, type Shape } from '#core/msgpack/shape.ts';
import type { Millis } from '#core/time/time.ts';
import type { Session } from '#mesh/session/session.ts';
import type { TrustLevel } from '#mesh/trust/levels.ts';
import { permits } from '#mesh/trust/permissions.ts';
import type { ReqInPlace, ResInPlace } from '#mesh/wire/codec/call.ts';
import type { Verb } from '#mesh/wire/verb.ts';
import type { SwarmCore } from '../core.ts';
import type { Peer } from '../peer.ts';
import type { CallDoor } from '../doors/talk.ts';
import { encodeSplitAccount, SPLIT_VERB } from '../split-account.ts';
import { COMMAND_VERB } from './forward-desk.ts';
import { TURN_VERB } from './turn-desk.ts';

const LEAVE_VERB = 'mesh.leave';
/** What every member may ask, whatever its level. */
const SELF_REQUEST_VERBS = new Set([LEAVE_VERB, COMMAND_VERB, SPLIT_VERB]);

/** How the verbs begin by which voters see to the border of their mesh. */
const SITE_VERB = 'site.';

export class CallDesk implements CallDoor {
  readonly #core: SwarmCore;
  /** Who called last, in which of its frames, and at what level: the calls of a frame have the rights with which it came. */
  #caller: Peer | null = null;
  #callerFrame = 0;
  #callerLevel: TrustLevel = 0;
  /** What was called last. */
  #method = '';
  #isOwn = false;

  constructor(core: SwarmCore) {
    this.#core = core;
  }

  // ---- we call -------------------------------------------------------------------------------------------------------

  ask<Question>(id: number, who: string, verb: Verb<Question, unknown>, question: Question, timeoutMs: Millis): void {
    const peer = this.#core.peers.get(who) ?? this.#core.findPeer(who);
    if (peer === undefined) return this.#core.refuse(id, 'RN-MESH-020', `no member is called "${who}"`);
    const { session } = peer;
    if (session === null || session.state !== 'open') return this.#core.refuse(id, 'RN-MESH-023', `there is no link to ${this.#core.nameOf(peer.text)}`);
    const wireId = this.#core.calls.open(id, peer.text, this.#core.now.mono, timeoutMs);
    const tooLarge = session.call(wireId, verb, Math.ceil(timeoutMs), question);
    if (tooLarge > 0) {
      this.#core.calls.settle(wireId, peer.text);
      const words = `${tooLarge} bytes; ${this.#core.nameOf(peer.text)} accepts ${this.#core.messageBytesMax(session)} in one message`;
      return this.#core.refuse(id, 'RN-MESH-025', words);
    }
    this.#leave(session);
  }

  onAnswer(peer: Peer, answer: ResInPlace, record: Uint8Array): void {
    const request = this.#core.calls.settle(answer.id, peer.text);
    if (request === undefined) return;
    if (request === this.#core.leaving) this.#core.rooms.departures.left(request);
    else if (!this.#core.rooms.forwards.onAnswer(request, record.subarray(answer.start, answer.end)))
      this.#core.fx.answer({ id: request, record, start: answer.start, end: answer.end });
  }

  // ---- we are called -------------------------------------------------------------------------------------------------

  onCall(session: Session, peer: Peer, { id, method, start, end }: ReqInPlace, record: Uint8Array): void {
    const level = this.#levelOf(session, peer);
    const isOwn = this.#isOwnVerb(method);
    // What takes approval is called by this node itself, when the mesh has approved it.
    const isTurn = isOwn && method.startsWith(TURN_VERB);
    if (isTurn || !(mayCall(level, method) || this.#isAmongVoters(peer, method))) {
      const text = isTurn
        ? `${method} takes the approval of the mesh`
        : `${method} needs trust level ${method.endsWith('?') ? 'T1' : 'T2'} here, this node is at T${level}`;
      session.send({ kind: 'err', id, code: 'NOT_PERMITTED', text });
      return;
    }
    if (isOwn) {
      const body = record.subarray(start, end);
      if (method === COMMAND_VERB) return this.#core.rooms.forwards.onCall(session, peer, id, body);
      if (method === SPLIT_VERB) return this.#tellSplit(session, id);
      return this.#core.rooms.departures.onLeaveCall(session, peer, id, body);
    }
    const call = this.#core.calls.serve({ connection: session.id, peer: peer.text, caller: peer, wireId: id, key: null });
    if (call === undefined) session.send({ kind: 'err', id, code: 'BUSY', text: `${peer.served} calls of this node are under way here, and those of others` });
    else this.#core.fx.call({ call, from: peer.text, verb: method, record, start, end });
  }

  answer<Answer>(call: number, shape: Shape<Answer>, answer: Answer): void {
    const serving = this.#core.calls.served(call);
    if (serving === undefined) return;
    if (serving.connection === null) return this.#core.rooms.turns.onActed(null, answer instanceof Uint8Array ? (textOf(answer) ?? '') : '');
    const session = this.#core.contexts.get(serving.connection)?.session;
    if (session === undefined || session.state !== 'open') return;
    const tooLarge = session.answer(serving.wireId, shape, answer);
    if (tooLarge > 0) {
      const text = `the answer has ${tooLarge} bytes; this node accepts ${this.#core.messageBytesMax(session)} in one message`;
      session.send({ kind: 'err', id: serving.wireId, code: 'TOO_LARGE', text });
    }
    this.#leave(session);
  }

  refuse(call: number, code: string, text: string): void {
    const serving = this.#core.calls.served(call);
    if (serving === undefined) return;
    if (serving.connection === null) return this.#core.rooms.turns.onActed({ code, text }, text);
    const session = this.#core.contexts.get(serving.connection)?.session;
    if (session === undefined) return;
    session.send({ kind: 'err', id: serving.wireId, code: code.slice(0, 64), text: text.slice(0, 500) });
    this.#leave(session);
  }

  #tellSplit(session: Session, id: number): void {
    const { account } = this.#core.rooms.splits;
    session.answer(id, BYTES, account === null ? new Uint8Array(0) : encodeSplitAccount(account));
    this.#leave(session);
  }

  /** Who speaks for the mesh outside is a matter of the voters, however young it is. */
  #isAmongVoters(peer: Peer, verb: string): boolean {
    return verb.startsWith(SITE_VERB) && this.#core.mesh?.isVoter(peer.text) === true;
  }

  /** Whether the node itself answers to a verb. Looked at once for all that call the same one after another. */
  #isOwnVerb(method: string): boolean {
    if (method !== this.#method) {
      this.#method = method;
      this.#isOwn = method === LEAVE_VERB || method === COMMAND_VERB || method === SPLIT_VERB || method.startsWith(TURN_VERB);
    }
    return this.#isOwn;
  }

  #levelOf(session: Session, peer: Peer): TrustLevel {
    if (peer !== this.#caller || session.peerFrames !== this.#callerFrame) {
      this.#caller = peer;
      this.#callerFrame = session.peerFrames;
      this.#callerLevel = this.#core.levelOf(peer);
    }
    return this.#callerLevel;
  }

  /** Nothing to collect from the session now, unless enough waits already: the flush at the end of the turn takes what it has made. */
  #leave(session: Session): void {
    if (session.flushEarly(this.#core.now.mono)) this.#core.touched.add(session);
    else this.#core.fx.flushWanted = true;
  }
}

function mayCall(level: TrustLevel, verb: string): boolean {
  return permits(level, 'call-standard') || SELF_REQUEST_VERBS.has(verb) || (verb.endsWith('?') && permits(level, 'call-read-only'));
}
