/** RPC between members. This is the hot path: payloads are read in place, rights are checked once per frame, and no call has its own timer. */
import { textOf } from '#core/bytes/bytes.ts';
import { assert } from '#core/errors/assert.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { FaultCode } from '#core/errors/fault.ts';
import type { Shape } from '#core/msgpack/shape.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import type { Millis } from '#core/time/time.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import { countRefusal } from '#mesh/node/state/traffic.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import type { CallRefusal } from '#mesh/node/state/step.ts';
import type { Session } from '#mesh/session/session.ts';
import type { Access } from '#mesh/trust/rights.ts';
import type { ReqInPlace, ResInPlace } from '#mesh/wire/codec/call.ts';
import { bytesMethod, type RpcMethod } from '#mesh/wire/rpc-method.ts';
import { CallTable } from './call-table.ts';
import type { Links } from './links.ts';
import type { PeerAccess } from './peer-access.ts';
import type { Topology } from './topology.ts';

/** Prefix of the methods that run an approved operation. Only this node itself may call them. */
export const ROLLOUT_METHOD_PREFIX = 'turn.';

/**
 * A handler of an RPC method that the node serves without the agent. The handler must check the caller's rights itself.
 */
type MethodHandler = (session: Session, peer: Peer, wireId: number, body: Uint8Array) => void;

/**
 * A component that makes its own RPC calls. Each callback returns true if the call belonged to the component and has
 * been handled.
 */
interface InternalCaller {
  readonly onResponse: (request: number, body: Uint8Array) => boolean;
  readonly onFailure: (request: number, code: string, text: string) => boolean;
}

interface Dependencies {
  readonly access: PeerAccess;
  readonly links: Links;
  readonly topology: Topology;
}

