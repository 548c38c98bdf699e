/**
 * Derives a snapshot's voters and keys from its retained entries, starting at the genesis. Each is signed by a voter of its time, so knowing the founders is
 * enough to verify a snapshot.
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { type Configuration, decodeConfiguration, encodeConfiguration, isVoter } from '../config/configuration.ts';
import { openEntry, verifyEntry } from '../entry-codec.ts';
import type { SealedEntry } from '../log.ts';
import { configurationIn, ENTRY_KINDS } from '../raft/config-history.ts';
import type { SnapshotContent } from '../snapshot/snapshot.ts';
import type { LogKeyPort } from './other-history.ts';

export interface LineageOptions {
  readonly crypto: CryptoPort;
  readonly founded: Configuration;
  /** The voters' signing keys before the first entry. */
  readonly keys: LogKeyPort;
  /** This node's available committed entries. */
  readonly own: readonly SealedEntry[];
}

/**
 * The reason given for a snapshot from a divergent history of the same mesh (C-40). It does not count as misbehaviour
 * of the peer.
 */
export const OTHER_HISTORY = "it belongs to a different mesh history than this node's";

/**
 * Verifies the entries that a snapshot retains, from the genesis on. Returns them with the resulting signing keys, or
 * the reason why they are invalid.
 */
export function lineageOf(
  options: LineageOptions,
  content: SnapshotContent,
): { readonly keys: LogKeyPort; readonly kept: readonly SealedEntry[] } | string {
  const { crypto, founded, keys, own } = options;
  const kept: SealedEntry[] = [];
  let before = founded;
  let config = founded;
  for (const { bytes, signature } of content.kept) {
    const sealed = openEntry(crypto, bytes, signature);
    if (sealed === undefined) return 'an entry that it kept does not decode';
    const { entry } = sealed;
    const last = kept.at(-1)?.entry;
    const isInOrder = last === undefined ? entry.index === 1 : entry.index > last.index && entry.term >= last.term;
    if (!isInOrder || entry.index > content.base.index) return `entry ${entry.index}, which it kept, is out of place`;
    const signer = aidText(entry.voter);
    if (entry.kind === ENTRY_KINDS.repair) {
      config = configurationIn(entry) ?? config;
      before = config;
    }
    if (!(isVoter(config, signer) || isVoter(before, signer)) || !verifyEntry(crypto, keys.keyInWhole(entry), sealed))
      return `entry ${entry.index}, which it kept, is not signed by a voter`;
    keys.took(entry);
    if (entry.kind === ENTRY_KINDS.config) {
      before = config;
      config = decodeConfiguration(entry.body) ?? config;
    }
    kept.push(sealed);
  }
  if (kept.length === 0) return 'it kept not even the genesis';
  if (!goesWith(own, kept, content.base.index)) return OTHER_HISTORY;
  return bytesEqual(encodeConfiguration(config), encodeConfiguration(content.config))
    ? { keys, kept }
    : 'others vote by what it kept than it says';
}

/** Whether the snapshot retains exactly these repairs. A snapshot may not add or drop one (C-55). */
export function hasRepairs(kept: readonly SealedEntry[], repairs: readonly SealedEntry[]): boolean {
  const digests = (entries: readonly SealedEntry[]): string => entries.map(({ digest }) => hex(digest)).join();
  return digests(kept.filter(({ entry }) => entry.kind === ENTRY_KINDS.repair)) === digests(repairs);
}

/**
 * Whether the retained entries match the local ones and include every known voter change. A removed voter could otherwise continue from before its removal.
 */
function goesWith(own: readonly SealedEntry[], kept: readonly SealedEntry[], upTo: number): boolean {
  const digests = new Map(kept.map(({ entry, digest }) => [entry.index, digest]));
  return own.every(({ entry, digest }) => {
    const theirs = digests.get(entry.index);
    return theirs === undefined ? entry.kind !== ENTRY_KINDS.config || entry.index > upTo : bytesEqual(theirs, digest);
  });
}
