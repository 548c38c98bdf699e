/** Targets of the key-value store: its log entries, snapshots and messages. */
import type { FuzzTarget } from '#scripts/fuzz/target.ts';
import { decodeStoreEntry, encodeMutation, encodeStoreEntry } from '#mesh/store/codec.ts';
import { decodeStoreMessage, encodeStoreMessage } from '#mesh/store/messages.ts';
import { decodeStore, encodeStore } from '#mesh/store/snapshot.ts';
import { StoreState } from '#mesh/store/state.ts';
import type { Mutation } from '#mesh/store/types.ts';
import { promise, sameBytes } from '../promises.ts';

const value = Uint8Array.of(1, 2);
const mutations: readonly Mutation[] = [
  { kind: 'grant', ttlMs: 1_000 },
  {
    kind: 'transaction',
    checks: [{ kind: 'lease', lease: 1 }],
    writes: [{ kind: 'put', key: 'a/b', value, lease: 1 }],
  },
  { kind: 'transaction', writes: [{ kind: 'put', key: 'a/c', value, ttlMs: 1_000 }] },
  {
    kind: 'transaction',
    checks: [{ kind: 'revision', key: 'a/b', equals: 2 }],
    writes: [{ kind: 'delete-prefix', prefix: 'a/b' }],
  },
  { kind: 'revoke', lease: 1 },
];
const batch = { sequence: 1, nonce: 7, mutations: mutations.map((mutation) => encodeMutation(mutation) as Uint8Array) };

const entry: FuzzTarget = {
  name: 'store-entry',
  promise: 'an entry is refused, or leads to a state that a snapshot restores exactly',
  bytesMax: 1_024,
  seeds: () => [encodeStoreEntry({ expired: [9], batches: [{ author: 'ada', trusted: true, ...batch }] })],
  run: (input) => {
    const decoded = decodeStoreEntry(input);
    if (decoded === undefined) return false;
    const state = new StoreState();
    state.applyEntry(decoded, () => ({ voter: false }));
    const restored = decodeStore(encodeStore(state)) ?? new StoreState();
    sameBytes(encodeStore(restored), encodeStore(state), 'restored');
    promise(restored.bytes === state.bytes, 'the quota usage differs after a restore');
    return true;
  },
};

const message: FuzzTarget = {
  name: 'store-message',
  promise: 'a message is refused, or encoded to the same bytes',
  bytesMax: 256,
  seeds: () => [
    encodeStoreMessage({ kind: 'write', batch }),
    encodeStoreMessage({ kind: 'write-refused', nonce: 7, forbidden: true, reason: 'no' }),
    encodeStoreMessage({ kind: 'read', nonce: 7, renew: [1] }),
    encodeStoreMessage({ kind: 'read-index', nonce: 7, index: 300, renewed: [1] }),
  ],
  run: (input) => {
    const decoded = decodeStoreMessage(input);
    if (decoded !== undefined) sameBytes(encodeStoreMessage(decoded), input, 'encoded again');
    return decoded !== undefined;
  },
};

export const storeTargets: readonly FuzzTarget[] = [entry, message];