export class Rpc {
  /** Emitted when the agent completes a rollout call that this node made to it. `refusal` is null on success. */
  readonly localCallEnded = new Signal<[refusal: CallRefusal | null, text: string]>();
  readonly table = new CallTable();
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #handlers = new Map<string, MethodHandler>();
  readonly #callers: InternalCaller[] = [];
  /** The session of the last access check. The result is reused for the other calls in the same frame. */
  #caller: Session | null = null;
  #callerFrame = 0;
  #callerAccess: Access = 'work';
  #callerRefusal: string | null = null;
  /** The method of the previous call. */
  #method = '';
  #isOwn = false;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.links.messages.handle('cancel', (message, peer) => this.table.cancel(peer.text, message.id));
    deps.links.messages.handle('err', ({ id, code, text }, peer) => this.#onError(peer, id, code, text));
    deps.links.closing.on(({ text }) => {
      for (const request of this.table.drop(text))
        this.#fail(
          request,
          ERROR_CODE.noLinkToPeer,
          `the connection to ${this.#node.nameOf(text)} was lost before the response arrived`,
        );
    });
  }

  /** Sends an RPC request to a peer. The response is delivered as an effect with this `id`. */
  ask<Request>(id: number, who: string, verb: RpcMethod<Request, unknown>, question: Request, timeoutMs: Millis): void {
    const peer = this.#node.peers.get(who) ?? this.#node.findPeer(who);
    if (peer === undefined) return this.#node.refuse(id, ERROR_CODE.unknownMember, `no member is called "${who}"`);
    const session = this.#deps.topology.usableLink(peer);
    if (session === null) return this.#askWhenLinked(id, peer, verb, question, timeoutMs);
    const wireId = this.table.open(id, peer.text, this.#node.now.mono, timeoutMs);
    const tooLarge = session.call(wireId, verb, Math.ceil(timeoutMs), question);
    if (tooLarge > 0) {
      this.table.settle(wireId, peer.text);
      const words = `${tooLarge} bytes; ${this.#node.nameOf(peer.text)} accepts ${this.#node.messageBytesMax(session)} in one message`;
      return this.#node.refuse(id, ERROR_CODE.messageTooLarge, words);
    }
    this.#leave(session);
  }

  #askWhenLinked<Request>(
    id: number,
    peer: Peer,
    verb: RpcMethod<Request, unknown>,
    question: Request,
    timeoutMs: Millis,
  ): void {
    // Encode the request now, because the caller may reuse its buffers as soon as `ask` returns.
    const writer = new RmpWriter(256);
    verb.request.write(writer, question);
    const body = writer.copy();
    const deadline = this.#node.now.mono + timeoutMs;
    this.#deps.topology.withLink(peer, timeoutMs, (session) => {
      if (session === null)
        this.#node.refuse(id, ERROR_CODE.noLinkToPeer, `there is no link to ${this.#node.nameOf(peer.text)}`);
      else this.ask(id, peer.text, bytesMethod(verb.name), body, Math.max(1, deadline - this.#node.now.mono));
    });
  }

  onAnswer(peer: Peer, answer: ResInPlace, record: Uint8Array): void {
    const request = this.table.settle(answer.id, peer.text);
    if (request === undefined) return;
    const body = record.subarray(answer.start, answer.end);
    for (const caller of this.#callers) if (caller.onResponse(request, body)) return;

    this.#node.fx.answer({ id: request, record, start: answer.start, end: answer.end });
  }

  onCall(session: Session, peer: Peer, { id, method, start, end }: ReqInPlace, record: Uint8Array): void {
    peer.usedAt = this.#node.now.mono;
    const isOwn = this.#isOwnMethod(method);
    // Only this node itself may call a rollout method, after approval.
    const text = isOwn
      ? method.startsWith(ROLLOUT_METHOD_PREFIX)
        ? `${method} needs the approval of the mesh`
        : null
      : this.#refusal(session, peer, method);
    if (text !== null) {
      if (isOwn) peer.traffic.malformed += 1;
      else countRefusal(peer.traffic, method, peer.restriction !== null);
      session.send({ kind: 'err', id, code: 'NOT_PERMITTED', text });
      return;
    }
    if (isOwn) return this.#handlers.get(method)?.(session, peer, id, record.subarray(start, end));
    const call = this.table.serve({ connection: session.id, peer: peer.text, caller: peer, wireId: id, key: null });
    if (call === undefined)
      session.send({
        kind: 'err',
        id,
        code: 'BUSY',
        text: `too many requests are in progress (${peer.served} from this node)`,
      });
    else this.#node.fx.call({ call, from: peer.text, verb: method, record, start, end });
  }

  /** Sends a handler's response to an incoming call. */
  answer<Response>(call: number, shape: Shape<Response>, answer: Response): void {
    const serving = this.table.served(call);
    if (serving === undefined) return;
    if (serving.connection === null)
      return this.localCallEnded.emit(null, answer instanceof Uint8Array ? (textOf(answer) ?? '') : '');
    const session = this.#node.contexts.get(serving.connection)?.session;
    if (session === undefined || session.state !== 'open') return;
    const tooLarge = session.answer(serving.wireId, shape, answer);
    if (tooLarge > 0) {
      const text = `the response has ${tooLarge} bytes; this node accepts ${this.#node.messageBytesMax(session)} in one message`;
      session.send({ kind: 'err', id: serving.wireId, code: 'TOO_LARGE', text });
    }
    this.#leave(session);
  }

  refuse(call: number, code: string, text: string): void {
    const serving = this.table.served(call);
    if (serving === undefined) return;
    if (serving.connection === null) return this.localCallEnded.emit({ code, text }, text);
    const session = this.#node.contexts.get(serving.connection)?.session;
    if (session === undefined) return;
    session.send({ kind: 'err', id: serving.wireId, code: code.slice(0, 64), text: text.slice(0, 500) });
    this.#leave(session);
  }

  /** Whether the node itself serves the method. Cached for consecutive calls. */
  #isOwnMethod(method: string): boolean {
    if (method !== this.#method) {
      this.#method = method;
      this.#isOwn = this.#handlers.has(method) || method.startsWith(ROLLOUT_METHOD_PREFIX);
    }
    return this.#isOwn;
  }

  #refusal(session: Session, peer: Peer, method: string): string | null {
    const access = this.#node.options.accessOf?.(method) ?? 'work';
    if (session !== this.#caller || session.peerFrames !== this.#callerFrame || access !== this.#callerAccess) {
      this.#caller = session;
      this.#callerFrame = session.peerFrames;
      this.#callerAccess = access;
      this.#callerRefusal = this.#deps.access.accessRefusal(peer, access);
    }
    return this.#callerRefusal;
  }

  /** Flushes the session early if enough is queued, otherwise at the end of the event-loop turn. */
  #leave(session: Session): void {
    if (session.flushEarly(this.#node.now.mono)) this.#node.touched.add(session);
    else this.#node.fx.flushWanted = true;
  }

  handle(method: string, handler: MethodHandler): void {
    assert(!this.#handlers.has(method), 'an RPC method has one handler');
    this.#handlers.set(method, handler);
  }

  addCaller(caller: InternalCaller): void {
    this.#callers.push(caller);
  }

  #onError(peer: Peer, wireId: number, code: string, text: string): void {
    const request = this.table.settle(wireId, peer.text);
    if (request === undefined || this.#callers.some((caller) => caller.onFailure(request, code, text))) return;
    this.#node.refuse(
      request,
      code === 'NOT_PERMITTED' ? ERROR_CODE.nodeNotPermitted : ERROR_CODE.peerRefused,
      `${this.#node.nameOf(peer.text)}: ${text}`,
    );
  }

  #fail(request: number, code: FaultCode, text: string): void {
    if (!this.#callers.some((caller) => caller.onFailure(request, code, text))) this.#node.refuse(request, code, text);
  }

  get wakeAt(): Millis {
    return this.table.wakeAt();
  }

  tick(): void {
    for (const call of this.table.sweep(this.#node.now.mono)) {
      this.#node.peers.get(call.peer)?.session?.send({ kind: 'cancel', id: call.wireId });
      const words = `${this.#node.nameOf(call.peer)} did not answer within ${Math.round(call.waitedMs)} ms`;
      this.#fail(call.request, ERROR_CODE.peerTimeout, words);
    }
  }
}
