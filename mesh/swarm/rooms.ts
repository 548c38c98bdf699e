/**
 * The rooms of a node: one page that shows how it hangs together. What each may ask of the others stands in `doors/`: types only, so that rooms need not import each other.
 */
import type { AdmissionDoor, DepartureDoor, JoiningDoor, LobbyDoor, SecretDoor } from './doors/admission.ts';
import type { ApprovalDoor, EndorsementDoor, LeaderWatchDoor, OrderDoor, TurnDoor } from './doors/approvals.ts';
import type { ContestDoor, EvidenceDoor, SettlementDoor } from './doors/evidence.ts';
import type { HistoryDoor, IdentityDoor, PastDoor, RecheckDoor, SelfDoor, StatementDoor } from './doors/history.ts';
import type { ConnectionDoor, HandshakeDoor, LinkDoor, MemberDoor, PresenceDoor, SplitDoor, TopologyDoor } from './doors/links.ts';
import type { DecisionDoor, ForkDoor, ForwardDoor, GrowthDoor, LedgerDoor, ScoreDoor, VersionDoor, VoterDoor } from './doors/log.ts';
import type { FenceDoor, FollowDoor, RepairDoor } from './doors/repair.ts';
import type { CallDoor, CommandDoor, GossipDoor, ViewDoor } from './doors/talk.ts';
import type { StoreReplica } from '#mesh/store/replica.ts';

/** All rooms of a node, by what others may ask of them. */
export interface Rooms {
  readonly connections: ConnectionDoor;
  readonly handshakes: HandshakeDoor;
  readonly history: HistoryDoor;
  readonly selves: SelfDoor;
  readonly identities: IdentityDoor;
  readonly evidence: EvidenceDoor;
  readonly contests: ContestDoor;
  readonly settlements: SettlementDoor;
  readonly links: LinkDoor;
  readonly presence: PresenceDoor;
  readonly topology: TopologyDoor;
  readonly calls: CallDoor;
  readonly splits: SplitDoor;
  readonly gossip: GossipDoor;
  readonly statements: StatementDoor;
  readonly past: PastDoor;
  readonly rechecks: RecheckDoor;
  readonly admission: AdmissionDoor;
  readonly lobby: LobbyDoor;
  readonly joining: JoiningDoor;
  readonly ledger: LedgerDoor;
  readonly forks: ForkDoor;
  readonly fences: FenceDoor;
  readonly repairs: RepairDoor;
  readonly follows: FollowDoor;
  readonly store: StoreReplica;
  readonly decisions: DecisionDoor;
  readonly forwards: ForwardDoor;
  readonly secrets: SecretDoor;
  readonly scores: ScoreDoor;
  readonly growth: GrowthDoor;
  readonly versions: VersionDoor;
  readonly voters: VoterDoor;
  readonly orders: OrderDoor;
  readonly approvals: ApprovalDoor;
  readonly endorsements: EndorsementDoor;
  readonly turns: TurnDoor;
  readonly leaderWatch: LeaderWatchDoor;
  readonly departures: DepartureDoor;
  readonly members: MemberDoor;
  readonly views: ViewDoor;
  readonly commands: CommandDoor;
}
