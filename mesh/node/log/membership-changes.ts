/** Updates links and reports events when the log changes the membership. */
import { hex } from '#core/bytes/bytes.ts';
import type { EntryEffect } from '#mesh/admission/apply-entry.ts';
import { type Member, type Registry, removalWords, type RemovedIdentity } from '#mesh/admission/registry.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import type { MemberTracker } from '#mesh/node/links/member-tracker.ts';
import type { PeerAccess } from '#mesh/node/links/peer-access.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import { REMOTE_KEYS } from '#mesh/admission/remote.ts';
import type { LogReplica } from './log-replica.ts';

interface Dependencies {
  readonly access: PeerAccess;
  readonly members: MemberTracker;
  readonly replica: LogReplica;
}

export class MembershipChanges {
  readonly admitted = new Signal<[member: Member]>();
  readonly #node: NodeContext;
  readonly #deps: Dependencies;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.replica.restored.on((before, mesh) => this.#onLedgerReplaced(before, mesh));
    deps.replica.changed.on((effect, index) => this.#onDecision(index, effect));
    deps.replica.approvalsChanged.on((effects) => {
      const hasWritten = effects.some((each) => each.kind === 'done' && each.state.order.operation === 'store-write');
      if (hasWritten && node.mesh !== null) this.#onApprovedWrite(node.mesh);
    });
  }

