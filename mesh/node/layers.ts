/**
 * Builds a node's components from the bottom up. Each component receives only components built before it. Hooks are the
 * few synchronous checks that a component needs from a higher layer; they are never called during construction.
 */
import type { Millis } from '#core/time/time.ts';
import { Admissions } from '#mesh/node/admission/admissions.ts';
import { ConflictResolver } from '#mesh/node/admission/conflict-resolver.ts';
import { Departures } from '#mesh/node/admission/departures.ts';
import { Founding } from '#mesh/node/admission/founding.ts';
import { HandshakeChecks } from '#mesh/node/admission/handshake-checks.ts';
import { InvitationSecrets } from '#mesh/node/admission/invitation-secrets.ts';
import { Joining } from '#mesh/node/admission/joining.ts';
import { LobbyProtocol } from '#mesh/node/admission/lobby-protocol.ts';
import { ApprovalRequests } from '#mesh/node/approvals/approval-requests.ts';
import { Approver } from '#mesh/node/approvals/approver.ts';
import { ConvictionBans } from '#mesh/node/approvals/conviction-bans.ts';
import { Endorsements } from '#mesh/node/approvals/endorsements.ts';
import { LeaderWatch } from '#mesh/node/approvals/leader-watch.ts';
import { Rollout } from '#mesh/node/approvals/rollout.ts';
import { ConflictResolutions } from '#mesh/node/history/conflict-resolutions.ts';
import { EvidenceRegistry } from '#mesh/node/history/evidence-registry.ts';
import { HistoryAudit } from '#mesh/node/history/history-audit.ts';
import { IdentityConflicts } from '#mesh/node/history/identity-conflicts.ts';
import { KeyRotations } from '#mesh/node/history/key-rotations.ts';
import { KnownCopies } from '#mesh/node/history/known-copies.ts';
import { LinkHistory } from '#mesh/node/history/link-history.ts';
import { Penalties } from '#mesh/node/history/penalties.ts';
import { RecordRecheck } from '#mesh/node/history/record-recheck.ts';
import { SelfEvidence } from '#mesh/node/history/self-evidence.ts';
import { Statements } from '#mesh/node/history/statements.ts';
import { Connections } from '#mesh/node/links/connections.ts';
import { GossipRouter } from '#mesh/node/links/gossip-router.ts';
import { Links } from '#mesh/node/links/links.ts';
import { MemberTracker } from '#mesh/node/links/member-tracker.ts';
import { PeerAccess } from '#mesh/node/links/peer-access.ts';
import { Presence } from '#mesh/node/links/presence.ts';
import { Rpc } from '#mesh/node/links/rpc.ts';
import { Topology } from '#mesh/node/links/topology.ts';
import { CommandForwarder } from '#mesh/node/log/command-forwarder.ts';
import { ForkHandler } from '#mesh/node/log/fork-handler.ts';
import { KeyExchange } from '#mesh/node/log/key-exchange.ts';
import { LogReplica } from '#mesh/node/log/log-replica.ts';
import { MembershipChanges } from '#mesh/node/log/membership-changes.ts';
import { NameSync } from '#mesh/node/log/name-sync.ts';
import { PartitionRecorder } from '#mesh/node/log/partition-recorder.ts';
import { Proposals } from '#mesh/node/log/proposals.ts';
import { RepairFence } from '#mesh/node/log/repair-fence.ts';
import { createStoreReplica } from '#mesh/node/log/store-host.ts';
import { VersionGate } from '#mesh/node/log/version-gate.ts';
import { CircuitEnds } from '#mesh/node/relay/circuit-ends.ts';
import { Circuits } from '#mesh/node/relay/circuits.ts';
import { DeviceReports } from '#mesh/node/relay/device-reports.ts';
import { EntryPoints } from '#mesh/node/relay/entry-points.ts';
import { JoinForwarder } from '#mesh/node/relay/join-forwarder.ts';
import { RelayDialer } from '#mesh/node/relay/relay-dialer.ts';
import { RelayServer } from '#mesh/node/relay/relay-server.ts';
import { Uplink } from '#mesh/node/relay/uplink.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import { LogAdoption } from '#mesh/node/voters/log-adoption.ts';
import { QuorumRepair } from '#mesh/node/voters/quorum-repair.ts';
import { ScoreReporter } from '#mesh/node/voters/score-reporter.ts';
import { VoterChanges } from '#mesh/node/voters/voter-changes.ts';
import { VoterSelection } from '#mesh/node/voters/voter-selection.ts';
import type { StoreReplica } from '#mesh/store/replica.ts';
import { CommandRouter } from './command-router.ts';
import { NodeHost } from './node-host.ts';
import { StatusViews } from './status-views.ts';

