/** Converts between ledger changes that need approval and orders. An order's arguments are the body that the change's own log entry would have. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { type ChangeKind, decodeChange, encodeChange, type LedgerChange } from '#mesh/admission/entries.ts';
import type { OperationName } from '#mesh/approvals/catalogue.ts';
import type { Order } from '#mesh/approvals/request.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';

const KINDS: Readonly<Partial<Record<OperationName, readonly ChangeKind[]>>> = {
  'member-leave': ['remove'],
  'member-remove': ['remove'],
  'member-close': ['close'],
  'member-bar': ['bar'],
  'member-convict': ['bar'],
  'member-unbar': ['unbar'],
  'member-settle': ['settle'],
  'token-voter': ['token'],
  'policy-set': ['setting', 'rights-policy', 'grant'],
};

/**
 * Returns the high-risk command through which a change must be approved, or null if the leader may make the change
 * alone.
 */
export function governedAs(change: LedgerChange): OperationName | null {
  switch (change.kind) {
    case 'remove':
      return change.how === 'forget' ? 'member-remove' : 'member-leave';
    case 'close':
      return 'member-close';
    case 'bar':
      return change.cause === 'equivocation' ? 'member-convict' : 'member-bar';
    case 'unbar':
      return 'member-unbar';
    case 'settle':
      return 'member-settle';
    case 'token':
      return change.role === 'voter' ? 'token-voter' : null;
    case 'setting':
    case 'rights-policy':
    case 'grant':
      return 'policy-set';
    default:
      return null;
  }
}

/** Returns the high-risk command, with its arguments and targets, that makes this ledger change. */
export function orderOf(change: LedgerChange, operation: OperationName): Order {
  return { operation, args: encodeChange(change).body, targets: targetsOf(change) };
}

/** The change that a certified order makes. Undefined if the order is not a ledger change, or if the change affects nodes other than its targets. */
export function changeOf({ operation, args, targets }: Order): LedgerChange | undefined {
  const [change] = KINDS[operation]?.flatMap((kind) => decodeChange(kind, args) ?? []) ?? [];
  if (change === undefined || governedAs(change) !== operation) return undefined;
  const named = targetsOf(change);
  return named.length === targets.length && named.every((aid, at) => bytesEqual(aid, targets[at] ?? new Uint8Array(0)))
    ? change
    : undefined;
}

function targetsOf(change: LedgerChange): readonly Aid[] {
  return 'aid' in change ? [change.aid] : [];
}
