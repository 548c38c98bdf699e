/**
 * A divergent history with valid signatures, as results when a voter's SD card is cloned or restored. It is fetched from the point of divergence, verified, and
 * compared. Only actions reserved for the owner decide which history wins (C-40). Holding one is not a fault.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { ServerId } from '../config/configuration.ts';
import { verifyEntry } from '../entry-codec.ts';
import type { LogEntry, SealedEntry } from '../log.ts';
import type { SignerKeys } from '../snapshot/judge.ts';

/** The signing keys, as derived from the preceding entries. */
export interface LogKeyPort extends SignerKeys {
  /** Like `keyFor`, but also returns the key of a repair entry. For reading a complete log (C-55). */
  keyInWhole(entry: LogEntry): Uint8Array | undefined;
  /** How many keys a signer has had so far. */
  keyCount(signer: ServerId): number;
  /** Returns the signing keys as they would be after these further entries. */
  after(entries: readonly LogEntry[]): LogKeyPort;
}

/** The properties by which a divergent history is ranked. */
export interface Claim {
  /**
   * How many keys the sole voter has had in this history. A history with more keys wins, because only the owner can
   * rotate the key.
   */
  readonly keys: number;
  /** The term of the history's last entry. Resolving an identity conflict raises it. */
  readonly term: number;
  readonly index: number;
  readonly digest: Uint8Array;
}

/**
 * Decides which of two divergent histories wins: that with more key rotations, then that with the later term. Returns
 * undefined for a tie. `isSoleVoterConvicted` means that the sole voter is proven to have signed conflicting statements; the
 * longer history then breaks the tie, and after that the lower digest.
 */
export function weigh(ours: Claim, theirs: Claim, isSoleVoterConvicted: boolean): 'ours' | 'theirs' | undefined {
  const difference =
    theirs.keys - ours.keys ||
    theirs.term - ours.term ||
    (isSoleVoterConvicted ? theirs.index - ours.index || compareBytes(ours.digest, theirs.digest) : 0);
  return difference === 0 ? undefined : difference > 0 ? 'theirs' : 'ours';
}

/** The result of receiving part of the divergent history. */
export type Taken =
  /** Ask for the entries from {@link OtherHistory.wants} on. */
  | 'more'
  /** There is no divergence: one log extends the other, or the peer has switched meanwhile. */
  | 'nothing'
  /** The peer's history is complete. */
  | 'whole'
  /** A signature is invalid, or the history has no common prefix with the local one. */
  | 'forged';

export interface OwnHistory {
  readonly length: number;
  /** Returns the digest of the entry at `index`, or undefined if that entry is compacted or unknown. */
  digestAt(index: number): Uint8Array | undefined;
  /** The signing keys after `count` entries. */
  keysAfter(count: number): LogKeyPort;
}

export class OtherHistory {
  readonly from: string;
  /** The peer's entries after the common prefix. */
  readonly entries: SealedEntry[] = [];
  readonly #crypto: CryptoPort;
  readonly #own: OwnHistory;
  /** The length of the common prefix; null until it is found. */
  #common: number | null = null;
  #wants: number;
  #stride = 1;
  #keys: LogKeyPort | null = null;

  /** @param differs an index at which the peer's log differs, or after which it does not continue the local one */
  constructor(crypto: CryptoPort, from: string, own: OwnHistory, differs: number) {
    this.#crypto = crypto;
    this.from = from;
    this.#own = own;
    this.#wants = Math.max(2, Math.min(differs, own.length));
  }

  /** The next index to fetch. */
  get wants(): number {
    return this.#wants;
  }

  /** The length of the common prefix. Valid once the first divergent entry has arrived. */
  get common(): number {
    return this.#common ?? 0;
  }

  /** The signing keys after the last fetched entry of the peer's history. */
  get keys(): LogKeyPort {
    return this.#keys ?? this.#own.keysAfter(this.common);
  }

  /** Handles a response from the peer, whose log has `length` entries. */
  take(pieces: readonly SealedEntry[], length: number): Taken {
    for (const sealed of pieces) {
      if (sealed.entry.index !== this.#wants) continue;
      const taken = this.#common === null ? this.#search(sealed) : this.#follow(sealed);
      if (taken !== undefined) return taken;
    }
    if (this.#wants <= length) return 'more';
    return this.entries.length === 0 ? 'nothing' : 'whole';
  }

  /** Searches backwards in doubling strides for a common entry, then forwards to the divergence. */
  #search(sealed: SealedEntry): Taken | undefined {
    const { index, previous } = sealed.entry;
    const before = this.#own.digestAt(index - 1);
    const same = this.#own.digestAt(index);
    if (same !== undefined && bytesEqual(same, sealed.digest)) {
      this.#wants = index + 1;
      return index >= this.#own.length ? 'nothing' : undefined;
    }
    if (before !== undefined && bytesEqual(before, previous)) {
      this.#common = index - 1;
      this.#keys = this.#own.keysAfter(index - 1);
      return this.#follow(sealed);
    }
    // All histories of a mesh share the genesis.
    if (index <= 2) return 'forged';
    this.#wants = Math.max(2, index - this.#stride);
    this.#stride *= 2;
    return 'more';
  }

  #follow(sealed: SealedEntry): Taken | undefined {
    const before = this.entries.at(-1)?.digest ?? this.#own.digestAt(this.common);
    if (before === undefined || !bytesEqual(sealed.entry.previous, before)) return 'nothing';
    if (!verifyEntry(this.#crypto, this.keys.keyFor(sealed.entry), sealed)) return 'forged';
    this.keys.took(sealed.entry);
    this.entries.push(sealed);
    this.#wants = sealed.entry.index + 1;
    return undefined;
  }
}

function compareBytes(a: Uint8Array, b: Uint8Array): number {
  for (let index = 0; index < a.length; index += 1) if (a[index] !== b[index]) return (a[index] ?? 0) - (b[index] ?? 0);
  return 0;
}
