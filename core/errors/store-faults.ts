/** Faults of the replicated key-value store (codes `RN-STORE-…`). */
import { EXIT } from '#core/errors/exit-codes.ts';
import type { FaultEntry } from '#core/errors/fault-entry.ts';

export const storeFaults = {
  'RN-STORE-001': {
    title: 'the store request is not valid',
    why: 'A key is empty or contains control characters, a number is out of range, or a value does not have the expected type.',
    effect: 'Nothing was changed.',
    next: 'Correct the request as the message says.',
    retry: 'never',
    exit: EXIT.badInput,
  },
  'RN-STORE-002': {
    title: 'the key, value or transaction is too large',
    why: 'Every member keeps the whole store in memory. A key can have 512 bytes, a value 64 KiB and a transaction 120 KiB.',
    effect: 'Nothing was changed.',
    next: 'Keep large data in a file and store its name or hash, or split the transaction.',
    retry: 'never',
    exit: EXIT.badInput,
  },
  'RN-STORE-003': {
    title: 'a store quota is full',
    why: 'The write would exceed the quota of its prefix or of the whole store, or the number of leases or rules.',
    effect: 'Nothing was changed. Reads, deletions and writes that free space still work.',
    next: 'Delete keys that are no longer needed.',
    retry: 'later',
    exit: EXIT.failed,
  },
  'RN-STORE-004': {
    title: 'this node may not write that key',
    why: 'A write rule reserves the prefix, or this node has no right to write to the store.',
    effect: 'Nothing was changed.',
    next: 'Write from a node that the rule allows, or use the command that requests approval.',
    retry: 'never',
    exit: EXIT.notPermitted,
  },
  'RN-STORE-005': {
    title: 'the store has no quorum',
    why: 'Writes and up-to-date reads need a leader and a majority of the voters.',
    effect: 'Nothing was changed.',
    next: 'Run `robonet status` and bring the missing voters back. `robonet kv get --local` reads the copy on this node.',
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  'RN-STORE-006': {
    title: 'the outcome of the write is unknown',
    why: 'The write was sent to the leader, but no result arrived in time. Usually the quorum was lost meanwhile.',
    effect: 'The write takes effect once or not at all, and never after a later write from this node.',
    next: 'Run `robonet status`. When the quorum is back, read the key before you write again.',
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  'RN-STORE-007': {
    title: 'the watch is too far behind',
    why: 'A node keeps a limited history of changes. The watcher read too slowly, or asked for an older revision.',
    effect: 'The watch ended without skipping a change. Stored data is not affected.',
    next: 'List the keys again, then watch from the revision of that list.',
    retry: 'now',
    exit: EXIT.tryAgain,
  },
  'RN-STORE-008': {
    title: 'the lease has ended',
    why: 'The lease was revoked, or was not renewed within its time to live.',
    effect: 'Nothing was changed. The keys attached to the lease are deleted.',
    next: 'Stop the work that the lease protected, and acquire a new lease.',
    retry: 'never',
    exit: EXIT.failed,
  },
  'RN-STORE-009': {
    title: 'too many store requests are waiting',
    why: 'Requests arrive on this node faster than the mesh commits them.',
    effect: 'This request changed nothing. Earlier requests continue.',
    next: 'Wait for earlier requests to finish, then try again.',
    retry: 'later',
    exit: EXIT.tryAgain,
  },
} as const satisfies Record<string, FaultEntry>;
