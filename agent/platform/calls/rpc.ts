/**
 * Typed calls between members. All methods that need the same right share one mesh call, so the node checks the right before any
 * feature is loaded, and an error arrives with its code and next step.
 */
import { randomBytes } from 'node:crypto';
import { systemClock } from '../time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, faultFromReport } from '#core/errors/fault.ts';
import { errorReport } from '#core/node/command-line/report.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { bytesMethod } from '#mesh/wire/rpc-method.ts';
import type { Authority } from '../authority/authority.ts';
import type { Access, InputOf, OutputOf, Route, Rpc, RpcContext, RpcMethodSpec } from '../contract/contract.ts';
import type { Members } from '../peers/members.ts';
import { pack, unpack } from '../codec/payload.ts';
import { type Principal, proofOf } from '../contract/principal.ts';
import { validate } from '../codec/validate.ts';
import { outsideCall } from '../control/call-scope.ts';
import { checkCallInDryRun, isInDryRun } from '../control/dry-run.ts';

const TIMEOUT_MS_DEFAULT = 10_000;
const ACCESS_LEVELS: readonly Access[] = ['member', 'read', 'work', 'site'];
const VERBS = {
  member: bytesMethod('rpc.member'),
  read: bytesMethod('rpc.read'),
  work: bytesMethod('rpc.work'),
  site: bytesMethod('rpc.site'),
};
const CANCEL = 'rpc.cancel';
const ID_COUNT_START = 100;
const ID_COUNT_END = 1_000;

export interface RpcOptions {
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  /** Pass on the id of the request being served, to follow it across nodes. */
  readonly traceId?: string;
}

export interface RpcClient {
  /** Calls a member, or this node, by name or identity. Input and output must each fit one frame; use a stream for bulk data. */
  call<Method extends keyof Rpc>(
    node: string,
    method: Method,
    input: InputOf<Rpc[Method]>,
    options?: RpcOptions,
  ): Promise<OutputOf<Rpc[Method]>>;
}

type RpcRoute = Route<RpcMethodSpec, RpcContext>;
type RpcRouter = (method: string) => Promise<RpcRoute | undefined>;
type Envelope = readonly [
  id: string,
  method: string,
  input: unknown,
  timeoutMs: number,
  traceId: string,
  proof?: unknown,
];

/**
 * The context of an incoming RPC. Its `AbortSignal` is created lazily, because that costs as much as the rest of a call
 * and most handlers never read it.
 */
class ServedCall implements RpcContext {
  readonly from: string;
  readonly principal: Principal;
  readonly traceId: string;
  #controller: AbortController | undefined;

  constructor(from: string, principal: Principal, traceId: string) {
    this.from = from;
    this.principal = principal;
    this.traceId = traceId;
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    return this.#controller.signal;
  }

  abort(): void {
    this.#controller ??= new AbortController();
    this.#controller.abort();
  }
}

export class PeerRpc {
  readonly #node: MeshNode;
  readonly #members: Members;
  readonly #authority: Authority;
  readonly #route: RpcRouter;
  readonly #routes = new Map<string, RpcRoute>();
  /** Calls whose handler has not finished, by caller and id. */
  readonly #serving = new Map<string, ServedCall>();
  #idPrefix = '';
  #idCount = ID_COUNT_END;

