/** Starts and follows an operation, for commands and for the page. */
import { cancelOperation, operationProgress } from '#agent/platform/health/common-remedies.ts';
import type { AgentClient, ClientOptions } from '#agent/api/client.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type {
  Call,
  OperateOptions,
  OperationEvent,
  OperationKind,
  StartOptions,
} from '#agent/platform/contract/operation.ts';
import { errors } from '#agent/platform/operations/errors.ts';
import { isTransient } from '#agent/platform/operations/rules.ts';
import { signOperation } from '#agent/platform/operations/signature.ts';
import type { OperationView } from '#agent/platform/operations/view.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { advise } from '#core/errors/advice.ts';
import { afterEarlierSteps, Fault, faultFromReport } from '#core/errors/fault.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { Signer } from '#mesh/driver/operator/signer.ts';

/** How long the client keeps trying to reconnect. A step may restart the agent that the client talks to. */
const RECONNECT_MS = 3 * MINUTE;

/** A caller inside the agent has no connection that it could lose. */
type Client = ApiCaller<ClientOptions> & Partial<Pick<AgentClient, 'reconnect'>>;

export interface Follower {
  readonly signal?: AbortSignal | undefined;
  onEvent(event: OperationEvent): void;
  onState(operation: OperationView): void;
  /**
   * Called for a request that the voters have not approved by themselves. The node that runs the operation chose
   * `origin`, so check it before signing.
   */
  onRequest(request: string, origin: Call): Promise<void>;
}

/**
 * Starts an operation, signed by `signer` if there is one. Without a signer, the operation has the caller's rights and
 * stays on one node.
 */
export async function startOperation<Input>(
  client: Client,
  kind: OperationKind<Input>,
  input: Input,
  { acceptLosses = [], privateData }: StartOptions,
  signer: Signer | undefined,
): Promise<OperationView> {
  const request = { kind: kind.name, input, acceptLosses: [...acceptLosses] };
  const isSigned = signer !== undefined && kind.isLocal !== true;
  const ticket = isSigned ? await client.call('operations.prepare', {}) : undefined;
  const nodes = [...new Set([...(ticket?.nodes ?? []), kind.runsOn?.(input)])].filter((node) => node !== undefined);
  const signature = signer && ticket && (await signOperation(signer, { ...ticket, nodes }, request));
  return client.call('operations.start', { ...request, signature, privateData }, { timeoutMs: 0 });
}

/** Passes an operation's events to `follower`, and returns its state once it has ended, has stopped or is stuck. */
export async function followOperation(
  client: Client,
  { id, node }: Pick<OperationView, 'id'> & { readonly node?: string | undefined },
  follower: Follower,
): Promise<OperationView> {
  const { signal } = follower;
  let lostAt: number | undefined;
  for (;;) {
    try {
      for await (const item of client.stream('operations.follow', { id, node }, signal && { signal })) {
        lostAt = undefined;
        if (item.kind === 'sign') await follower.onRequest(item.request, item.origin);
        else if (item.kind !== 'state') follower.onEvent(item);
        else if (item.operation.state !== 'running' || item.operation.isStuck) return item.operation;
        else follower.onState(item.operation);
      }
    } catch (error) {
      lostAt ??= systemClock.mono();
      if (!isTransient(error) || systemClock.mono() - lostAt > RECONNECT_MS) throw error;
      // The node that the client used may be off for good, or have another address now.
      client.reconnect?.();
    }
    await systemClock.sleep(SECOND, { signal });
  }
}

/** Returns the result of an operation that is done. Throws if it was cancelled, has failed or is still running. */
export function resultOf(
  { id, title, state, activity, steps, result, error }: OperationView,
  onOmission?: OperateOptions['onOmission'],
): unknown {
  if (state === 'done' && activity !== '') onOmission?.(activity);
  if (state === 'done') return result;
  if (state === 'cancelled') throw new Fault(errors.operationCancelled, `${title} was cancelled`);
  if (state === 'running')
    throw new Fault(errors.operationUnfinished, `${title} has not finished: ${activity}`, {
      next: advise`Follow it with ${operationProgress(id)}, or end it with ${cancelOperation(id)}.`,
    });
  const fault = faultFromReport(error);
  throw fault.changedNothing && steps > 0 ? afterEarlierSteps(fault) : fault;
}

/** Whether it has stopped before it changed anything. */
export const isUnbegun = ({ state, steps, error }: OperationView): boolean =>
  state === 'stopped' && steps === 0 && error?.changedNothing === true;

/**
 * Cancels an operation that stopped before it changed anything. Its author has seen the error and there is nothing to
 * resume, so `status` need not report it.
 */
export async function dismissIfUnbegun(client: Client, operation: OperationView): Promise<void> {
  if (isUnbegun(operation)) await client.call('operations.cancel', { id: operation.id, node: operation.node });
}

/** The operation whose id begins with what the person has typed. */
export async function findOperation(api: ApiCaller, typed: string, signal?: AbortSignal): Promise<OperationView> {
  const beginning = typed.toLowerCase();
  const all = await api.call('operations.list', {}, signal && { signal });
  const [first, second] = all.filter(({ id }) => beginning !== '' && id.startsWith(beginning));
  if (second !== undefined) throw new Fault(errors.operationNotFound, `several ids begin with ${beginning}`);
  if (first !== undefined) return first;
  throw new Fault(errors.operationNotFound, `no operation has the id ${beginning}`);
}
