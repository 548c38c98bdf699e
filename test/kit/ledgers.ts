/** A whole ledger for tests: founders by name, entries as any leader could make them, and the shortest way to an approval. */
import { encodeChange, type LedgerChange } from '#mesh/admission/entries.ts';
import { makeMembershipRecord, type MembershipRecord } from '#mesh/admission/membership-record.ts';
import { APPROVAL_ENTRIES } from '#mesh/approvals/apply.ts';
import { encodeDecisions } from '#mesh/approvals/decision.ts';
import { encodeRequestEntry, makeRequest, type Order, type RequestEntry } from '#mesh/approvals/request.ts';
import { encodeConfiguration, type Learner } from '#mesh/consensus/config/configuration.ts';
import { packEntry, sealEntry } from '#mesh/consensus/entry-codec.ts';
import type { SealedEntry } from '#mesh/consensus/log.ts';
import { ENTRY_KINDS } from '#mesh/consensus/raft/config-history.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { type AppliedLedger, applyToLedger, foundLedger, type Ledger } from '#mesh/ledger/ledger.ts';
import { governedAs, orderOf } from '#mesh/ledger/governed.ts';
import { decisionOf } from '#test/kit/electorates.ts';
import { bytesFor, crypto, identityOf } from '#test/kit/identities.ts';
import { aidOf, meshOf, WALL } from '#test/kit/meshes.ts';

export class TestLedger {
  ledger: Ledger;
  readonly entries: SealedEntry[] = [];
  readonly leader: string;
  at = WALL;

  constructor(founders: readonly string[], version = 1) {
    const mesh = meshOf(founders, { version });
    this.ledger = foundLedger(mesh);
    this.leader = founders[0] ?? '';
    this.append('genesis', mesh.bytes);
  }

  /** The journal of a node that has all of it. */
  get records(): readonly Uint8Array[] {
    return this.entries.map(packEntry);
  }

  /** One more entry, as the leader signs it. */
  append(kind: string, body: Uint8Array): AppliedLedger {
    const { established, signKey } = identityOf(this.leader);
    const index = this.entries.length + 1;
    const sealed = sealEntry(crypto, signKey, {
      index,
      term: 1,
      previous: this.entries.at(-1)?.digest ?? new Uint8Array(32),
      kind,
      body,
      key: { aid: established.aid, incarnation: 1, request: index },
      at: this.at,
      voter: established.aid,
    });
    this.entries.push(sealed);
    const applied = applyToLedger(crypto, this.ledger, sealed.entry);
    this.ledger = applied.ledger;
    return applied;
  }

  /** A decision that the leader writes down by itself; what it did, and why not. */
  decide(change: LedgerChange): string {
    const { kind, body } = encodeChange(change);
    return wordsOf(this.append(kind, body));
  }

  vote(voters: readonly string[], learners: readonly string[] = []): void {
    const learning: readonly Learner[] = learners.map((name) => ({
      id: aidText(aidOf(name)),
      promote: true,
      incarnation: 1,
    }));
    const config = { voters: voters.map((name) => aidText(aidOf(name))), learners: learning, quorum: null };
    this.append(ENTRY_KINDS.config, encodeConfiguration(config));
  }

  /** Admits a member without a vote, with the leader's approval. */
  admit(name: string, more: Partial<MembershipRecord> = {}): string {
    return this.decide({ kind: 'admit', record: this.recordOf(name, more) });
  }

  /** A membership record that the leader has signed. */
  recordOf(name: string, more: Partial<MembershipRecord> = {}): Uint8Array {
    const { established, signKey } = identityOf(this.leader);
    const { aid, head } = identityOf(name).established;
    return makeMembershipRecord(crypto, signKey, {
      meshId: this.ledger.registry.mesh.id,
      aid,
      establishment: head,
      role: 'member',
      name,
      way: { kind: 'approval', by: established.aid },
      voter: established.aid,
      at: this.at,
      basis: 1,
      ...more,
    });
  }

  /** Everybody may judge what these sign. */
  introduce(...names: readonly string[]): void {
    for (const name of names)
      this.decide({ kind: 'voter', aid: aidOf(name), events: identityOf(name).established.events });
  }

  ask(by: string, order: Order, id = `${by} ${order.operation} ${this.entries.length}`): RequestEntry {
    const { established, signKey } = identityOf(by);
    const { aid } = established;
    const basis = this.entries.length;
    const terms = {
      meshId: this.ledger.registry.mesh.id,
      id: bytesFor(id, 16),
      initiator: aid,
      host: aid,
      reason: '',
      basis,
      notAfterIndex: basis + 900,
    };
    const entry = makeRequest(crypto, signKey, terms, order);
    this.said = wordsOf(this.append(APPROVAL_ENTRIES.request, encodeRequestEntry(entry)));
    return entry;
  }

  /** What the newest request did. */
  said = '';

  approve(entry: RequestEntry, voters: readonly string[]): string {
    const decisions = voters.map((name, at) => decisionOf(name, entry, true, at === 0));
    return wordsOf(this.append(APPROVAL_ENTRIES.commit, encodeDecisions({ digest: entry.request.digest, decisions })));
  }

  /** Ask and approve. */
  certify(by: string, change: LedgerChange, voters: readonly string[]): string {
    const operation = governedAs(change);
    if (operation === null) throw new Error(`${change.kind} takes no approval`);
    return this.approve(this.ask(by, orderOf(change, operation)), voters);
  }

  get approvers(): readonly string[] {
    const { heard } = this.ledger.approvers;
    return ['ada', 'bob', 'cy', 'dee', 'eve'].filter((name) => heard.has(aidText(aidOf(name))));
  }
}

/** Everything that an entry did, as words. */
function wordsOf({ decided, approvals }: AppliedLedger): string {
  const of = (effect: { readonly kind: string; readonly why?: string }): string =>
    effect.kind === 'void' ? `void: ${effect.why ?? ''}` : effect.kind;
  return [...decided.filter(({ kind }) => kind !== 'foreign'), ...approvals].map(of).join(', ');
}
