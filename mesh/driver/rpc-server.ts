/** Dispatches incoming calls to handlers. Each call gets one response or error. */
import { isFault } from '#core/errors/fault.ts';
import { RmpReader } from '#core/msgpack/reader.ts';
import type { Shape } from '#core/msgpack/shape.ts';
import type { IncomingCall } from '#mesh/node/state/step.ts';
import type { RpcMethod } from '#mesh/wire/rpc-method.ts';
import type { Access } from '#mesh/trust/rights.ts';

/** Sends responses to callers. */
export interface ResponsePort {
  answer(call: number, shape: Shape<unknown>, answer: unknown): void;
  refuse(call: number, code: string, text: string): void;
  /** Called when a peer calls an unknown method or, with `method` null, sends a malformed request. */
  onInvalid(from: string, method: string | null): void;
}

interface Served {
  readonly verb: RpcMethod<unknown, unknown>;
  readonly access: Access;
  handler(question: unknown, from: string): unknown;
}

export class RpcServer {
  readonly #port: ResponsePort;
  readonly #served = new Map<string, Served>();

  constructor(port: ResponsePort) {
    this.#port = port;
  }

  serve<Request, Response>(
    verb: RpcMethod<Request, Response>,
    handler: (question: Request, from: string) => Promise<Response> | Response,
    access: Access,
  ): void {
    this.#served.set(verb.name, { verb, handler, access });
  }

  /**
   * Returns the access that a caller needs for a method. An unknown method needs only membership, so any member may
   * learn that it is unknown.
   */
  readonly accessOf = (name: string): Access => this.#served.get(name)?.access ?? 'member';

  /** Serves a call. Returns whether it was answered synchronously. */
  onCall({ call, verb: name, from, record, start, end }: IncomingCall): boolean {
    const served = this.#served.get(name);
    if (served === undefined) {
      this.#port.onInvalid(from, name);
      return this.#refuse(call, 'UNKNOWN_VERB', `this node has no verb "${name}"`);
    }
    const { verb } = served;
    const reader = new RmpReader(record, start, end);
    const question = verb.request.read(reader);
    if (question === undefined || !reader.atEnd) {
      this.#port.onInvalid(from, null);
      return this.#refuse(call, 'MALFORMED', 'the request is malformed; check that both agents are the same version');
    }
    let answer: unknown;
    try {
      answer = served.handler(question, from);
    } catch (error) {
      return this.#fail(call, error);
    }
    if (!(answer instanceof Promise)) return this.#answer(call, verb, answer);
    answer.then(
      (result: unknown) => this.#answer(call, verb, result),
      (error: unknown) => this.#fail(call, error),
    );
    return false;
  }

  #answer(call: number, { response: shape }: RpcMethod<unknown, unknown>, answer: unknown): true {
    this.#port.answer(call, shape, answer);
    return true;
  }

  #fail(call: number, error: unknown): true {
    return this.#refuse(
      call,
      isFault(error) ? error.code : 'FAILED',
      error instanceof Error ? error.message : 'the handler failed',
    );
  }

  #refuse(call: number, code: string, text: string): true {
    this.#port.refuse(call, code, text);
    return true;
  }
}
