/**
 * Calls between members (REQ, RES, ERR, CANCEL). The hot path of the node: questions and answers are written and read where
 * they lie, what a peer may do is looked up once a frame, and no call has a timer.
 */
import { textOf } from '#core/bytes/bytes.ts';
import { BYTES, type Shape } from '#core/msgpack/shape.ts';
import type { Millis } from '#core/time/time.ts';
import type { Session } from '#mesh/session/session.ts';
import type { Access } from '#mesh/trust/rights.ts';
import type { ReqInPlace, ResInPlace } from '#mesh/wire/codec/call.ts';
import { bytesVerb, type Verb } from '#mesh/wire/verb.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import type { SwarmCore } from '../core.ts';
import type { Peer } from '../peer.ts';
import type { CallDoor } from '../doors/talk.ts';
import { encodeSplitAccount, SPLIT_VERB } from '../split-account.ts';
import { COMMAND_VERB } from './forward-desk.ts';
import { TURN_VERB } from './turn-desk.ts';

const LEAVE_VERB = 'mesh.leave';

export class CallDesk implements CallDoor {
  readonly #core: SwarmCore;
  /** The last access check, reused for the other calls of the same frame. */
  #caller: Session | null = null;
  #callerFrame = 0;
  #callerAccess: Access = 'work';
  #callerRefusal: string | null = null;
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
    const session = this.#core.rooms.topology.usableLink(peer);
    if (session === null) return this.#askWhenLinked(id, peer, verb, question, timeoutMs);
    const wireId = this.#core.calls.open(id, peer.text, this.#core.now.mono, timeoutMs);
    const tooLarge = session.call(wireId, verb, Math.ceil(timeoutMs), question);
    if (tooLarge > 0) {
      this.#core.calls.settle(wireId, peer.text);
      const words = `${tooLarge} bytes; ${this.#core.nameOf(peer.text)} accepts ${this.#core.messageBytesMax(session)} in one message`;
      return this.#core.refuse(id, 'RN-MESH-025', words);
    }
    this.#leave(session);
  }

  #askWhenLinked<Question>(id: number, peer: Peer, verb: Verb<Question, unknown>, question: Question, timeoutMs: Millis): void {
    // Encoded now: the caller may reuse the question's buffers as soon as `ask` returns.
    const writer = new RmpWriter(256);
    verb.question.write(writer, question);
    const body = writer.copy();
    const deadline = this.#core.now.mono + timeoutMs;
    this.#core.rooms.topology.withLink(peer, timeoutMs, (session) => {
      if (session === null) this.#core.refuse(id, 'RN-MESH-023', `there is no link to ${this.#core.nameOf(peer.text)}`);
      else this.ask(id, peer.text, bytesVerb(verb.name), body, Math.max(1, deadline - this.#core.now.mono));
    });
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
    peer.usedAt = this.#core.now.mono;
    const isOwn = this.#isOwnVerb(method);
    // What takes approval is called by this node itself, when the mesh has approved it.
    const text = isOwn ? (method.startsWith(TURN_VERB) ? `${method} takes the approval of the mesh` : null) : this.#refusal(session, peer, method);
    if (text !== null) {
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

  /** Whether the node itself answers to a verb. Looked at once for all that call the same one after another. */
  #isOwnVerb(method: string): boolean {
    if (method !== this.#method) {
      this.#method = method;
      this.#isOwn = method === LEAVE_VERB || method === COMMAND_VERB || method === SPLIT_VERB || method.startsWith(TURN_VERB);
    }
    return this.#isOwn;
  }

  #refusal(session: Session, peer: Peer, method: string): string | null {
    const access = this.#core.options.accessOf?.(method) ?? 'work';
    if (session !== this.#caller || session.peerFrames !== this.#callerFrame || access !== this.#callerAccess) {
      this.#caller = session;
      this.#callerFrame = session.peerFrames;
      this.#callerAccess = access;
      this.#callerRefusal = this.#core.accessRefusal(peer, access);
    }
    return this.#callerRefusal;
  }

  /** Nothing to collect from the session now, unless enough waits already: the flush at the end of the turn takes what it has made. */
  #leave(session: Session): void {
    if (session.flushEarly(this.#core.now.mono)) this.#core.touched.add(session);
    else this.#core.fx.flushWanted = true;
  }
}