/** A component with timed work. Without `wakeAt` it runs whenever the node ticks. */
interface Timer {
  readonly wakeAt?: Millis;
  tick(): void;
}

/** The components that receive the node's inputs. */
export interface Layers {
  readonly access: PeerAccess;
  readonly presence: Presence;
  readonly members: MemberTracker;
  readonly gossip: GossipRouter;
  readonly rpc: Rpc;
  readonly connections: Connections;
  readonly ends: CircuitEnds;
  readonly entries: EntryPoints;
  readonly replica: LogReplica;
  readonly partitions: PartitionRecorder;
  readonly forwarder: CommandForwarder;
  readonly names: NameSync;
  readonly store: StoreReplica;
  readonly keys: KeyExchange;
  readonly evidence: EvidenceRegistry;
  readonly statements: Statements;
  readonly audit: HistoryAudit;
  readonly rotations: KeyRotations;
  readonly conflicts: IdentityConflicts;
  readonly rechecks: RecordRecheck;
  readonly secrets: InvitationSecrets;
  readonly joining: Joining;
  readonly lobby: LobbyProtocol;
  readonly departures: Departures;
  readonly views: StatusViews;
  readonly growth: VoterSelection;
  readonly commands: CommandRouter;
  /** The components with timed work, in the order in which they are ticked. */
  readonly timers: readonly Timer[];
}

