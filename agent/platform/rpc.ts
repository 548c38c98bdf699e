/**
 * Typed calls between members. All methods that need the same right share one mesh call, so the node checks the right before any
 * feature is loaded, and an error arrives with its code and next step.
 */
import { randomUUID } from 'node:crypto';
import { Fault, faultFromReport } from '#core/errors/fault.ts';
import { errorReport } from '#core/node/command-line/report.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { Authority } from './authority.ts';
import type { Access, InputOf, OutputOf, Route, Rpc, RpcContext, RpcMethodSpec } from './contract.ts';
import type { Members } from './members.ts';
import { pack, unpack } from './payload.ts';
import type { Principal } from './principal.ts';
import { validate } from './validate.ts';

const TIMEOUT_MS_DEFAULT = 10_000;
const ACCESS_LEVELS: readonly Access[] = ['member', 'read', 'work', 'site'];
const CANCEL = 'rpc.cancel';

export interface RpcOptions {
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  /** Pass on the id of the request being served, to follow it across nodes. */
  readonly traceId?: string;
}

export interface RpcClient {
  /** Calls a member, or this node, by name or identity. Input and output must each fit one frame; use a stream for bulk data. */
  call<Method extends keyof Rpc>(node: string, method: Method, input: InputOf<Rpc[Method]>, options?: RpcOptions): Promise<OutputOf<Rpc[Method]>>;
}

type RpcRouter = (method: string) => Promise<Route<RpcMethodSpec, RpcContext> | undefined>;
type Envelope = readonly [id: string, method: string, input: unknown, timeoutMs: number, traceId: string, proof?: unknown];

export class PeerRpc {
  readonly #node: MeshNode;
  readonly #members: Members;
  readonly #authority: Authority;
  readonly #route: RpcRouter;
  /** Calls being served, by caller and id. */
  readonly #serving = new Map<string, AbortController>();

  constructor(node: MeshNode, members: Members, authority: Authority, route: RpcRouter) {
    this.#node = node;
    this.#members = members;
    this.#authority = authority;
    this.#route = route;
    for (const access of ACCESS_LEVELS) node.handle(`rpc.${access}`, (body, from) => this.#serve(access, body, from), access);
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
    const id = randomUUID().slice(-12);
    const { timeoutMs = TIMEOUT_MS_DEFAULT, signal, traceId = id } = options;
    const { spec } = await this.#find(method);
    const { aid, name, self } = this.#members.find(node);
    if (signal?.aborted === true) throw interrupted();
    const body = pack([id, method, input, timeoutMs, traceId, principal.proof ?? null] satisfies Envelope);
    const reply = await new Promise<Uint8Array>((resolve, reject) => {
      const cancel = (): void => {
        reject(interrupted());
        if (self) this.#cancel(pack(id), aid);
        // If the cancellation is lost, the deadline stops the handler.
        else this.#node.request(aid, CANCEL, pack(id), TIMEOUT_MS_DEFAULT).catch(() => undefined);
      };
      signal?.addEventListener('abort', cancel, { once: true });
      const sent = self ? this.#serve(spec.access, body, aid, principal) : this.#node.request(aid, `rpc.${spec.access}`, body, timeoutMs);
      void sent.then(resolve, reject).finally(() => signal?.removeEventListener('abort', cancel));
    });
    const outcome = unpack(reply);
    if (!Array.isArray(outcome)) throw new Fault('RN-AGENT-009', `${name} sent a malformed response`);
    if (outcome[0] !== null) throw faultFromReport(outcome[0]);
    return validate(spec.output, outcome[1]) as OutputOf<Rpc[Method]>;
  }

  /** `own` is the principal of a call that this node makes to itself. */
  async #serve(access: Access, body: Uint8Array, from: string, own?: Principal): Promise<Uint8Array> {
    const [id, method, input, timeoutMs, traceId, proof] = this.#open(body, from);
    const principal = own ?? this.#authority.ofPeer(from, proof);
    const controller = new AbortController();
    const run = async (): Promise<unknown> => {
      const route = await this.#find(method, from);
      if (route.spec.access !== access) throw new Fault('RN-AGENT-008', `this request needs ${route.spec.access} access`);
      return route.invoke(validate(route.spec.input, input), { from, principal, traceId, signal: controller.signal });
    };
    let timer: NodeJS.Timeout | undefined;
    const deadline = new Promise<never>((_, reject) => {
      timer = setTimeout(() => {
        reject(new Fault('RN-AGENT-002', `${this.#members.self().name} did not finish the request within ${String(timeoutMs)} ms`));
        controller.abort();
      }, timeoutMs).unref();
    });
    this.#serving.set(`${from} ${id}`, controller);
    try {
      return pack([null, await Promise.race([run(), deadline])]);
    } catch (error) {
      return pack([errorReport(error)]);
    } finally {
      clearTimeout(timer);
      this.#serving.delete(`${from} ${id}`);
    }
  }

  #open(body: Uint8Array, from: string): Envelope {
    try {
      const envelope = unpack(body);
      if (isEnvelope(envelope)) return envelope;
      throw new Fault('RN-AGENT-008', 'the request is malformed');
    } catch (error) {
      this.#node.monitor?.countInvalid(from, null);
      throw error;
    }
  }

  #cancel(body: Uint8Array, from: string): Uint8Array {
    this.#serving.get(`${from} ${String(unpack(body))}`)?.abort();
    return new Uint8Array(0);
  }

  async #find(method: string, from?: string): Promise<Route<RpcMethodSpec, RpcContext>> {
    const route = await this.#route(method);
    if (route !== undefined) return route;
    if (from !== undefined) this.#node.monitor?.countInvalid(from, method);
    throw new Fault('RN-AGENT-008', `the agent on ${this.#members.self().name} does not support this request`, {
      next: 'Upgrade it with `robonet update --everywhere`.',
    });
  }
}

function isEnvelope(value: unknown): value is Envelope {
  return Array.isArray(value) && typeof value[0] === 'string' && typeof value[1] === 'string' && typeof value[3] === 'number' && typeof value[4] === 'string';
}

function interrupted(): Fault {
  return new Fault('RN-CLI-003', 'interrupted');
}
