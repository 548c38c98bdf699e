/**
 * Tracks the keys that sign log entries: those of the founders and later voters, with their committed rotations. An entry that commits its own signer's
 * rotation is signed with the new key, because the old one may be stolen. After a repair, only its signer's key is valid.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { type Established, verifyEstablishment } from '#mesh/hcth/establishment.ts';
import { type Aid, aidText } from '#mesh/hcth/identity-text.ts';
import { LABELS } from '#mesh/hcth/labels.ts';
import { objectDigest, type SignedObject } from '#mesh/hcth/signed-object.ts';
import { decodeChange } from './entries.ts';
import { recordClaimed, verifyMembershipRecord } from './membership-record.ts';
import { openRepair, REPAIR_KIND } from './repair-record.ts';
import { extendByAll } from './seal-rotations.ts';

interface Entry {
  readonly kind: string;
  readonly body: Uint8Array;
  readonly voter: Aid;
}

function changesKeys({ kind }: Pick<Entry, 'kind'>): boolean {
  return kind === 'rotate' || kind === 'voter';
}

/**
 * Tracks the keys that may sign log entries. Call `took` for each accepted entry, in order; repeating an entry has no
 * effect.
 */
export class VoterLog {
  readonly #crypto: CryptoPort;
  readonly #logs = new Map<string, Established>();
  /**
   * The signers from before a repair. The membership records that they signed stay valid, but they cannot sign entries.
   */
  readonly #former = new Map<string, Established>();

  constructor(crypto: CryptoPort, founders: readonly Established[]) {
    this.#crypto = crypto;
    for (const founder of founders) this.#logs.set(aidText(founder.aid), founder);
  }

  /**
   * Returns the public key that must have signed this entry if it comes next in the log, or `undefined` if no key is
   * valid.
   */
  keyFor(entry: Entry): Uint8Array | undefined {
    return entry.kind === REPAIR_KIND ? undefined : this.#after(entry.voter, entry)?.signKey;
  }

  /** Like {@link keyFor}, but also accepts a repair. For reading a complete log (C-55). */
  keyInWhole(entry: Entry): Uint8Array | undefined {
    return entry.kind === REPAIR_KIND ? this.#repairSignerOf(entry)?.signKey : this.keyFor(entry);
  }

  /**
   * Returns the signer of a repair entry, if its key log continues the known keys or the keys in its membership record.
   */
  #repairSignerOf({ body, voter }: Entry): Established | undefined {
    const repair = openRepair(this.#crypto, body);
    if (repair === undefined || !bytesEqual(repair.heir.aid, voter)) return undefined;
    const known = (aid: Aid): Established | undefined => this.#logs.get(aidText(aid)) ?? this.#former.get(aidText(aid));
    // An identity belongs to one mesh for life, so the mesh id can be taken from the signer's own record.
    const meshId = recordClaimed(repair.membership)?.meshId ?? new Uint8Array(0);
    const admitted = verifyMembershipRecord(this.#crypto, repair.membership, meshId, (aid) => known(aid)?.signKeys);
    const head = known(voter)?.head ?? (admitted.kind === 'valid' ? admitted.record.establishment : undefined);
    return head !== undefined && repair.heir.digests.some((digest) => bytesEqual(digest, head))
      ? repair.heir
      : undefined;
  }

  #tookRepair(entry: Entry): void {
    const heir = this.#repairSignerOf(entry);
    if (heir === undefined) return;
    for (const [text, log] of this.#logs) this.#former.set(text, log);
    this.#logs.clear();
    this.#logs.set(aidText(heir.aid), heir);
  }

  /** Returns a signer's current public key. `signer` is its identity in text form. */
  keyOf(signer: string): Uint8Array | undefined {
    return this.#logs.get(signer)?.signKey;
  }

  /** Returns how many keys a signer has had so far. `signer` is its identity in text form. */
  keyCount(signer: string): number {
    return this.#logs.get(signer)?.signKeys.length ?? 0;
  }

  /**
   * Returns a copy with these entries applied. The original is unchanged, because uncommitted entries may still be
   * overwritten.
   */
  after(entries: readonly Entry[]): VoterLog {
    const relevant = entries.filter(changesKeys);
    if (relevant.length === 0) return this;
    const next = new VoterLog(this.#crypto, [...this.#logs.values()]);
    for (const entry of relevant) next.took(entry);
    return next;
  }

  /** Updates the signing keys from a verified entry that rotates a key, adds a voter or repairs the quorum. */
  took(entry: Entry): void {
    if (entry.kind === REPAIR_KIND) return this.#tookRepair(entry);
    if (!changesKeys(entry)) return;
    const change = decodeChange(entry.kind, entry.body);
    if (change?.kind === 'rotate') {
      const after = this.#after(change.aid, entry);
      if (after !== undefined) this.#logs.set(aidText(change.aid), after);
    }
    if (change?.kind !== 'voter') return;
    const verdict = verifyEstablishment(this.#crypto, change.events);
    const known = this.#logs.get(aidText(change.aid));
    if (
      verdict.kind === 'valid' &&
      bytesEqual(verdict.established.aid, change.aid) &&
      (known?.rotations ?? -1) < verdict.established.rotations
    )
      this.#logs.set(aidText(change.aid), verdict.established);
  }

  /**
   * Returns a signer's key log as it is after this entry. Returns `undefined` if the signer is unknown, or if the entry
   * has rotations that do not continue its key log.
   */
  #after(signer: Aid, entry: Pick<Entry, 'kind' | 'body'>): Established | undefined {
    const before = this.#logs.get(aidText(signer));
    if (before === undefined || entry.kind !== 'rotate') return before;
    const change = decodeChange(entry.kind, entry.body);
    if (change?.kind !== 'rotate' || !bytesEqual(change.aid, before.aid)) return before;
    return extendByAll(
      this.#crypto,
      before,
      change.events.filter((event) => !this.#knows(before, event)),
    );
  }

  #knows(log: Established, event: SignedObject): boolean {
    const digest = objectDigest(this.#crypto, LABELS.rotation, event.body);
    return log.digests.some((known) => bytesEqual(known, digest));
  }
}
