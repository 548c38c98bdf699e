/**
 * Another history of the mesh, under signatures that are as good as ours: what becomes of a voter whose card was copied, or
 * put back while those who had heard its last decisions were away. Here one is fetched from whoever holds it, from the
 * place on where the two part, verified from there, and weighed: which of the two counts is the owner's word, told by what
 * only the owner does (C-40). Nobody is blamed for holding one.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { ServerId } from '../config/configuration.ts';
import { verifyEntry } from '../entry-codec.ts';
import type { LogEntry, SealedEntry } from '../log.ts';
import type { SignerKeys } from '../snapshot/judge.ts';

/** The keys that entries are signed with: which one is right follows from the entries before. */
export interface LogKeyPort extends SignerKeys {
  /** As `keyFor`, which knows no key for a repair, in a log that is read as a whole and may have some (C-55). */
  keyInWhole(entry: LogEntry): Uint8Array | undefined;
  /** How many keys a signer has had so far. */
  keyCount(signer: ServerId): number;
  /** As it will be once these are taken, too. */
  after(entries: readonly LogEntry[]): LogKeyPort;
}

/** What speaks for a history, behind the place where two part. */
export interface Claim {
  /** Keys that the only voter has had: a later one is only the owner's, whoever holds the earlier ones. */
  readonly keys: number;
  /** Of its last entry: raised by a settlement. */
  readonly term: number;
  readonly index: number;
  readonly digest: Uint8Array;
}

/**
 * Which of two histories counts; undefined where nobody has said it. With `voiceless` nobody can say it any more, as the
 * only voter is convicted: the longer one then, and of two equally long ones the one with the lower digest, so that
 * everybody arrives at the same.
 */
export function weigh(ours: Claim, theirs: Claim, voiceless: boolean): 'ours' | 'theirs' | undefined {
  const difference =
    theirs.keys - ours.keys || theirs.term - ours.term || (voiceless ? theirs.index - ours.index || compareBytes(ours.digest, theirs.digest) : 0);
  return difference === 0 ? undefined : difference > 0 ? 'theirs' : 'ours';
}

/** What a piece of the other history led to. */
export type Taken =
  /** Ask for the entries from {@link OtherHistory.wants} on. */
  | 'more'
  /** Nothing parts, or not any more: one of the two only goes on, or the peer has changed over meanwhile. */
  | 'nothing'
  /** It is here, as far as the peer had it. */
  | 'whole'
  /** It is not signed by who may, or follows from nothing that both hold: whoever verified it cannot have it. */
  | 'forged';

/** What it is compared with. */
export interface OwnHistory {
  readonly length: number;
  /** Undefined for what is not at hand. */
  digestAt(index: number): Uint8Array | undefined;
  /** The keys as they were after so many entries. */
  keysAfter(count: number): LogKeyPort;
}

/** Mutable; owned by the log of one node. */
export class OtherHistory {
  readonly from: string;
  /** Behind the common part, in order. */
  readonly entries: SealedEntry[] = [];
  readonly #crypto: CryptoPort;
  readonly #own: OwnHistory;
  /** Entries that both have; null until the place is found. */
  #common: number | null = null;
  #wants: number;
  #stride = 1;
  #keys: LogKeyPort | null = null;

  /** @param differs an index at which the peer holds something else, or behind which its history does not continue ours */
  constructor(crypto: CryptoPort, from: string, own: OwnHistory, differs: number) {
    this.#crypto = crypto;
    this.from = from;
    this.#own = own;
    this.#wants = Math.max(2, Math.min(differs, own.length));
  }

  /** The index from which on the peer is to be asked. */
  get wants(): number {
    return this.#wants;
  }

  /** Entries that both histories have; known once the first of the others is here. */
  get common(): number {
    return this.#common ?? 0;
  }

  /** The keys at its end. */
  get keys(): LogKeyPort {
    return this.#keys ?? this.#own.keysAfter(this.common);
  }

  /** The answer of the peer, which holds `length` entries. */
  take(pieces: readonly SealedEntry[], length: number): Taken {
    for (const sealed of pieces) {
      if (sealed.entry.index !== this.#wants) continue;
      const taken = this.#common === null ? this.#search(sealed) : this.#follow(sealed);
      if (taken !== undefined) return taken;
    }
    if (this.#wants <= length) return 'more';
    return this.entries.length === 0 ? 'nothing' : 'whole';
  }

  /** Back in growing strides to where the chains still meet, then forward to where they part. */
  #search(sealed: SealedEntry): Taken | undefined {
    const { index, previous } = sealed.entry;
    const [before, same] = [this.#own.digestAt(index - 1), this.#own.digestAt(index)];
    if (same !== undefined && bytesEqual(same, sealed.digest)) {
      this.#wants = index + 1;
      return index >= this.#own.length ? 'nothing' : undefined;
    }
    if (before !== undefined && bytesEqual(before, previous)) {
      this.#common = index - 1;
      this.#keys = this.#own.keysAfter(index - 1);
      return this.#follow(sealed);
    }
    // The first entry is the mesh itself, and everybody has that one.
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