export function createLayers(node: NodeContext): Layers {
  // links
  const access = new PeerAccess(node);
  const presence = new Presence(node);
  const members = new MemberTracker(node, { access, presence });
  const links = new Links(node, { access, presence, members });
  const gossip = new GossipRouter(node, { presence, members, links });
  const topology = new Topology(
    node,
    { presence, links, gossip },
    {
      mayDial: () => departures.mayDial,
      isIdle: (member) => rpc.table.isIdle(member),
      isCarrier: (peer) => uplink.watches(peer) || (peer.session !== null && circuits.carriesAny(peer.session)),
      watcher: () => uplink.watcher,
      hasNoRelay: (peer) => relays.hasFailed(peer),
    },
  );
  const rpc = new Rpc(node, { access, links, topology });
  const connections = new Connections(
    node,
    { presence, links, rpc },
    { joinAttempt: () => joining.joiner, sessionHost: () => host },
  );

  // relay
  const circuits = new Circuits(node, { links, gossip });
  const server = new RelayServer(node, circuits);
  circuits.message.on((from, message) => server.onMessage(from, message));
  const ends = new CircuitEnds(node, { circuits, connections });
  const joins = new JoinForwarder(node, { circuits, connections });
  const uplink = new Uplink(node, { links, circuits });
  const reports = new DeviceReports(node, { presence, links, circuits, uplink });
  const relays = new RelayDialer(
    node,
    { presence, links, circuits, ends, uplink, reports },
    { mayDial: () => departures.mayDial },
  );
  const entries = new EntryPoints(node, { members, links, connections, uplink }, { joinAttempt: () => joining.joiner });

  // log
  const replica = new LogReplica(
    node,
    { access, presence, members },
    {
      isDisputed: (member) => conflicts.isDisputed(member),
      signVote: (vote) => statements.say('vote', vote),
      signedCommitIndex: () => statements.ledgerExpected(),
    },
  );
  const membership = new MembershipChanges(node, { access, members, replica });
  const keys = new KeyExchange(node, { links, gossip, replica });
  const partitions = new PartitionRecorder(node, { presence, rpc, replica });
  const fence = new RepairFence(
    node,
    { links, replica },
    {
      isDisputed: (member) => conflicts.isDisputed(member),
      isIgnored: (member) => leaderWatch.ignores(member),
      takeCopy: (from, part) => adoption.onPart(from, part),
    },
  );
  const proposals = new Proposals(node, { presence, replica, fence }, { keyRefusal: () => rotations.superseded });
  const forwarder = new CommandForwarder(
    node,
    { access, rpc, replica, partitions, proposals },
    {
      hostOf: (command) => admission.hostOf(command),
      execute: (id, command, by) => commands.onCommand(id, command, by),
    },
  );
  const forks = new ForkHandler(
    node,
    { members, links, replica },
    { isDisputed: (member) => conflicts.isDisputed(member) },
  );
  const names = new NameSync(node, { gossip, replica, proposals });
  const versions = new VersionGate(node, { replica, proposals });
  const store = createStoreReplica(node, { access, replica, fence, proposals });

  // history
  const penalties = new Penalties(node, { access, links });
  const evidence = new EvidenceRegistry(node, { links, gossip, replica, penalties });
  const statements = new Statements(
    node,
    { links, gossip, evidence },
    { acceptReport: (peer, object, statement) => audit.onReport(peer, object, statement) },
  );
  const audit = new HistoryAudit(node, { access, links, penalties, evidence, statements });
  const rotations = new KeyRotations(node, { access, members, links, replica, proposals, evidence });
  const copies = new KnownCopies(node);
  const conflicts = new IdentityConflicts(node, { access, links, gossip, penalties, rotations, copies });
  const resolutions = new ConflictResolutions(node, { access, replica, forks, copies, conflicts });
  const rechecks = new RecordRecheck(node);
  const selfEvidence = new SelfEvidence(node, {
    links,
    replica,
    evidence,
    statements,
    audit,
    rotations,
    conflicts,
    resolutions,
    rechecks,
  });
  const history = new LinkHistory(node, {
    access,
    links,
    penalties,
    evidence,
    rotations,
    conflicts,
    resolutions,
    rechecks,
    selfEvidence,
  });

  // approvals
  const requests = new ApprovalRequests(node, { presence, replica, keys, proposals, forwarder });
  const endorsements = new Endorsements(node, { gossip, proposals });
  const approver = new Approver(
    node,
    { access, presence, links, gossip, replica, keys, proposals, evidence, conflicts, requests, endorsements },
    { mayVote: (member) => growth.mayVote(member) },
  );
  const rollout = new Rollout(node, {
    gossip,
    rpc,
    replica,
    proposals,
    evidence,
    statements,
    conflicts,
    requests,
    endorsements,
  });
  const leaderWatch = new LeaderWatch(node, { gossip, requests, approver });
  const bans = new ConvictionBans(node, { replica, evidence, requests });

  // voters
  const voters = new VoterChanges(node, { presence, replica, fence, proposals, evidence, rotations, requests, bans });
  const scores = new ScoreReporter(node, { proposals });
  const growth = new VoterSelection(node, { access, presence, fence, requests });
  const repairs = new QuorumRepair(node, { presence, replica, fence, proposals, rotations, bans });
  const adoption = new LogAdoption(node, { replica, fence, proposals, conflicts });

  // admission
  const secrets = new InvitationSecrets(node, { links, gossip, replica, conflicts });
  const joining = new Joining(node, { links, connections, entries, replica });
  const founding = new Founding(node, { replica, proposals, joining });
  const admission = new Admissions(node, {
    access,
    links,
    gossip,
    connections,
    replica,
    membership,
    proposals,
    history,
    requests,
    secrets,
  });
  const lobby = new LobbyProtocol(node, { members, links, joining, admission });
  const handshakes = new HandshakeChecks(node, {
    members,
    connections,
    rpc,
    joins,
    evidence,
    statements,
    rotations,
    resolutions,
    history,
    secrets,
    joining,
    admission,
  });
  const resolver = new ConflictResolver(node, { replica, proposals, copies, conflicts, requests });
  const departures = new Departures(
    node,
    { presence, rpc, proposals, evidence, conflicts, requests },
    { describe: (peer) => views.nodeView(peer) },
  );

  // above all layers
  const views = new StatusViews(node, {
    access,
    presence,
    connections,
    relays,
    forks,
    evidence,
    statements,
    conflicts,
    approver,
    repairs,
    joining,
    admission,
  });
  const commands = new CommandRouter(node, {
    links,
    topology,
    proposals,
    forwarder,
    versions,
    store,
    keys,
    rotations,
    requests,
    endorsements,
    approver,
    voters,
    repairs,
    adoption,
    joining,
    founding,
    admission,
    resolver,
    departures,
    views,
  });
  const host = new NodeHost(node, { links, rpc, evidence, rotations, resolutions, handshakes });

  const timers = [
    connections,
    access,
    presence,
    members,
    links,
    gossip,
    rpc,
    partitions,
    fence,
    proposals,
    forwarder,
    versions,
    statements,
    rotations,
    history,
    requests,
    endorsements,
    approver,
    rollout,
    leaderWatch,
    voters,
    scores,
    growth,
    adoption,
    joining,
    admission,
    departures,
    ends,
    joins,
    entries,
    uplink,
    reports,
    topology,
    relays,
  ];
  return {
    access,
    presence,
    members,
    gossip,
    rpc,
    connections,
    ends,
    entries,
    replica,
    partitions,
    forwarder,
    names,
    store,
    keys,
    evidence,
    statements,
    audit,
    rotations,
    conflicts,
    rechecks,
    secrets,
    joining,
    lobby,
    departures,
    views,
    growth,
    commands,
    timers,
  };
}