  #onApprovedWrite(mesh: MeshState): void {
    // The transaction is the last revision but one; the last records its outcome.
    const changes = mesh.store.history.after(mesh.store.revision - 2, REMOTE_KEYS) ?? [];
    for (const { text, name } of mesh.members()) {
      if (!changes.some(({ key }) => key.endsWith(text))) continue;
      const remote = mesh.isRemote(text);
      const what = `${name} is ${remote ? 'now' : 'no longer'} a remote device`;
      this.#node.event('MEMBER_REMOTE', 'notice', what, text, null, { remote });
      const peer = this.#node.peers.get(text);
      if (peer !== undefined) this.#deps.access.applyLevel(peer);
    }
  }

  /** Handles a ledger that was replaced as a whole, without its entries being applied one by one. */
  #onLedgerReplaced(before: Registry, mesh: MeshState): void {
    const { self } = this.#node;
    const { members, removed } = mesh.registry;
    for (const text of before.members.keys())
      if (!members.has(text) && text !== self.text)
        this.#deps.members.unwatch(text, removed.get(text)?.how === 'bar' ? 'bar' : 'forget');
    for (const member of members.values()) {
      if (before.members.has(member.text)) continue;
      this.#deps.members.watch(member.aid);
      this.admitted.emit(member);
    }
    const own = members.get(self.text);
    const gone = removed.get(self.text);
    if (own?.record != null) mesh.ownRecord = own.record;
    if (gone !== undefined && gone.how !== 'leave') this.#node.health.markRefused(`this node ${removalWords(gone)}`);
    for (const peer of this.#node.peers.values()) this.#deps.access.applyLevel(peer);
  }

  #onDecision(index: number, effect: EntryEffect): void {
    switch (effect.kind) {
      case 'invited':
        return this.#node.event(
          'TOKEN_ISSUED',
          'info',
          `invitation ${effect.token.text} for ${effect.token.label ?? 'any holder'}: ${effect.token.uses} use${effect.token.uses === 1 ? '' : 's'}`,
          null,
          null,
          { tokenId: effect.token.text },
        );
      case 'token-revoked':
        return this.#node.event('TOKEN_REVOKED', 'notice', `invitation ${effect.token.text} is revoked`, null, null, {
          tokenId: effect.token.text,
        });
      case 'admitted':
      case 'promoted':
      case 'suspended':
      case 'confirmed':
      case 'renamed':
      case 'verified':
      case 'granted':
        return this.#onMemberChanged(effect.kind, effect.member);
      case 'removed': {
        const { member, removed } = effect;
        this.#node.event(
          removed.how === 'close' ? 'IDENTITY_CLOSED' : 'MEMBER_LEFT',
          'notice',
          `${member.name} (${member.fingerprint}) ${removalWords(removed)}`,
          member.text,
          null,
          { how: removed.how, successor: removed.successor === null ? null : aidText(removed.successor) },
        );
        if (member.text !== this.#node.self.text)
          return this.#deps.members.unwatch(member.text, removed.how === 'leave' ? 'leave' : 'forget');
        if (removed.how !== 'leave') this.#node.health.markRefused(`this node ${removalWords(removed)}`);
        return;
      }
      case 'barred':
        return this.#onBanned(effect.member, effect.removed);
      case 'unbarred':
        this.#node.event(
          'IDENTITY_UNBARRED',
          'notice',
          `${effect.removed.name} (${effect.removed.fingerprint}) may rejoin, starting at trust 0`,
          aidText(effect.removed.aid),
          null,
        );
        if (effect.member !== null) this.#deps.members.watch(effect.member.aid);
        if (effect.member?.text === this.#node.self.text) this.#node.health.clearRefusal();
        return;
      case 'void':
        // The registry starts from the genesis, so that entry never has an effect.
        if (index === 1) return;
        return this.#node.event(
          'LEDGER_IGNORED',
          'warning',
          `log entry ${index} (${effect.change}) had no effect: ${effect.why}`,
          null,
          null,
        );
      case 'setting':
        for (const peer of this.#node.peers.values()) this.#deps.access.applyLevel(peer);
        return;
      case 'rotated':
      case 'settled':
      case 'scored':
      case 'foreign':
      case 'voter-known':
        return;
    }
  }

  #onBanned(member: Member | null, removed: RemovedIdentity): void {
    const text = aidText(removed.aid);
    const { bar } = removed;
    const hardware = bar?.binding == null ? '' : `; its hardware is banned too (${bar.binding.kind})`;
    this.#node.event(
      'IDENTITY_BARRED',
      'critical',
      `${removed.name} (${removed.fingerprint}) ${removalWords(removed)}${hardware}`,
      text,
      null,
      {
        cause: bar?.cause ?? null,
        proof: bar?.evidence == null ? null : hex(bar.evidence),
      },
    );
    if (text === this.#node.self.text)
      this.#node.health.markRefused(`this node is banned from the mesh: ${bar?.reason ?? ''}`);
    else if (member !== null) this.#deps.members.unwatch(member.text, 'bar');
  }

  #onMemberChanged(
    how: 'admitted' | 'promoted' | 'suspended' | 'confirmed' | 'renamed' | 'verified' | 'granted',
    member: Member,
  ): void {
    if (how === 'admitted' && member.way.kind !== 'genesis') {
      this.#node.event(
        'MEMBER_JOINED',
        'notice',
        `${member.name} (${member.fingerprint}) is a member now`,
        member.text,
        null,
        {
          role: member.role,
          way: member.way.kind,
        },
      );
      this.#deps.members.watch(member.aid);
      this.admitted.emit(member);
    }
    if (how === 'suspended')
      this.#node.event(
        'MEMBER_SUSPENDED',
        'critical',
        `${member.name} (${member.fingerprint}) is suspended until an operator runs \`robonet approve ${member.fingerprint}\``,
        member.text,
        null,
      );
    if (how === 'verified')
      this.#node.event(
        'MEMBER_VERIFIED',
        'notice',
        `${member.name} (${member.fingerprint}) is verified`,
        member.text,
        null,
      );
    if (how === 'confirmed')
      this.#node.event(
        'MEMBER_CONFIRMED',
        'notice',
        `${member.name} (${member.fingerprint}) is confirmed`,
        member.text,
        null,
      );
    if (member.text === this.#node.self.text && this.#node.mesh !== null && member.record !== null)
      this.#node.mesh.ownRecord = member.record;
    const peer = this.#node.peers.get(member.text);
    if (peer !== undefined) this.#deps.access.applyLevel(peer);
  }
}
