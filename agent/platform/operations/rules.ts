/** The runner's decisions that need no I/O. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import type { Call, OperationKind } from '../contract/operation.ts';

/** The time that a restarted agent needs to reach its peers, and to find out which have failed. */
export const SETTLE_MS = 30 * SECOND;

/** The error codes that mean that a node did not respond, or that there is no quorum. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set([
  ERROR_CODE.agentNotRunning,
  ERROR_CODE.agentTimeout,
  ERROR_CODE.peerTimeout,
  ERROR_CODE.noLinkToPeer,
  ERROR_CODE.nodeStopped,
  ERROR_CODE.peerClosedConnection,
  ERROR_CODE.leaderChanged,
  ERROR_CODE.commandOutcomeUnknown,
  ERROR_CODE.commandResponseLost,
  ERROR_CODE.storeHasNoQuorum,
  ERROR_CODE.storeWriteOutcomeUnknown,
  ERROR_CODE.storeBusy,
]);

export const isTransient = (error: unknown): boolean => isFault(error) && TRANSIENT_CODES.has(error.code);

/** Whether two sets of locks conflict. A lock that ends in `*` covers all locks with that prefix. */
export function overlap(ours: readonly string[], theirs: readonly string[]): boolean {
  const covers = (wide: string, other: string): boolean =>
    wide === other || (wide.endsWith('*') && other.startsWith(wide.slice(0, -1)));
  return ours.some((one) => theirs.some((other) => covers(one, other) || covers(other, one)));
}

/** Whether the operation's signed input permits the call, and the call accepts no further losses. */
export function follows<Input>(
  kind: OperationKind<Input>,
  signed: { readonly input: Input; readonly acceptLosses: readonly string[] },
  call: Call,
): boolean {
  const { acceptLosses = [] } = call.input;
  const acceptsNoMore =
    Array.isArray(acceptLosses) && acceptLosses.every((id: string) => signed.acceptLosses.includes(id));
  return acceptsNoMore && kind.permits(signed.input, call);
}
