/** Adds and removes voters, and reports consensus events. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { effectiveRole, type Member } from '#mesh/admission/registry.ts';
import type { ApprovalEffect } from '#mesh/approvals/apply.ts';
import { LOG_QUORUM } from '#mesh/approvals/catalogue.ts';
import type { ConfigChange } from '#mesh/consensus/config/change.ts';
import { quorumFault, type ServerId, serversOf } from '#mesh/consensus/config/configuration.ts';
import { CONFIG_LIMITS } from '#mesh/consensus/config/limits.ts';
import type { ConsensusEvent } from '#mesh/consensus/raft/inputs.ts';
import type { SignedVote } from '#mesh/consensus/votes/signed-vote.ts';
import { writeVoteArgs } from '#mesh/ledger/vote-args.ts';
import type { ApprovalRequests } from '#mesh/node/approvals/approval-requests.ts';
import type { ConvictionBans } from '#mesh/node/approvals/conviction-bans.ts';
import type { EvidenceRegistry } from '#mesh/node/history/evidence-registry.ts';
import type { KeyRotations } from '#mesh/node/history/key-rotations.ts';
import type { Presence } from '#mesh/node/links/presence.ts';
import type { LogReplica } from '#mesh/node/log/log-replica.ts';
import type { Proposals } from '#mesh/node/log/proposals.ts';
import type { RepairFence } from '#mesh/node/log/repair-fence.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Refusal } from '#mesh/node/state/step.ts';
import { givesWay, traitsOf } from './voter-traits.ts';

/** Commands that change the configuration of the log. */
const OURS: ReadonlySet<string> = new Set(['voter-add', 'voter-remove', 'quorum-set', 'member-leave', 'member-remove']);

interface Dependencies {
  readonly presence: Presence;
  readonly replica: LogReplica;
  readonly fence: RepairFence;
  readonly proposals: Proposals;
  readonly evidence: EvidenceRegistry;
  readonly rotations: KeyRotations;
  readonly requests: ApprovalRequests;
  readonly bans: ConvictionBans;
}

export class VoterChanges {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  #wakeAt: Millis = NEVER;
  #lastRefusal = '';

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.replica.approvalsChanged.on((approvals) => this.#onApproved(approvals));
    deps.replica.consensusEvent.on((event) => this.#onEvent(event));
  }

  /**
   * Requests that a member become a voter. After approval, the leader adds the member as a learner, and promotes it
   * when it has caught up (C-17).
   */
  add(id: number, who: string, witness: boolean, mesh: MeshState): void {
    const member = mesh.find(who);
    if (member === undefined) return this.#node.refuse(id, ERROR_CODE.unknownMember, `no member is called "${who}"`);
    const refuse = (why: string, next?: string): void =>
      this.#node.refuse(id, ERROR_CODE.membershipChangeImpossible, why, next);
    const { config } = mesh.log;
    if (mesh.log.isVoter(member.text) && mesh.ledger.approvers.heard.has(member.text))
      return refuse(
        `${member.name} is a voter already`,
        `To change whether it is a witness, run \`robonet voters remove ${member.name}\` and add it again.`,
      );
    if (!mesh.log.isVoter(member.text) && config.voters.length >= CONFIG_LIMITS.votersMax)
      return refuse(`the mesh has ${config.voters.length} voters; it can have 1 to ${CONFIG_LIMITS.votersMax}`);
    if (mesh.isRemote(member.text))
      return refuse(`${member.name} is a remote device and cannot vote`, 'Choose a node at the main site.');
    if (effectiveRole(member) === 'quarantine' || member.role === 'observer')
      return refuse(`${member.name} is ${effectiveRole(member)} and cannot vote`);
    if (member.text !== this.#node.self.text && this.#deps.presence.livenessOf(member.text) !== 'up')
      return refuse(`${member.name} cannot be reached now; an offline voter would weaken the quorum`);
    if (this.#deps.fence.isApart(member.text))
      return refuse(`${member.name} follows a different set of voters; run \`robonet status\` there for the fix`);
    // Make a laptop, an edge node or a weak machine a witness, because automatic selection would take an ordinary vote
    // away from it.
    const capabilities =
      member.text === this.#node.self.text
        ? this.#node.facts.capabilities
        : this.#node.peers.get(member.text)?.capabilities;
    this.#order(id, 'voter-add', writeVoteArgs(witness || givesWay(traitsOf(capabilities))), member);
  }

  remove(id: number, who: string, mesh: MeshState): void {
    const member = mesh.find(who);
    if (member === undefined) return this.#node.refuse(id, ERROR_CODE.unknownMember, `no member is called "${who}"`);
    const { voters } = mesh.log.config;
    if (!mesh.log.isServer(member.text))
      return this.#node.refuse(
        id,
        ERROR_CODE.membershipChangeImpossible,
        `${member.name} is not a voter`,
        '`robonet voters` lists the voters.',
      );
    if (voters.length === 1 && voters[0] === member.text)
      return this.#node.refuse(
        id,
        ERROR_CODE.membershipChangeImpossible,
        `${member.name} is the only voter: the mesh would be read-only without it`,
        'First run `robonet voters add NODE`.',
      );
    // A user's removal is permanent: automatic selection does not undo it (C-39).
    this.#order(id, 'voter-remove', writeVoteArgs(true), member);
  }

  #order(
    id: number,
    operation: 'voter-add' | 'voter-remove',
    args: Uint8Array,
    { aid, text, name, fingerprint }: Member,
  ): void {
    this.#deps.requests.order(id, { operation, args, targets: [aid] }, { aid: text, name, fingerprint });
  }

