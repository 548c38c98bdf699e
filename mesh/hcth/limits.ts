/** Limits of the history protocol. */
import { MINUTE } from '#core/time/time.ts';

export const HCTH_LIMITS = {
  /** Establishment events in one handshake payload; a longer log is named by digest and fetched. */
  establishmentEventsMax: 8,
  /** Key rotations of one identity; a longer log is refused (`IDENTITY_BAD`). */
  establishmentLogEventsMax: 64,
  /** Bytes of one signed body; larger ones are refused before they are decoded. */
  signedBodyBytesMax: 2_048,
  /** Bytes of a proof of equivocation; an establishment log of full length and two objects fit. */
  proofBytesMax: 32_768,
  /** Bytes of an identity conflict notice; a larger one is not read. */
  noticeBytesMax: 16_384,
  /** Hardware addresses per machine in that notice; further ones are left out. */
  holderMacsMax: 4,
  /** Link positions kept per direction to check acknowledgements; older ones are `unknown`. */
  ringPositionsMax: 1_024,
  /** Frames after which a checkpoint is due. */
  checkpointFramesMax: 1_024,
  /** Bytes after which a checkpoint is due. */
  checkpointBytesMax: 16 * 1_024 * 1_024,
  /** Time after which a checkpoint is due: one slot. */
  slotMs: MINUTE,
  /** Slots for which an issued challenge stays fresh; an older one is stale (no credit, no penalty). */
  challengeSlotsFresh: 2,
  /** Issued challenges remembered to tell "stale" from "never issued". */
  challengesRememberedMax: 64,
  /** Verified checkpoints kept in memory per peer to detect contradictions; the newest two are also on disk. */
  checkpointsRememberedMax: 32,
  /** Declared losses forgiven in a window of 24 h. */
  declaredLossesFree: 6,
  /** Bytes of a candidate's name in a vote; a longer one makes the vote invalid. */
  candidateBytesMax: 80,
  /** Own statements kept; older ones are pruned behind a seal. */
  statementsMax: 1_024,
  /** The node's own statements remembered across incarnations (a week of roots), to detect a clone. An older one counts as unknown, not forged. */
  statementsRememberedMax: 1_024,
  /** Drift between the wall and monotonic clocks above which the process counts as suspended or snapshotted, and starts a new incarnation. */
  clockJumpMsMax: 5_000,
  /** Added to the highest known incarnation if the node's own cannot be read. */
  incarnationUnreadableStep: 1_000,
  /** Incarnations fit in 32 bits; larger ones are refused. */
  incarnationMax: 0xffff_ffff,
  /** Largest valid link position; 142,000 years at a thousand frames per second. */
  sequenceMax: 2 ** 52,
  /** Time that an incarnation started by `restore` must last before it acts on a peer's unsigned claim; it doubles for each one in a row. */
  hearsayWaitMsMin: 5_000,
  /** Upper bound of the time that starts at `hearsayWaitMsMin`. */
  hearsayWaitMsMax: 3_600_000,
} as const;
