/**
 * The keys that the entries of the ledger must be signed with: those of the founders in the genesis and of the members that
 * were made voters since, as far as the ledger has sealed their rotations. The entry that seals a rotation of its own signer
 * is signed by the key it brings in, because the old one may be in other hands. A repair leaves its signer's key alone in force.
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

/** Mutable: told of every entry that is taken, in order; told twice, it knows once. */
export class VoterLog {
  readonly #crypto: CryptoPort;
  readonly #logs = new Map<string, Established>();
  /** Of those who signed before a repair: good for the membership records that they made, and for no entry. */
  readonly #former = new Map<string, Established>();

  constructor(crypto: CryptoPort, founders: readonly Established[]) {
    this.#crypto = crypto;
    for (const founder of founders) this.#logs.set(aidText(founder.aid), founder);
  }

  /** The key for an entry that would come next; `undefined` where no key is right. */
  keyFor(entry: Entry): Uint8Array | undefined {
    return entry.kind === REPAIR_KIND ? undefined : this.#after(entry.voter, entry)?.signKey;
  }

  /** The same in a log that is read as a whole, where a member may sign a repair (C-55). */
  keyInWhole(entry: Entry): Uint8Array | undefined {
    return entry.kind === REPAIR_KIND ? this.#heirOf(entry)?.signKey : this.keyFor(entry);
  }

  /** Who signs a repair, where its keys continue those that the log knows, or those that a voter has admitted to this mesh. */
  #heirOf({ body, voter }: Entry): Established | undefined {
    const repair = openRepair(this.#crypto, body);
    if (repair === undefined || !bytesEqual(repair.heir.aid, voter)) return undefined;
    const known = (aid: Aid): Established | undefined => this.#logs.get(aidText(aid)) ?? this.#former.get(aidText(aid));
    // An identity belongs to one mesh for life, so the signer says which one it is.
    const meshId = recordClaimed(repair.membership)?.meshId ?? new Uint8Array(0);
    const admitted = verifyMembershipRecord(this.#crypto, repair.membership, meshId, (aid) => known(aid)?.signKeys);
    const head = known(voter)?.head ?? (admitted.kind === 'valid' ? admitted.record.establishment : undefined);
    return head !== undefined && repair.heir.digests.some((digest) => bytesEqual(digest, head)) ? repair.heir : undefined;
  }

  #tookRepair(entry: Entry): void {
    const heir = this.#heirOf(entry);
    if (heir === undefined) return;
    for (const [text, log] of this.#logs) this.#former.set(text, log);
    this.#logs.clear();
    this.#logs.set(aidText(heir.aid), heir);
  }

  /** The present key of a signer, in text form. */
  keyOf(signer: string): Uint8Array | undefined {
    return this.#logs.get(signer)?.signKey;
  }

  /** How many keys a signer, in text form, has had so far. */
  keyCount(signer: string): number {
    return this.#logs.get(signer)?.signKeys.length ?? 0;
  }

  /** As it will be once these are taken, too; this one stays as it is, because they may yet be taken back. */
  after(entries: readonly Entry[]): VoterLog {
    const relevant = entries.filter(changesKeys);
    if (relevant.length === 0) return this;
    const next = new VoterLog(this.#crypto, [...this.#logs.values()]);
    for (const entry of relevant) next.took(entry);
    return next;
  }

  /** The entry was verified and taken. */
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
    if (verdict.kind === 'valid' && bytesEqual(verdict.established.aid, change.aid) && (known?.rotations ?? -1) < verdict.established.rotations)
      this.#logs.set(aidText(change.aid), verdict.established);
  }

  /** The log of a signer once this entry is taken; `undefined` where the entry seals rotations that do not continue it. */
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
