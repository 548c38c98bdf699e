/**
 * Takes snapshots on servers and observers. The application state captured at an index becomes a snapshot when its digest is committed. The two may happen in
 * either order.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Configuration } from '../config/configuration.ts';
import type { LogBase, PackedEntry, SealedEntry } from '../log.ts';
import type { ProposalTable } from '#mesh/consensus/proposal-table.ts';
import { decodeNamedState, type NamedState } from './named-state.ts';
import { encodeProposals, encodeSnapshot, snapshotDigest } from './snapshot.ts';

/** The application state just after the entry marked `capture`. */
export interface CapturedState {
  readonly form: number;
  readonly state: Uint8Array;
  /** The earlier entries that the snapshot retains. */
  readonly kept: readonly PackedEntry[];
}

/** A captured state whose digest is not committed yet. */
export interface Candidate {
  readonly base: LogBase;
  readonly form: number;
  readonly bytes: Uint8Array;
  readonly digest: Uint8Array;
}

/** Whether the committed digest matches the candidate, and the entry that committed it. */
export type Settled = { readonly kind: 'same' | 'other'; readonly candidate: Candidate; readonly by: SealedEntry };

export class SnapshotTaker {
  readonly #crypto: CryptoPort;
  #asked: { readonly index: number; readonly config: Configuration; readonly proposals: Uint8Array } | null = null;
  #candidate: Candidate | null = null;
  #named: { readonly state: NamedState; readonly by: SealedEntry } | null = null;

  constructor(crypto: CryptoPort) {
    this.#crypto = crypto;
  }

  get candidate(): Candidate | null {
    return this.#candidate;
  }

  /** Requests a capture after this entry, replacing any earlier request. */
  ask(index: number, config: Configuration, proposals: ProposalTable): void {
    this.#asked = { index, config, proposals: encodeProposals(proposals) };
  }

  /** Accepts the captured state. Returns whether it can become a snapshot. */
  captured(sealed: SealedEntry | undefined, { form, state, kept }: CapturedState, bytesMax: number): boolean {
    const asked = this.#asked;
    if (asked === null || sealed === undefined || sealed.entry.index !== asked.index) return false;
    this.#asked = null;
    const base = { index: asked.index, term: sealed.entry.term, digest: sealed.digest };
    const bytes = encodeSnapshot({ base, config: asked.config, proposals: asked.proposals, kept, form, state });
    if (bytes.length > bytesMax) return false;
    this.#candidate = { base, form, bytes, digest: snapshotDigest(this.#crypto, bytes) };
    return true;
  }

  /** Records a committed digest entry. */
  named(by: SealedEntry): void {
    const state = decodeNamedState(by.entry.body);
    if (state !== undefined) this.#named = { state, by };
  }

  /**
   * Compares the captured state with the committed digest for the same index. Returns the result only once, and null
   * until both are known.
   */
  settle(): Settled | null {
    const candidate = this.#candidate;
    const named = this.#named;
    if (candidate === null || named === null || named.state.index !== candidate.base.index) return null;
    this.#candidate = null;
    this.#named = null;
    // A different format version is not a divergence.
    if (named.state.form !== candidate.form) return null;
    return { kind: bytesEqual(named.state.digest, candidate.digest) ? 'same' : 'other', candidate, by: named.by };
  }

  /** Discards any snapshot in progress. Call it when the log is replaced. */
  forget(): void {
    this.#asked = null;
    this.#candidate = null;
    this.#named = null;
  }
}
