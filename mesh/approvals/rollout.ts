/** Decides which approved commands may take their next step. Unrelated commands run independently from mesh version 2 on. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { LOG_QUORUM, type OperationName } from './catalogue.ts';
import { type Electorate, voterOf } from './electorate.ts';
import { decodeFeatureArgs } from './feature-args.ts';
import { quorumRange } from './quorum.ts';
import type { Order } from './request.ts';
import { type Approvals, outcomeOf, type RequestState } from './state.ts';
import { readWords } from './word-args.ts';

/** The operations that may take their target offline. At most one voter at a time runs any of them. */
const DISRUPTIVE: ReadonlySet<OperationName> = new Set([
  'reboot',
  'shutdown',
  'wipe',
  'agent-restart',
  'agent-push',
  'package-update',
  'drain',
]);

export type Blocker =
  | { readonly kind: 'request'; readonly earlier: RequestState }
  /** The step would lose quorum while these voters are offline. */
  | { readonly kind: 'quorum'; readonly offline: readonly Aid[] };

/** The argument of a shutdown that includes every online voter. Its targets power off together, after the last one has reported. */
export const WHOLE_MESH = 'all';

export function stopsMesh({ operation, args }: Pick<Order, 'operation' | 'args'>): boolean {
  return operation === 'shutdown' && readWords(args)?.join(' ') === WHOLE_MESH;
}

export function runsConcurrently({ version = 1 }: Electorate): boolean {
  return version >= 2;
}

/** Approved requests with steps left, oldest certificate first. */
export function runningRequests({ requests }: Approvals): readonly RequestState[] {
  return [...requests.values()]
    .filter(({ phase }) => phase === 'certified')
    .sort((a, b) => (a.decided?.index ?? 0) - (b.decided?.index ?? 0));
}

/** Targets that have reported no outcome, in order. */
export function remainingTargets(state: RequestState): readonly Aid[] {
  return state.order.targets.filter((target) => outcomeOf(state, target) === undefined);
}

/** What keeps the next target of an approved request from starting. */
export function blockerOf(
  approvals: Approvals,
  electorate: Electorate,
  state: RequestState,
  isUp: (aid: Aid) => boolean,
): Blocker | undefined {
  const [target] = remainingTargets(state);
  if (target === undefined) return undefined;
  const { operation } = state.order;
  const isVoter = (aid: Aid): boolean => voterOf(electorate, aid) !== undefined;
  const conflicts = (other: RequestState): boolean =>
    !runsConcurrently(electorate) ||
    (DISRUPTIVE.has(operation) &&
      DISRUPTIVE.has(other.order.operation) &&
      isVoter(target) &&
      remainingTargets(other).some(isVoter)) ||
    (subjectOf(other) === subjectOf(state) && remainingTargets(other).some((aid) => bytesEqual(aid, target)));
  const earlier = runningRequests(approvals).find(
    (other) => (other.decided?.index ?? 0) < (state.decided?.index ?? 0) && conflicts(other),
  );
  if (earlier !== undefined) return { kind: 'request', earlier };
  const offline =
    runsConcurrently(electorate) && !stopsMesh(state.order)
      ? votersAwaited(approvals, electorate, operation, target, isUp)
      : [];
  return offline.length === 0 ? undefined : { kind: 'quorum', offline };
}

/**
 * Returns the offline voters to wait for if rebooting or shutting down the target now would lose quorum. With one or
 * two voters it returns none, because a person has accepted the loss.
 */
function votersAwaited(
  approvals: Approvals,
  { voters }: Electorate,
  operation: OperationName,
  target: Aid,
  isUp: (aid: Aid) => boolean,
): readonly Aid[] {
  const others = voters.map(({ aid }) => aid).filter((aid) => !bytesEqual(aid, target));
  if ((operation !== 'reboot' && operation !== 'shutdown') || voters.length <= 2 || others.length === voters.length)
    return [];
  const offline = others.filter((aid) => !isUp(aid));
  const quorum = Math.max(quorumRange(voters.length).least, approvals.quorums.get(LOG_QUORUM) ?? 0);
  return others.length - offline.length >= quorum ? [] : offline;
}

/**
 * Returns the key by which commands are ordered: those with the same key run on each node in the order of their
 * approval.
 */
function subjectOf({ order: { operation, args } }: RequestState): string | undefined {
  if (operation.startsWith('feature-')) return decodeFeatureArgs(args)?.name.split('.')[0];
  return operation === 'undrain' ? 'drain' : operation;
}
