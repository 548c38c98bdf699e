/** High-risk commands for display: requester, targets, approvals, deadline and result. Plain data, safe to print. */
import { hex } from '#core/bytes/bytes.ts';
import type { Millis } from '#core/time/time.ts';
import { neededForRequest } from '#mesh/approvals/apply.ts';
import { operationOf } from '#mesh/approvals/catalogue.ts';
import { partiesOf } from '#mesh/approvals/certificate.ts';
import type { Decision } from '#mesh/approvals/decision.ts';
import { decodeFeatureArgs } from '#mesh/approvals/feature-args.ts';
import { decodeOperator } from '#mesh/approvals/operators.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import {
  featureText,
  isPermissionOperation,
  isPermitWrite,
  storeWriteText,
  wordsText,
} from '#mesh/approvals/order-text.ts';
import { readQuorumArgs } from '#mesh/approvals/quorum-args.ts';
import { WITHHELD } from '#mesh/approvals/private-text.ts';
import { hasEncryptedArgs, type Order } from '#mesh/approvals/request.ts';
import { readWords } from '#mesh/approvals/word-args.ts';
import type { Phase, RequestState } from '#mesh/approvals/state.ts';
import { readSiteOrder, type SiteOrder } from '#mesh/federation/site-order.ts';
import { type Aid, aidText, fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { changeOf } from './governed.ts';
import { electorateOf, type Ledger } from './ledger.ts';
import { type OrderSummary, summarizeOrder } from './order-summary.ts';
import { readPushArgs } from './push-args.ts';
import { isSpecialVote } from './vote-args.ts';
import { splitReason } from '#mesh/approvals/requester.ts';

/** An identity and its display name. */
export interface NamedView {
  readonly aid: string;
  readonly name: string;
}

/** A high-risk command and its approval state. */
export interface CommandView {
  /** The request's id as 32 hexadecimal digits. The first eight are enough to select it. */
  readonly id: string;
  /** The name in the catalogue, such as `member-remove`. */
  readonly operation: string;
  /** The full description of the command, for users. */
  readonly what: string;
  /** What it asks for, as one plain phrase that completes "NAME wants to …". */
  readonly summary?: string | undefined;
  /** What an approval covers besides `summary`. A store transaction has `effects` instead. */
  readonly grants?: readonly string[] | undefined;
  /** True if it only allows the requester's command to go on. The log does not record whether that command then ran. */
  readonly isPermission?: boolean | undefined;
  /** Who denied it, and why. The agent adds this for a day after a person's denial. */
  readonly denial?: { readonly by: string; readonly reason: string } | undefined;
  /**
   * The parts of the description `what`, most dangerous first. The agent adds them while a store transaction awaits
   * approval.
   */
  readonly effects?:
    | readonly {
        readonly danger: string;
        readonly text: string;
        readonly publicText?: string | undefined;
        readonly hasAppValues?: boolean | undefined;
        readonly isDetail?: boolean | undefined;
      }[]
    | undefined;
  readonly risk: string;
  readonly targets: readonly NamedView[];
  /** The total number of members. */
  readonly members: number;
  readonly by: NamedView;
  /** The operator or device that asked, as the node `by` states it. */
  readonly requester?: string | undefined;
  readonly reason: string;
  readonly phase: Phase;
  readonly since: Millis;
  readonly expiresAt: Millis;
  readonly needed: number;
  readonly given: number;
  readonly voters: number;
  readonly decisions: readonly (NamedView & {
    readonly approves: boolean;
    readonly person: boolean;
    readonly why: string;
  })[];
  /** The outcomes that targets have reported. */
  readonly outcomes: readonly (NamedView & { readonly result: 'done' | 'failed' | 'refused'; readonly why: string })[];
  /** The log indexes of the request, and of its certificate or veto. */
  readonly entries: { readonly request: number; readonly decision: number | null };
  /** Why this node needs a manual decision; null if it does not. */
  readonly asksHere: readonly string[] | null;
  /** The names of the operators who signed the request. */
  readonly operators: readonly string[];
  /** The name of the operator or node that cancelled the request; null if it was not cancelled. */
  readonly cancelledBy: string | null;
  /** What the next step of an approved command is waiting for; null if nothing blocks it. */
  readonly waitingFor: string | null;
}

/** What only a running node knows of a request. */
export interface LiveFacts {
  /** Decisions that are not in the log yet. */
  readonly said: readonly Decision[];
  readonly waitingFor: string | null;
  readonly asksHere: readonly string[] | null;
  /**
   * How long the request has been open, by the local clock. The clock of the node that wrote its entry may be wrong.
   */
  readonly openMs: Millis;
}

export function commandView(ledger: Ledger, state: RequestState, live?: LiveFacts): CommandView {
  const { request, order, decided, at, index } = state;
  const electorate = electorateOf(ledger);
  const named = (aid: Aid): NamedView => namedIn(ledger, aid);
  const said = decided?.set.decisions ?? live?.said ?? [];
  return {
    id: hex(request.id),
    operation: order.operation,
    what: orderWords(ledger, order),
    ...orderSummary(ledger, order),
    ...(isPermission(order) && { isPermission: true }),
    risk: operationOf(order.operation)?.risk ?? 'none',
    targets: order.targets.map(named),
    members: electorate.memberCount,
    by: named(request.initiator),
    ...splitReason(request.reason),
    phase: live === undefined ? state.phase : phaseAt(state, live.openMs),
    since: at,
    expiresAt: at + APPROVAL_LIMITS.validityMs,
    needed: neededForRequest(ledger.approvals, order, electorate.voters.length) ?? 0,
    given: partiesOf(
      request,
      said.filter(({ approves }) => approves),
    ),
    voters: electorate.voters.length,
    decisions: said.map(({ voter, approves, person, why }) => ({ ...named(voter), approves, person, why })),
    outcomes: [...state.outcomes.values()].map(({ executor, result, why }) => ({ ...named(executor), result, why })),
    entries: { request: index, decision: decided?.index ?? null },
    asksHere: live?.asksHere ?? null,
    operators: state.confirmations.flatMap(({ operator }) => operator ?? []),
    cancelledBy: state.cancellation === null ? null : (state.cancellation.operator ?? named(request.initiator).name),
    waitingFor: live?.waitingFor ?? null,
  };
}

/** Returns a command's description without the effects that are marked as details. */
export const summaryOf = ({ effects, what }: CommandView): string =>
  effects?.flatMap(({ text, isDetail }) => (isDetail === true ? [] : text)).join('; ') ?? what;

/**
 * Returns a request's phase, treating it as expired once it has been open too long. The log records an expiry only with
 * its next entry, which never comes without a quorum.
 */
export function phaseAt({ phase }: RequestState, openMs: Millis): Phase {
  return phase === 'open' && openMs > APPROVAL_LIMITS.validityMs ? 'expired' : phase;
}

/** Describes a command for users, such as `remove members: attic, cellar`. */
export function orderWords(ledger: Ledger, order: Order): string {
  const targets = order.targets.map((aid) => knownAs(ledger, aid)).join(', ');
  if (hasEncryptedArgs(order)) return `${operationOf(order.operation)?.what ?? ''}: ${targets} (${WITHHELD})`;
  const feature = order.operation.startsWith('feature-') ? decodeFeatureArgs(order.args) : undefined;
  if (feature !== undefined) return featureText(feature, targets);
  if (order.operation === 'store-write') return storeWriteText(readWords(order.args)?.[0] ?? '');
  const operator = order.operation.startsWith('operator-') ? decodeOperator(order.args) : undefined;
  if (operator !== undefined)
    return `${operationOf(order.operation)?.what ?? ''}: ${operator.name} (${operator.role}, ${fingerprintOf(operator.key)})`;
  const detail = detailOf(ledger, order);
  return `${operationOf(order.operation)?.what ?? order.operation}${targets === '' ? '' : `: ${targets}`}${detail === null ? '' : ` (${detail})`}`;
}

function isPermission(order: Order): boolean {
  if (hasEncryptedArgs(order)) return false;
  if (order.operation === 'store-write') return isPermitWrite(readWords(order.args)?.[0] ?? '');
  const feature = order.operation.startsWith('feature-') ? decodeFeatureArgs(order.args) : undefined;
  return feature !== undefined && isPermissionOperation(feature);
}

function orderSummary(ledger: Ledger, order: Order): OrderSummary {
  if (hasEncryptedArgs(order) || order.operation === 'store-write')
    return { summary: orderWords(ledger, order), grants: [] };
  const targets = order.targets.map((aid) => knownAs(ledger, aid)).join(', ');
  return summarizeOrder(order, targets, order.operation.startsWith('feature-') ? null : detailOf(ledger, order));
}

/** The arguments in words; null where the command's name and targets say it all. */
function detailOf(ledger: Ledger, order: Order): string | null {
  const quorum = order.operation === 'quorum-set' ? readQuorumArgs(order.args) : undefined;
  if (quorum !== undefined) return `${quorum.command}: ${quorum.quorum ?? 'the default'}`;
  const site =
    order.operation === 'federation-create' || order.operation === 'federation-delete'
      ? readSiteOrder(order.args)
      : undefined;
  if (site !== undefined) return siteWords(site);
  const pushed = order.operation === 'agent-push' ? readPushArgs(order.args) : undefined;
  if (pushed !== undefined) return `release ${pushed.version}, build ${pushed.build}`;
  if (order.operation === 'voter-add') return isSpecialVote(order.args) ? 'as witness' : null;
  if (operationOf(order.operation)?.runs === 'in-turn')
    return wordsText(order.operation, readWords(order.args) ?? []) || null;
  const change = changeOf(order);
  switch (change?.kind) {
    case 'bar':
      return change.reason;
    case 'close':
      return change.successor === null ? null : `replaced by ${knownAs(ledger, change.successor)}`;
    case 'setting':
      return `admission: ${change.admission}`;
    case 'rights-policy':
      return `rights: ${change.policy}`;
    case 'grant':
      return `${knownAs(ledger, change.member)} may receive, whatever its trust: ${change.grants.join(', ') || 'nothing'}`;
    case 'token':
      return `${change.uses} use${change.uses === 1 ? '' : 's'}${change.label === null ? '' : `, ${change.label}`}`;
    case 'settle':
      return change.machines === null ? 'it is one machine' : 'which machine is the copy';
    default:
      return null;
  }
}

/** Describes a federated site and its permissions, such as `workshop, ABCD-…; it may use: drill`. */
function siteWords({ aid, name, exports }: SiteOrder): string {
  return `${name}, ${fingerprintOf(aid)}${exports.length === 0 ? '' : `; it may use: ${exports.join(', ')}`}`;
}

export function namedIn(ledger: Ledger, aid: Aid): NamedView {
  return { aid: aidText(aid), name: knownAs(ledger, aid) };
}

/** The name of a current or former member, otherwise the fingerprint. */
function knownAs({ registry }: Ledger, aid: Aid): string {
  const text = aidText(aid);
  return registry.members.get(text)?.name ?? registry.removed.get(text)?.name ?? fingerprintOf(aid);
}
