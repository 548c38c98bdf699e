/** Recognises the approved transaction of an adoption, so that voters can approve it for an admin who signed the adoption in advance. */
import { isDeepStrictEqual } from 'node:util';
import type { Author } from '../authority/author.ts';
import type { RequestedWrites } from '../contract/operation.ts';

/** The prefix of the keys that any node with the right to start work can write without an approval. */
const ORDINARY_KEYS = 'services/trusted/';
/**
 * The prefixes of approval keys and active-approval keys, which both end in `APP/VERSION`. An approval counts only
 * while its active key has the same revision.
 */
const APPROVAL_KEYS = 'services/approved/';
const ACTIVE_KEYS = 'services/trusted/active-approvals/';

const versionOf = (key: string): string => key.split('/').slice(-2).join('/');
const appOf = (key: string): string | undefined => (key.startsWith(APPROVAL_KEYS) ? key.split('/').at(-2) : undefined);

/** Whether the transaction renews one approval that is in force, unchanged but for its author. */
export function onlyChangesAuthors({ writes, stored, revisionOf }: RequestedWrites): boolean {
  const guarded = writes.filter((write) => !('key' in write && write.key.startsWith(ORDINARY_KEYS)));
  const keys = guarded.flatMap((write) => (write.kind === 'put' ? [write.key] : []));
  const approvals = keys.filter((key) => key.startsWith(APPROVAL_KEYS));
  const isUnusedApproval = (key: string): boolean =>
    approvals.some((each) => appOf(each) === appOf(key)) && !approvals.map(versionOf).includes(versionOf(key));
  // An approval holds for what was written with it. A key that has changed since is not approved.
  const revisions = new Set([...keys, ...approvals.map((key) => ACTIVE_KEYS + versionOf(key))].map(revisionOf));
  return (
    revisions.size === 1 &&
    guarded.every((write) =>
      write.kind === 'put'
        ? isDeepStrictEqual(withoutAuthor(write.value), withoutAuthor(stored(write.key)))
        : write.kind === 'delete' && isUnusedApproval(write.key),
    )
  );
}

/** Like `onlyChangesAuthors`, for an approval that `node` obtained without an operator key. */
export function onlyAdoptsFromNode(node: string, request: RequestedWrites): boolean {
  const isNodes = (key: string): boolean => {
    const { author } = (request.stored(key) ?? {}) as { readonly author?: Partial<Author> };
    return author?.node === node && author.key === undefined;
  };
  const withOperator = (key: string): unknown =>
    isNodes(key) ? { ...(request.stored(key) as object), author: { key: '' } } : request.stored(key);
  return (
    request.writes.some(
      (write) => write.kind === 'put' && !write.key.startsWith(ORDINARY_KEYS) && isNodes(write.key),
    ) && onlyChangesAuthors({ ...request, stored: withOperator })
  );
}

/**
 * Replaces a value's author with a flag for whether it is an operator. The flag is compared because a definition
 * without an operator as its author would outlast every revocation.
 */
function withoutAuthor(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  const { author, ...rest } = value as { readonly author?: { readonly key?: unknown } };
  return { ...rest, hasOperator: typeof author?.key === 'string' };
}