  constructor(node: MeshNode, members: Members, authority: Authority, route: RpcRouter) {
    this.#node = node;
    this.#members = members;
    this.#authority = authority;
    this.#route = route;
    for (const access of ACCESS_LEVELS)
      node.serve(VERBS[access], (body, from) => this.#serve(access, body, from), access);
    node.handle(CANCEL, (body, from) => this.#cancel(body, from), 'member');
  }

  clientFor(principalOf: () => Principal): RpcClient {
    return { call: (node, method, input, options) => this.#call(principalOf(), node, method, input, options) };
  }

  async #call<Method extends keyof Rpc>(
    principal: Principal,
    node: string,
    method: Method,
    input: InputOf<Rpc[Method]>,
    options: RpcOptions = {},
  ): Promise<OutputOf<Rpc[Method]>> {
    const id = this.#nextId();
    const { timeoutMs = TIMEOUT_MS_DEFAULT, signal, traceId = id } = options;
    const { spec } = this.#routes.get(method) ?? (await this.#find(method));
    if (isInDryRun()) {
      checkCallInDryRun(method, spec, input);
      return outsideCall(() => this.#call(principal, node, method, input, options));
    }
    const { aid, name, self } = this.#members.find(node);
    if (signal?.aborted === true) throw interrupted();
    if (principal.proof !== undefined) this.#authority.recordCall(principal, aid);
    const body = pack([id, method, input, timeoutMs, traceId, proofOf(principal) ?? null] satisfies Envelope);
    // A handler on this node must not run inside its caller's stack.
    const sent = self
      ? Promise.resolve().then(() => this.#serve(spec.access, body, aid, principal))
      : this.#node.ask(aid, VERBS[spec.access], body, timeoutMs);
    const outcome = unpack(await (signal === undefined ? sent : this.#unlessAborted(sent, signal, id, { aid, self })));
    if (!Array.isArray(outcome))
      throw new Fault(ERROR_CODE.agentResponseUnreadable, `${name} sent a malformed response`);
    if (outcome[0] !== null) throw faultFromReport(outcome[0]);
    return validate(spec.output, outcome[1]) as OutputOf<Rpc[Method]>;
  }

  /** Returns a new call id of twelve characters. It is unique across nodes, because it is also the default trace id. */
  #nextId(): string {
    if (this.#idCount === ID_COUNT_END) {
      this.#idPrefix = randomBytes(5).toString('hex').slice(1);
      this.#idCount = ID_COUNT_START;
    }
    return this.#idPrefix + String(this.#idCount++);
  }

  #unlessAborted(
    sent: Promise<Uint8Array>,
    signal: AbortSignal,
    id: string,
    { aid, self }: Pick<NodeView, 'aid' | 'self'>,
  ): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const cancel = (): void => {
        reject(interrupted());
        if (self) queueMicrotask(() => void this.#cancel(pack(id), aid));
        // If the cancellation is lost, the deadline stops the handler.
        else this.#node.request(aid, CANCEL, pack(id), TIMEOUT_MS_DEFAULT).catch(() => undefined);
      };
      signal.addEventListener('abort', cancel, { once: true });
      void sent.then(resolve, reject).finally(() => signal.removeEventListener('abort', cancel));
    });
  }

  /**
   * Serves an incoming RPC, synchronously if its handler is synchronous. `own` is the principal of a call that this
   * node makes to itself.
   */
  #serve(access: Access, body: Uint8Array, from: string, own?: Principal): Promise<Uint8Array> | Uint8Array {
    const [id, method, input, timeoutMs, traceId, proof] = this.#open(body, from);
    const call = new ServedCall(from, own ?? this.#authority.ofPeer(from, proof), traceId);
    const known = this.#routes.get(method);
    try {
      const result =
        known === undefined
          ? this.#find(method, from).then((route) => invoke(route, access, input, call))
          : invoke(known, access, input, call);
      return result instanceof Promise ? this.#await(result, call, id, timeoutMs) : pack([null, result]);
    } catch (error) {
      return pack([errorReport(error)]);
    }
  }

  #await(result: Promise<unknown>, call: ServedCall, id: string, timeoutMs: number): Promise<Uint8Array> {
    const key = `${call.from} ${id}`;
    this.#serving.set(key, call);
    return new Promise((resolve) => {
      const answer = (outcome: readonly unknown[]): void => {
        clearTimeout(timer);
        this.#serving.delete(key);
        try {
          resolve(pack(outcome));
        } catch (error) {
          resolve(pack([errorReport(error)]));
        }
      };
      const timer = systemClock
        .after(timeoutMs, () => {
          answer([
            errorReport(
              new Fault(
                ERROR_CODE.agentTimeout,
                `${this.#members.self().name} did not finish the request within ${String(timeoutMs)} ms`,
              ),
            ),
          ]);
          call.abort();
        })
        .unref();
      result.then(
        (value) => answer([null, value]),
        (error: unknown) => answer([errorReport(error)]),
      );
    });
  }

  #open(body: Uint8Array, from: string): Envelope {
    try {
      const envelope = unpack(body);
      if (isEnvelope(envelope)) return envelope;
      throw new Fault(ERROR_CODE.invalidRequest, 'the request is malformed');
    } catch (error) {
      this.#node.monitor?.countInvalid(from, null);
      throw error;
    }
  }

  #cancel(body: Uint8Array, from: string): Uint8Array {
    this.#serving.get(`${from} ${String(unpack(body))}`)?.abort();
    return new Uint8Array(0);
  }

  async #find(method: string, from?: string): Promise<RpcRoute> {
    const route = await this.#route(method);
    if (route !== undefined) {
      this.#routes.set(method, route);
      return route;
    }
    if (from !== undefined) this.#node.monitor?.countInvalid(from, method);
    throw new Fault(
      ERROR_CODE.invalidRequest,
      `the agent on ${this.#members.self().name} does not support this request`,
      {
        next: inTerminal('Upgrade it with `robonet update --everywhere`.'),
      },
    );
  }
}

function invoke(route: RpcRoute, access: Access, input: unknown, call: RpcContext): unknown {
  if (route.spec.access !== access)
    throw new Fault(ERROR_CODE.invalidRequest, `this request needs ${route.spec.access} access`);
  return route.invoke(validate(route.spec.input, input), call);
}

function isEnvelope(value: unknown): value is Envelope {
  return (
    Array.isArray(value) &&
    typeof value[0] === 'string' &&
    typeof value[1] === 'string' &&
    typeof value[3] === 'number' &&
    typeof value[4] === 'string'
  );
}

function interrupted(): Fault {
  return new Fault(ERROR_CODE.interrupted, 'interrupted');
}
