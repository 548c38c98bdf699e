/** Leaving, removing and banning members. An identity that has left is never admitted again. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { decideClosing, decideRemoval } from '#mesh/admission/membership-changes.ts';
import { nameKey } from '#mesh/admission/names.ts';
import type { Member } from '#mesh/admission/registry.ts';
import { cutReason, decodeRequestEntry, encodeRequestEntry } from '#mesh/approvals/request.ts';
import { aidText, fingerprintOf, parseAid, parseFingerprint } from '#mesh/hcth/identity-text.ts';
import { orderOf } from '#mesh/ledger/governed.ts';
import type { ApprovalRequests } from '#mesh/node/approvals/approval-requests.ts';
import type { EvidenceRegistry } from '#mesh/node/history/evidence-registry.ts';
import type { IdentityConflicts } from '#mesh/node/history/identity-conflicts.ts';
import type { Presence } from '#mesh/node/links/presence.ts';
import type { Rpc } from '#mesh/node/links/rpc.ts';
import type { Proposals } from '#mesh/node/log/proposals.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Session } from '#mesh/session/session.ts';

/**
 * Parses the full identity of a machine that is not admitted yet, using its fingerprint as its name. Returns undefined
 * if `text` is not an identity.
 */
function waiting(text: string): Pick<Member, 'aid' | 'text' | 'fingerprint' | 'name'> | undefined {
  const aid = parseAid(text.trim());
  return aid === undefined
    ? undefined
    : { aid, text: aidText(aid), fingerprint: fingerprintOf(aid), name: fingerprintOf(aid) };
}

const LEAVE_METHOD = 'mesh.leave';
/** The leader's error code when it cannot record a departure yet. */
const NOT_READY = 'QUORUM_UNREACHABLE';

interface Dependencies {
  readonly presence: Presence;
  readonly rpc: Rpc;
  readonly proposals: Proposals;
  readonly evidence: EvidenceRegistry;
  readonly conflicts: IdentityConflicts;
  readonly requests: ApprovalRequests;
}

interface Hooks {
  /** Returns the description of a member that is sent in the reply to its removal. */
  readonly describe: (peer: Peer) => NodeView;
}

interface Leave {
  readonly id: number;
  /** The monotonic time at which the command stops waiting for a leader. */
  readonly until: Millis;
}

interface Postponed extends Leave {
  readonly retryAt: Millis;
}

export class Departures {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #hooks: Hooks;
  /** The `leave` command that awaits the leader's response. */
  #leaving: Leave | null = null;
  /** The `leave` commands that are retried later, because no leader was ready. */
  #postponed: readonly Postponed[] = [];

  constructor(node: NodeContext, deps: Dependencies, hooks: Hooks) {
    this.#node = node;
    this.#deps = deps;
    this.#hooks = hooks;
    deps.rpc.handle(LEAVE_METHOD, (session, peer, wireId, body) => this.#onLeaveCall(session, peer, wireId, body));
    deps.rpc.addCaller({
      onResponse: (id) => this.#onLeaveConfirmed(id),
      onFailure: (id, code) => this.#onLeaveFailed(id, code),
    });
  }

  forget(id: number, who: string, mesh: MeshState): void {
    const member = mesh.find(who);
    if (member === undefined) return this.#node.refuse(id, ERROR_CODE.unknownMember, `no member is called "${who}"`);
    const decision = decideRemoval(mesh.registry, member.aid, this.#node.self.aid);
    if (decision.kind === 'refuse' || member.text === this.#node.self.text)
      return this.#node.refuse(
        id,
        ERROR_CODE.membershipChangeImpossible,
        decision.kind === 'refuse' ? decision.why : 'use `robonet leave` for this node itself',
      );
    const peer = this.#node.peers.get(member.text);
    const view = peer === undefined ? null : this.#hooks.describe(peer);
    this.#deps.requests.decide(id, decision.change, view);
  }

  /** Permanently closes an identity whose keys are lost. `replacedBy` names its successor. */
  close(id: number, who: string, replacedBy: string | null, mesh: MeshState): void {
    const member = mesh.find(who);
    const successor = replacedBy === null ? null : (mesh.find(replacedBy) ?? waiting(replacedBy));
    if (member === undefined) return this.#node.refuse(id, ERROR_CODE.unknownMember, `no member is called "${who}"`);
    if (successor === undefined)
      return this.#node.refuse(id, ERROR_CODE.unknownMember, `no member is called "${replacedBy}"`);
    const decision = decideClosing(mesh.registry, member.aid, successor?.aid ?? null, this.#node.self.aid);
    if (decision.kind === 'refuse') return this.#node.refuse(id, ERROR_CODE.membershipChangeImpossible, decision.why);
    const { text, fingerprint, name } = member;
    const by =
      successor === null ? null : { aid: successor.text, fingerprint: successor.fingerprint, name: successor.name };
    this.#deps.requests.decide(id, decision.change, {
      aid: text,
      fingerprint,
      name,
      closedAt: Math.floor(this.#node.now.wall),
      successor: by,
    });
  }

  /** Bans an identity. */
  bar(id: number, who: string, reason: string, mesh: MeshState): void {
    const member = mesh.find(who);
    const aid = member?.aid ?? parseAid(who.trim());
    if (aid === undefined)
      return this.#node.refuse(
        id,
        ERROR_CODE.unknownMember,
        `no member is called "${who}"; for a non-member, give the full identity (rn1…)`,
      );
    const text = aidText(aid);
    const binding = this.#node.peers.get(text)?.established?.binding;
    this.#deps.requests.decide(
      id,
      {
        kind: 'bar',
        aid,
        cause: 'owner',
        evidence: this.#deps.evidence.proofOf(text) ?? null,
        binding:
          binding?.kind === 'otp' || binding?.kind === 'tpm' ? { kind: binding.kind, digest: binding.digest } : null,
        reason: cutReason(reason),
        by: this.#node.self.aid,
        certificate: null,
      },
      { aid: text, name: member?.name ?? fingerprintOf(aid), fingerprint: fingerprintOf(aid) },
    );
  }