  /** After an approved voter change, the leader updates the Raft configuration. */
  #onApproved(effects: readonly ApprovalEffect[]): void {
    const isOurs = effects.some((effect) => effect.kind === 'done' && OURS.has(effect.state.order.operation));
    if (isOurs) this.#wakeAt = this.#node.now.mono;
  }

  get wakeAt(): Millis {
    return this.#wakeAt;
  }

  /** Applies one change at a time until the configuration matches the approved voters. This also resumes a failed leader's work. */
  tick(): void {
    const { mesh, now } = this.#node;
    if (now.mono < this.#wakeAt) return;
    this.#wakeAt = NEVER;
    const change = mesh === null ? null : nextChange(mesh);
    if (mesh === null || change === null) return;
    this.#wakeAt = now.mono + LIMITS.voterChangeMs;
    if (!mesh.log.decides) return;
    const goOn = (failed: Refusal | undefined): void => {
      if (failed === undefined) this.#wakeAt = this.#node.now.mono;
    };
    const member = change.kind === 'add-learner' ? mesh.member(change.id) : undefined;
    if (member === undefined) return this.#deps.proposals.change(change, goOn);
    this.#deps.proposals.introduce(member.aid, mesh, (failed) => {
      if (failed === undefined) this.#deps.proposals.change(change, goOn);
    });
  }

  /** Handles a Raft event. */
  #onEvent(event: ConsensusEvent): void {
    const name = (text: string): string => this.#node.nameOf(text);
    switch (event.kind) {
      case 'leader-changed': {
        const { leader, term } = event;
        this.#wakeAt = this.#node.now.mono;
        // A sole voter's elections are not reported.
        if (leader === null || this.#node.mesh?.log.config.voters.length === 1) return;
        if (leader === this.#node.self.text) {
          this.#deps.rotations.sealKnown();
          this.#deps.bans.banConvicted();
        }
        return this.#node.event('LEADER_CHANGED', 'notice', `${name(leader)} leads term ${term}`, leader, null, {
          term,
        });
      }
      case 'stepped-down':
        return this.#node.event(
          'LEADER_STEPPED_DOWN',
          'notice',
          `this node no longer leads term ${event.term}: ${event.why}`,
          this.#node.self.text,
          null,
          {
            term: event.term,
          },
        );
      case 'configuration': {
        const names = event.voters.map(name).join(', ');
        return this.#node.event(
          'VOTERS_CHANGED',
          'notice',
          `voters are ${names}; ${event.quorum} of ${event.voters.length} must agree`,
          null,
          null,
          {
            voters: event.voters.length,
            quorum: event.quorum,
          },
        );
      }
      case 'change-waits':
        return this.#node.event('VOTERS_WAIT', 'warning', `${name(event.id)}: ${event.why}`, event.id, null);
      case 'damaged':
        return this.#node.event(
          'VOTER_DAMAGED',
          'critical',
          `this node lost durable consensus state and does not vote until the mesh restores it: ${event.why}`,
          this.#node.self.text,
          null,
        );
      case 'restored':
        return this.#node.event(
          'VOTER_RESTORED',
          'notice',
          "the mesh has restored this node's log; it votes again once it has caught up",
          this.#node.self.text,
          null,
        );
      case 'discarded':
        return this.#node.event(
          'LEDGER_DISCARDED',
          'warning',
          `uncommitted entries ${event.from} to ${event.through} were replaced by a new leader`,
          null,
          null,
          {
            from: event.from,
            through: event.through,
          },
        );
      case 'voted-twice':
        return this.#onVotedTwice(event.voter, event.votes);
      case 'peer-misbehaved':
        return this.#node.incident(
          'CONSENSUS_REFUSED',
          'warning',
          `${name(event.from)}: ${event.why}; it was ignored`,
          event.from,
          event.from,
        );
      case 'release-reserve':
        return this.#node.event(
          'VOTER_DISK_FULL',
          'critical',
          "this node's disk is full: it cannot lead or vote until space is freed",
          this.#node.self.text,
          null,
        );
      case 'snapshot-refused':
        return this.#onSnapshotRefused(event.index, event.why);
      case 'history-covered':
        return this.#node.event(
          'LEDGER_FORKED',
          'critical',
          `${name(event.from)} holds another history of the mesh, which diverged before the oldest entry that either node still has. On the node whose history should be discarded, run \`robonet voters follow NODE\` with the name of the other`,
          event.from,
          null,
        );
      case 'state-diverged':
        return this.#node.event(
          'LEDGER_DIVERGED',
          'critical',
          `this node's state at log entry ${event.index} differs from the majority's; restart it, and if this recurs, replace its memory`,
          null,
          null,
          { entry: event.index },
        );
      case 'lease-voided':
      case 'recovered':
      case 'snapshot-installed':
      case 'snapshot-taken':
      case 'transfer-ended':
        return;
    }
  }

  /** Reports a refused snapshot once, although the leader offers it with every heartbeat. */
  #onSnapshotRefused(entry: number, why: string): void {
    const text = `a snapshot of the mesh log at entry ${entry} was rejected: ${why}`;
    if (text !== this.#lastRefusal) this.#node.event('SNAPSHOT_REFUSED', 'warning', text, null, null, { entry });
    this.#lastRefusal = text;
  }

  /** Handles two votes that a voter signed in one incarnation and term, which prove equivocation (C-21, H-38). */
  #onVotedTwice(voter: ServerId, [first, second]: readonly [SignedVote, SignedVote]): void {
    if (this.#deps.evidence.proofOf(voter) !== undefined) return;
    const established = this.#node.peers.get(voter)?.established;
    const why = `it signed two votes in term ${first.term}`;
    if (established != null && this.#deps.evidence.found('statement', established, [first.object, second.object], why))
      return;
    // A signature by a key that has since been rotated proves nothing.
    this.#node.event(
      'VOTED_TWICE',
      'warning',
      `${this.#node.nameOf(voter)} has signed two votes in term ${first.term}`,
      voter,
      null,
      { term: first.term },
    );
  }
}

/**
 * Returns the next change that brings the Raft configuration towards the approved voters and quorum, or null if none is
 * needed.
 */
function nextChange({ ledger, log }: MeshState): ConfigChange | null {
  const { config } = log;
  const { granted, witnesses } = ledger.approvers;
  const missing = [...granted].find((id) => !log.isServer(id));
  if (missing !== undefined)
    return { kind: 'add-learner', id: missing, promote: true, witness: witnesses.has(missing) };
  const surplus = serversOf(config).find((id) => !granted.has(id));
  if (surplus !== undefined) return { kind: 'remove', id: surplus };
  const quorum = ledger.approvals.quorums.get(LOG_QUORUM) ?? null;
  return quorum === config.quorum || quorumFault(quorum, config.voters.length) !== undefined
    ? null
    : { kind: 'set-quorum', quorum };
}
