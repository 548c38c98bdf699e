/** Bounds of one node's composition. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const SWARM_LIMITS = {
  /** Deadlines of calls are looked at this often. */
  callSweepMs: 250,
  /** Calls that handlers work on at one time, of all peers and of one; above, ERR `BUSY`. */
  servingMax: 4_096,
  servingPerPeerMax: 512,
  /** How long a second holder of an identity gives the first one to answer a challenge (R4). */
  conflictProbeMs: 2 * SECOND,
  /** Frames of one peer within such a time are one sign of life. */
  heardMs: 100,
  /** A link over which something was asked and nothing came for so long is given up, and dialled anew. */
  silentLinkMs: 8 * SECOND,
  /** After a split: nobody returned for so long, and the account of it is complete. */
  splitSettlesMs: 10 * SECOND,
  /** Decisions, refusals and dropped entries told of one split, the newest of each; members named in it. */
  deedsMax: 24,
  splitNamesMax: 32,
  /** Own facts are repeated this often even when unchanged, to one member in turn, with the addresses of so many others. */
  factsRepeatMs: MINUTE,
  addressesRepeatedMax: 3,
  /** Labels of one node that the others are told. */
  labelsMax: 16,
  /** Capabilities of one node as gossip; skills and labels beyond that are left out, and its status names them. */
  factsBytesMax: 3_072,
  /** On average, the leader logs a new name of one member at most this often. */
  renameMsMin: 10 * MINUTE,
  /** Renames in a row before that limit applies, so that a typo can be corrected. */
  renameBurst: 5,
  /** Identities whose addresses are remembered as heard; above, all are heard anew. */
  addressBooksMax: 2_048,
  /** A peer's own addresses as told by itself. */
  addressesMax: 8,
  /** A join that is not through by then is reported as not found; the node goes on looking. */
  joinMsMax: 30 * SECOND,
  /** How much longer a join waits while voters answer with retry-after. */
  joinQueueMsMax: 3 * MINUTE,
  /** After joining, the answer waits so long for the ledger that lists this node. */
  firstLedgerMsMax: 3 * SECOND,
  /** Alarms about invitations remembered, so that each is raised once. */
  alarmsMax: 1_024,
  /** A session whose key was replaced ends after so long, unless the member says goodbye by itself, as it does. */
  supersededMs: 2 * SECOND,
  /** Establishment events sent to one link within such a time; further EST_FETCH are not answered. */
  establishmentServedMax: 256,
  establishmentServedMs: MINUTE,
  /** Old keys reported, each once per identity, rotation and source; then all are forgotten. */
  oldKeysMax: 256,
  /** A root over all link heads is signed this often. */
  statementRootMs: 10 * MINUTE,
  /** Who brings an entry under a key of the voter that is not known here has so long to show the voter's log. */
  voterKeyMsMax: 3 * SECOND,
  /** A decision that is not applied by then is answered as not known. */
  decisionMsMax: 10 * SECOND,
  /** Decisions on waiting requests, and outcomes that the log does not have yet, are told again this often. */
  approvalRepeatMs: 5 * SECOND,
  /** A leader that has kept a request, or enough approvals, out of the log for so long is not followed … */
  leaderSlowMs: 2 * MINUTE,
  /** … for so long: another one can be elected in the longest election timeout twice. */
  leaderIgnoredMs: 12 * SECOND,
  /** An approved change of who votes that could not be made is tried again after so long. */
  voterChangeMs: 2 * SECOND,
  /** Decisions waiting for a quorum at one node; more are refused. */
  decisionsMax: 256,
  /** A voter looks this often whether its scores have moved, for the log. */
  scoreReportMs: 10 * MINUTE,
  /** The leader looks this often whether somebody should have a vote, or no longer. */
  growthMs: 10 * SECOND,
  /** Commands of one member that the leader carries out at once, and then per minute: each may be an entry of the log, which is kept for ever. More are refused. */
  commandsBurst: 256,
  commandsPerMinute: 30,
  /** A command that nobody could be asked for is tried again after so long. */
  forwardRetryMs: 200,
  /** Keys of invitations in one message between voters; more take further messages. */
  secretsPerMessageMax: 32,
  /** A voter that lacks entries decides nothing for so long, to be given them back. */
  catchUpMs: 10 * SECOND,
  /** Closed identities in a status, the newest; the ledger remembers all. */
  closedShownMax: 64,
  /** Proofs and notices that one peer may have looked at; more are dropped, and told again on the next link. */
  proofsPerSecond: 1,
  proofsBurst: 16,
  /** Digests of proofs and notices remembered, so that each is looked at once; above, all are forgotten. */
  proofsSeenMax: 4_096,
  /** Proofs told on a new link. */
  proofsSentMax: 32,
  /** Pieces of evidence about one peer that `trust PEER` shows, the newest; the others are on the disk. */
  evidenceShownMax: 16,
  /** Reports of damage in its own history that a node repeats on every new link, the newest. */
  reportsSentMax: 4,
  /** A node that starts degraded signs nothing but handshakes until a peer has been reached, or for so long. */
  listenMs: 10 * SECOND,
  /** Identities on two machines that are kept track of; further ones only stand in the trust of those who saw them. */
  conflictsMax: 64,
  /** First and longest time for which a peer that broke the protocol is turned away; doubled with each violation in a day. */
  violationPauseMsMin: 10 * SECOND,
  violationPauseMsMax: HOUR,
  /** Longest name of a node or a mesh. */
  nameCharactersMax: 63,
  /** Lifetime and uses an invitation may have. */
  invitationMsMin: MINUTE,
  invitationMsMax: 30 * 24 * HOUR,
  invitationUsesMax: 100,
  /** Peer records are offered to the disk this often. */
  flushMs: MINUTE,
  /** … and only this often while no link carried more frames than an idle mesh makes: up to 50, 130 where members are reached through others, and 200 more for the leader's heartbeats. */
  flushIdleMs: 5 * MINUTE,
  idleFramesPerMinuteMax: 350,
} as const;
