/** Puts the policy in front of every handler (docs/internals/authority.md#the-policy). */
import type { Permits } from '#agent/platform/permits/permits.ts';
import { accountedTo, type Activity } from '#agent/platform/contract/activity.ts';
import type { ApiMethodSpec, RpcMethodSpec, Safeguard, StreamSpec } from '#agent/platform/contract/contract.ts';
import type { PolicyContext } from '#agent/platform/contract/effects.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { AnyService } from '#agent/platform/feature.ts';
import { streamWithWriteGuard, withWriteGuard, type WriteGuard } from '#agent/platform/control/call-scope.ts';
import { inDryRun, isDryRun, streamInDryRun } from '#agent/platform/control/dry-run.ts';
import { acceptsEveryLoss, lossRefusal } from '#agent/platform/policy/losses.ts';
import type { Policy } from '#agent/platform/policy/policy.ts';
import { authorize, isDeclared } from '#agent/platform/policy/roles.ts';
import { refusalOfWrite } from '#agent/platform/policy/safeguards.ts';
import { touchOf } from '#agent/platform/policy/touches.ts';
import { assert } from '#core/errors/assert.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { DataLoss } from '#core/errors/loss.ts';
import { requestingAs } from '#mesh/driver/requester.ts';
import type { CallRecorder } from './call-recorder.ts';
import { hasRevealed } from '#agent/platform/policy/reveals.ts';

export type Method = { readonly name: string } & (
  | { readonly section: 'api'; readonly spec: ApiMethodSpec }
  | { readonly section: 'rpc' | 'streams'; readonly spec: RpcMethodSpec | StreamSpec }
);

type Input = Readonly<Record<string, unknown>>;
export type CallContext = PolicyContext & { readonly opener?: Principal | undefined };

interface Parts {
  readonly policy: Policy;
  readonly permits: Permits;
  readonly calls: CallRecorder;
  readonly activity: Activity;
  /** This node's identity. */
  readonly self: () => string;
  /** Whether `sentinel undo` reverts keys of this feature. */
  readonly hasUndo: (feature: string) => boolean;
  /** The member's name if it is a remote device other than this node. */
  readonly remoteName: (aid: string) => string | undefined;
}

export class Dispatcher {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /**
   * Throws unless the method declares its effects and, for an API method, the principal's role allows it. It needs no
   * running service. The node has already checked a peer's access.
   */
  admit(method: Method, principal: Principal): void {
    if (!isDeclared(method.spec))
      throw new Fault(
        ERROR_CODE.operatorNotPermitted,
        `${method.name} does not declare its effects, so nobody may call it`,
        {
          next: 'This is a bug in roboNet. Please report it.',
        },
      );
    if (method.section === 'api') authorize(principal, method.spec);
  }

  /**
   * Throws if the caller is a remote device; use it for calls that are not declared for remote devices. An operator's
   * proof makes no difference, since the remote device has seen it.
   */
  refuseRemote(name: string, from: string): void {
    const device = this.#parts.remoteName(from);
    if (device !== undefined)
      throw new Fault(
        ERROR_CODE.nodeNotPermitted,
        `${device} is a remote device, and may not call ${name} on other members`,
        {
          next: 'Run this on a node at the main site, or on your own computer.',
        },
      );
  }

  /**
   * Runs a call that `admit` has accepted. It is recorded first, so that the timeline and Sentinel also see a call that
   * the policy then refuses.
   */
  dispatch(method: Method, service: AnyService, input: unknown, context: CallContext): unknown {
    const { kind, role, permits } = callerOf(context);
    const mayUsePermits = method.section === 'api' ? kind === 'node' && role === 'local' : permits !== undefined;
    return mayUsePermits
      ? this.#dispatchWithPermits(method, service, input, context)
      : this.#dispatch(method, service, input, context);
  }