  unbar(id: number, who: string, mesh: MeshState): void {
    const wanted = who.trim();
    const found = [...mesh.registry.removed.values()].filter(
      ({ aid, name, fingerprint, bar }) =>
        bar !== null &&
        (nameKey(name) === nameKey(wanted) || fingerprint === parseFingerprint(wanted) || aidText(aid) === wanted),
    );
    const [barred] = found;
    if (barred === undefined || found.length > 1)
      return this.#node.refuse(
        id,
        ERROR_CODE.unknownMember,
        barred === undefined
          ? `no banned node is called "${who}"`
          : `${found.length} banned identities are called "${who}"; give a fingerprint`,
      );
    const value = { aid: aidText(barred.aid), name: barred.name, fingerprint: barred.fingerprint };
    this.#deps.requests.decide(
      id,
      { kind: 'unbar', aid: barred.aid, by: this.#node.self.aid, certificate: null },
      value,
    );
  }

  leave(id: number, votersLost: boolean, mesh: MeshState): void {
    // A node that all members refuse cannot have its departure recorded in the log.
    if (this.#node.health.refused !== null) return this.#leftUnrecorded(id, 'its members refuse this node');
    if (votersLost) return this.#abandon(id, mesh);
    this.#requestLeave(id, this.#node.now.mono + LIMITS.leaveWaitMsMax, mesh);
  }

  get wakeAt(): Millis {
    return this.#postponed[0]?.retryAt ?? NEVER;
  }

  tick(): void {
    if (this.#node.now.mono < this.wakeAt) return;
    const due = this.#postponed;
    this.#postponed = [];
    for (const { id, until } of due) {
      const { mesh } = this.#node;
      if (mesh === null) this.#node.fx.reply({ id, kind: 'done', value: null });
      else this.#requestLeave(id, until, mesh);
    }
  }

  #requestLeave(id: number, until: Millis, mesh: MeshState): void {
    const others = mesh.registry.members.size - 1;
    if (mesh.log.isVoter(this.#node.self.text) && mesh.log.config.voters.length > 1)
      return this.#node.refuse(
        id,
        ERROR_CODE.membershipChangeImpossible,
        'this node is a voter; first run `robonet node drain` or `robonet voters remove` for it',
      );
    if (mesh.log.decides) {
      if (others > 0)
        return this.#node.refuse(
          id,
          ERROR_CODE.membershipChangeImpossible,
          `this node is the only voter, and ${others} other members remain`,
          'First run `robonet voters add NODE`, or remove the other members.',
        );
      return this.#left(id);
    }
    const voter = this.#node.mesh?.log.leader ?? null;
    const session = voter === null ? null : (this.#node.peers.get(voter)?.session ?? null);
    if (session === null || session.state !== 'open') {
      // No leader is known during an election, nor on a new learner until its first heartbeat.
      const expectsLeader = this.#node.now.mono < until && this.#deps.proposals.hasQuorum(mesh);
      return expectsLeader ? this.#postpone({ id, until }) : this.#leftUnrecorded(id, 'its voter was not reachable');
    }
    this.#leaving = { id, until };
    const wireId = this.#deps.rpc.table.open(id, session.peer?.text ?? '', this.#node.now.mono, 10_000);
    const change = { kind: 'remove', aid: this.#node.self.aid, how: 'leave', by: this.#node.self.aid } as const;
    const body = encodeRequestEntry(this.#deps.requests.sign(orderOf(change, 'member-leave'), '', mesh));
    session.send({
      kind: 'req',
      id: wireId,
      key: this.#node.entropy(16),
      method: LEAVE_METHOD,
      timeoutMs: 10_000,
      body,
    });
    this.#node.touched.add(session);
  }

  #postpone(leave: Leave): void {
    this.#postponed = [...this.#postponed, { ...leave, retryAt: this.#node.now.mono + LIMITS.forwardRetryMs }];
  }

  /** Leaves a mesh that has permanently lost its quorum, and so cannot record the departure. */
  #abandon(id: number, mesh: MeshState): void {
    if (this.#deps.proposals.hasQuorum(mesh))
      return this.#node.refuse(
        id,
        ERROR_CODE.membershipChangeImpossible,
        'enough voters are reachable; leave without `--voters-lost`',
      );
    this.#leftUnrecorded(id, `the owner declared its voters lost (${this.#deps.proposals.noLeaderReason(mesh)})`);
  }

  /** Leaves without a log entry. The mesh shows this node as down until a user removes it. */
  #leftUnrecorded(id: number, why: string): void {
    this.#node.event(
      'LEFT_UNRECORDED',
      'warning',
      `left the mesh, but ${why}; other members may list this node until you run \`robonet node forget\` there`,
      this.#node.self.text,
      null,
    );
    this.#left(id);
  }

  /** On the leader, handles a member's signed request to leave. */
  #onLeaveCall(session: Session, peer: Peer, wireId: number, body: Uint8Array): void {
    const mesh = this.#node.mesh;
    const entry = decodeRequestEntry(this.#node.crypto, body);
    const refuse = (code: string, text: string): void => {
      session.send({ kind: 'err', id: wireId, code, text });
      this.#node.touched.add(session);
    };
    if (mesh === null || !mesh.log.decides)
      return refuse(NOT_READY, 'no leader is ready to record the departure; try again in a few seconds');
    if (entry?.order.operation !== 'member-leave' || !bytesEqual(entry.request.initiator, peer.aid))
      return refuse('NOT_PERMITTED', 'a departure must be signed by the node that leaves');
    const confirm = (): void => {
      session.send({ kind: 'res', id: wireId, body: new Uint8Array(0) });
      session.flush(this.#node.now.mono);
      this.#deps.requests.take(entry, mesh);
      this.#node.touched.add(session);
    };
    if (!mesh.log.isServer(peer.text)) return confirm();
    // A learner can be promoted at any time, and the quorum would then count a node that is gone.
    this.#deps.proposals.change({ kind: 'remove', id: peer.text }, (failed) =>
      failed === undefined ? confirm() : refuse(NOT_READY, `${failed.text}; try again in a few seconds`),
    );
  }

  /** Deletes all mesh state and retires the identity, which cannot be admitted again. */
  #left(id: number): void {
    this.#deps.presence.farewell(true);
    for (const { session } of [...this.#node.contexts.values()]) {
      if (session.state === 'open') session.close('LEAVE');
      else session.disconnected('this node leaves the mesh');
      this.#node.touched.add(session);
    }
    this.#deps.conflicts.forget();
    this.#node.setMesh(null);
    this.#node.peers.clear();
    this.#node.health.markStopping();
    this.#node.event(
      'LEFT',
      'notice',
      'left the mesh; this machine continues with a new identity',
      this.#node.self.text,
      null,
    );
    this.#node.fx.persist({ kind: 'forget-mesh' });
    this.#node.fx.reply({ id, kind: 'done', value: null });
  }

  #onLeaveConfirmed(id: number): boolean {
    if (id !== this.#leaving?.id) return false;
    this.#left(id);
    return true;
  }

  #onLeaveFailed(id: number, code: string): boolean {
    const leave = this.#leaving;
    if (id !== leave?.id) return false;
    this.#leaving = null;
    if (code === NOT_READY && this.#node.now.mono < leave.until) {
      this.#postpone(leave);
      return true;
    }
    if (code !== ERROR_CODE.noLinkToPeer) return false;
    this.#leftUnrecorded(id, 'the link to the voter broke before it confirmed');
    return true;
  }

  /** Whether this node may open connections. False while it is stopping or leaving the mesh. */
  get mayDial(): boolean {
    return !this.#node.health.stopping && this.#leaving === null;
  }
}
