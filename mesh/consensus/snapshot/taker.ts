/**
 * Taking a snapshot, on a server of the log and on any other node: the state above is captured at an index, and becomes a
 * snapshot when the log has named its digest. Which of the two comes first does not matter.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Configuration } from '../config/configuration.ts';
import type { LogBase, PackedEntry, SealedEntry } from '../log.ts';
import type { ProposalTable } from '#mesh/consensus/proposal-table.ts';
import { decodeNamedState, type NamedState } from './named-state.ts';
import { encodeProposals, encodeSnapshot, snapshotDigest } from './snapshot.ts';

/** What is handed over of the state above, as it was just after the entry that asked for it. */
export interface CapturedState {
  readonly form: number;
  readonly state: Uint8Array;
  /** Entries up to there that outlive the snapshot. */
  readonly kept: readonly PackedEntry[];
}

/** A state whose digest is not named yet. */
export interface Candidate {
  readonly base: LogBase;
  readonly form: number;
  readonly bytes: Uint8Array;
  readonly digest: Uint8Array;
}

/** What became of a candidate: the log has named it, with the entry that did; or another state in its place. */
export type Settled = { readonly kind: 'same' | 'other'; readonly candidate: Candidate; readonly by: SealedEntry };

/** Mutable; owned by one log. */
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

  /** The state after this entry is wanted; one before it that was not handed over in all this time is not. */
  ask(index: number, config: Configuration, proposals: ProposalTable): void {
    this.#asked = { index, config, proposals: encodeProposals(proposals) };
  }

  /** Here it is; whether it can become a snapshot. */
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

  /** An entry that names a state is committed. */
  named(by: SealedEntry): void {
    const state = decodeNamedState(by.entry.body);
    if (state !== undefined) this.#named = { state, by };
  }

  /** Told once, when both are there. */
  settle(): Settled | null {
    const [candidate, named] = [this.#candidate, this.#named];
    if (candidate === null || named === null || named.state.index !== candidate.base.index) return null;
    [this.#candidate, this.#named] = [null, null];
    // A later version that sees the entries otherwise is no reason to doubt anybody.
    if (named.state.form !== candidate.form) return null;
    return { kind: bytesEqual(named.state.digest, candidate.digest) ? 'same' : 'other', candidate, by: named.by };
  }

  /** Another log begins. */
  forget(): void {
    [this.#asked, this.#candidate, this.#named] = [null, null, null];
  }
}