  #dispatchWithPermits(method: Method, service: AnyService, input: unknown, context: CallContext): unknown {
    const run = (permitted: CallContext): unknown => this.#dispatch(method, service, input, permitted);
    return method.section === 'api'
      ? this.#withPermits(method, input, context, run, method.spec.streams !== undefined)
      : this.#parts.permits.catchUp().then(() => run(context));
  }

  /** Runs an API call with the caller's permits that cover it. A refusal that an approval could lift gets a ticket. */
  async #withPermits<Result>(
    { name, spec }: Method & { readonly section: 'api' },
    input: unknown,
    context: CallContext,
    run: (context: CallContext) => Result,
    isStream = false,
  ): Promise<Awaited<Result>> {
    const { permits, calls } = this.#parts;
    const call = { method: name, input, changesNothing: spec.risk === 'read' || isDryRun(input) };
    const hasTickets = context.principal.tickets !== undefined;
    const principal = hasTickets ? permits.forCall(context.principal, call) : context.principal;
    const refuse = (error: unknown): never => {
      const { acceptLoss, acceptLosses } = (input ?? {}) as Input;
      const losesData = acceptLoss === true || (Array.isArray(acceptLosses) && acceptLosses.length > 0);
      const reason = `${losesData ? 'LOSE DATA, and ' : ''}${calls.describe(spec.timeline ?? '', input)}`;
      throw permits.withTicket(error, principal, call, reason);
    };
    try {
      const result = await run(hasTickets ? { ...context, principal } : context);
      return isStream ? (rethrowing(result as AsyncIterable<unknown>, refuse) as Awaited<Result>) : result;
    } catch (error) {
      return refuse(error);
    }
  }

  #dispatch(method: Method, service: AnyService, input: unknown, context: CallContext): unknown {
    const { timeline, isFrequent } = method.spec;
    const { principal } = context;
    if (timeline != null) this.#parts.calls.record(timeline, input, principal, isFrequent);
    const isOperatorsChange = method.section === 'api' && timeline !== undefined && principal.key !== undefined;
    const isActivity = method.section !== 'api' && method.spec.activity !== undefined;
    return isOperatorsChange || isActivity
      ? this.#runAttributed(method, service, input as Input, context)
      : this.#run(method, service, input as Input, context);
  }

  /**
   * Runs a call, and attributes it to its operator or records it as a peer's activity. It is separate from `dispatch`
   * because a function with a closure allocates on every call.
   */
  #runAttributed(method: Method, service: AnyService, input: Input, context: CallContext): unknown {
    const { principal, from } = context;
    const run = (): unknown => this.#run(method, service, input, context);
    const kind = method.section === 'api' ? undefined : method.spec.activity;
    if (kind === undefined || from === undefined) return requestingAs(principal.name, run);
    const { activity } = this.#parts;
    const details = accountedTo(principal);
    activity.record(from, kind, details);
    return activity.watch(from, details, run);
  }

  /** What an admitted call would lose. Throws if the caller may not make it. */
  lossesOf(
    method: Method & { readonly section: 'api' },
    service: AnyService,
    input: unknown,
    context: CallContext,
  ): Promise<readonly DataLoss[]> {
    return this.#withPermits(method, input, context, async (permitted) => {
      await this.#checkTouches(method, service, input as Input, permitted);
      return method.spec.loses === undefined ? [] : listLosses(method, service, input as Input, permitted);
    });
  }

  /**
   * Runs a call under the policy. A read or an RPC that needs no policy check runs synchronously, without allocations.
   */
  #run(method: Method, service: AnyService, input: Input, context: CallContext): unknown {
    const { touches, reveals, loses } = method.spec;
    const isPlain = touches === 'unprotected' && reveals === undefined && loses === undefined && !isDryRun(input);
    return isPlain
      ? this.#callGuarded(method, service, input, context)
      : this.#judgeAndRun(method, service, input, context);
  }

  async #judgeAndRun(method: Method, service: AnyService, input: Input, context: CallContext): Promise<unknown> {
    await this.#checkTouches(method, service, input, context);
    if (isDryRun(input)) {
      const result = await inDryRun(() => callHandler(method, service, input, context));
      const isStream = method.section === 'api' ? method.spec.streams !== undefined : method.section === 'streams';
      return isStream ? streamInDryRun(result as AsyncIterable<unknown>) : result;
    }
    const { loses, reveals } = method.spec;
    if (loses !== undefined && !acceptsEveryLoss(loses, input)) {
      const refusal = lossRefusal(loses, input, await listLosses(method, service, input, context));
      if (refusal !== undefined) throw refusal;
    }
    const result = await this.#callGuarded(method, service, input, context);
    if (reveals !== undefined && hasRevealed(reveals, input, result))
      this.#parts.calls.recordReveal(reveals, input, callerOf(context));
    return result;
  }

  #callGuarded(method: Method, service: AnyService, input: Input, context: CallContext): unknown {
    return method.section !== 'api' || method.spec.safeguard === undefined || context.principal.kind === 'agent'
      ? callHandler(method, service, input, context)
      : this.#enforceSafeguard({ ...method, safeguard: method.spec.safeguard }, service, input, context);
  }

  async #enforceSafeguard(
    method: Method & { readonly section: 'api'; readonly safeguard: Safeguard },
    service: AnyService,
    input: Input,
    context: CallContext,
  ): Promise<unknown> {
    const { policy, self, hasUndo } = this.#parts;
    const { name, safeguard, spec } = method;
    const principal = callerOf(context);
    const { node } = input;
    // A method of the role `local` runs only for its own node's users, and may name another node as its source.
    const mayChangeOtherNode = safeguard === 'own-node' && spec.touches === 'unprotected' && spec.role !== 'local';
    if (mayChangeOtherNode && typeof node === 'string')
      policy.check(principal, [{ kind: 'node', node, action: 'change the state' }]);
    const guard: WriteGuard = (key) => {
      const refusal = refusalOfWrite({ method: name, safeguard, self: self(), hasUndo }, key);
      if (refusal !== undefined && !policy.actsAsAdmin(principal)) throw refusal;
    };
    const result = await withWriteGuard(guard, () => callHandler(method, service, input, context));
    return spec.streams === undefined ? result : streamWithWriteGuard(guard, result as AsyncIterable<unknown>);
  }

  async #checkTouches(method: Method, service: AnyService, input: Input, context: CallContext): Promise<void> {
    const { policy } = this.#parts;
    const rule = method.spec.touches;
    if (rule === 'unprotected') return;
    const isForManagers = method.section !== 'api' && method.spec.forManagers === true;
    const principal = isForManagers ? policy.withManagerRights(callerOf(context)) : callerOf(context);
    if (rule !== 'computed') return policy.check(principal, [touchOf(rule, input, this.#parts.self())]);
    const compute = service.touches?.[method.name];
    assert(compute !== undefined, 'a service computes the touches that its contract leaves to it');
    policy.check(principal, await compute(input as never, { principal, signal: context.signal, from: context.from }));
  }
}

const callerOf = ({ opener, principal }: CallContext): Principal => opener ?? principal;

/** Passes a stream's items on, and its error to `fail`. */
function rethrowing<Item>(items: AsyncIterable<Item>, fail: (error: unknown) => never): AsyncIterableIterator<Item> {
  const iterator = items[Symbol.asyncIterator]();
  return {
    next: () => iterator.next().catch(fail),
    return: async () => (await iterator.return?.()) ?? { done: true, value: undefined },
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}

function callHandler({ section, name }: Method, service: AnyService, input: Input, context: CallContext): unknown {
  const handler = service[section]?.[name];
  assert(handler !== undefined, 'every declared method has a handler');
  return handler(input as never, context as never);
}

async function listLosses(
  { name }: Method,
  service: AnyService,
  input: Input,
  context: CallContext,
): Promise<readonly DataLoss[]> {
  const list = service.losses?.[name];
  assert(list !== undefined, 'a service lists the losses that its contract declares');
  return list(input as never, context);
}
