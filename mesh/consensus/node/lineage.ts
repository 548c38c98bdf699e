/**
 * Who votes at a snapshot, and with which keys: it follows from the entries that outlive it, each signed by one who voted at
 * the time, the genesis first. So a snapshot can be judged by whoever knows the founders and nothing else.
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

/** What a lineage is followed with. */
export interface LineageOptions {
  readonly crypto: CryptoPort;
  readonly founded: Configuration;
  /** The founders', told of no entry yet. */
  readonly keys: LogKeyPort;
  /** The committed entries that this node has at hand. */
  readonly own: readonly SealedEntry[];
}

/** Nobody is to be blamed for this one: the two are of different histories of one mesh (C-40). */
export const OTHER_HISTORY = "it belongs to a different mesh history than this node's";

/** The reason where it does not hold. */
export function lineageOf(options: LineageOptions, content: SnapshotContent): { readonly keys: LogKeyPort; readonly kept: readonly SealedEntry[] } | string {
  const { crypto, founded, keys, own } = options;
  const kept: SealedEntry[] = [];
  let [before, config] = [founded, founded];
  for (const { bytes, signature } of content.kept) {
    const sealed = openEntry(crypto, bytes, signature);
    if (sealed === undefined) return 'an entry that it kept does not decode';
    const { entry } = sealed;
    const last = kept.at(-1)?.entry;
    const isInOrder = last === undefined ? entry.index === 1 : entry.index > last.index && entry.term >= last.term;
    if (!isInOrder || entry.index > content.base.index) return `entry ${entry.index}, which it kept, is out of place`;
    const signer = aidText(entry.voter);
    if (entry.kind === ENTRY_KINDS.repair) before = config = configurationIn(entry) ?? config;
    if (!(isVoter(config, signer) || isVoter(before, signer)) || !verifyEntry(crypto, keys.keyInWhole(entry), sealed))
      return `entry ${entry.index}, which it kept, is not signed by a voter`;
    keys.took(entry);
    if (entry.kind === ENTRY_KINDS.config) [before, config] = [config, decodeConfiguration(entry.body) ?? config];
    kept.push(sealed);
  }
  if (kept.length === 0) return 'it kept not even the genesis';
  if (!goesWith(own, kept, content.base.index)) return OTHER_HISTORY;
  return bytesEqual(encodeConfiguration(config), encodeConfiguration(content.config)) ? { keys, kept } : 'others vote by what it kept than it says';
}

/** Whether a snapshot has kept exactly these repairs: none comes, or goes, with one (C-55). */
export function hasRepairs(kept: readonly SealedEntry[], repairs: readonly SealedEntry[]): boolean {
  const digests = (entries: readonly SealedEntry[]): string => entries.map(({ digest }) => hex(digest)).join();
  return digests(kept.filter(({ entry }) => entry.kind === ENTRY_KINDS.repair)) === digests(repairs);
}

/** Nothing kept is another entry than ours, and no change of voters that we know is left out: whoever lost its vote by one could go on from before it. */
function goesWith(own: readonly SealedEntry[], kept: readonly SealedEntry[], upTo: number): boolean {
  const digests = new Map(kept.map(({ entry, digest }) => [entry.index, digest]));
  return own.every(({ entry, digest }) => {
    const theirs = digests.get(entry.index);
    return theirs === undefined ? entry.kind !== ENTRY_KINDS.config || entry.index > upTo : bytesEqual(theirs, digest);
  });
}
