/** Limits of the history protocol. */
import { MINUTE } from '#core/time/time.ts';

export const HCTH_LIMITS = {
  /** The most key events in one handshake payload; a longer key log is named by its digest and fetched. */
  establishmentEventsMax: 8,
  /**
   * The most events in one identity's key log, counting its inception and its rotations; a longer log is refused
   * (`IDENTITY_BAD`).
   */
  establishmentLogEventsMax: 64,
  /** The largest body of a signed object; a larger body is refused before it is decoded. */
  signedBodyBytesMax: 2_048,
  /** The largest proof of equivocation, which fits a key log of full length and two signed objects. */
  proofBytesMax: 32_768,
  /** The largest identity conflict notice; a larger notice is not read. */
  noticeBytesMax: 16_384,
  /** The most MAC addresses per machine in an identity conflict notice; further addresses are left out. */
  holderMacsMax: 4,
  /**
   * The most past positions of a link that are kept per direction to check acknowledgements; older positions cannot be
   * checked.
   */
  ringPositionsMax: 1_024,
  /** The number of frames on a link after which a checkpoint is due. */
  checkpointFramesMax: 1_024,
  /** The number of bytes on a link after which a checkpoint is due. */
  checkpointBytesMax: 16 * 1_024 * 1_024,
  /** The length of a slot, which is the time after which a checkpoint is due. */
  slotMs: MINUTE,
  /**
   * The number of slots for which an issued challenge stays fresh. Echoing an older challenge earns no trust and costs
   * none.
   */
  challengeSlotsFresh: 2,
  /** The most issued challenges that are remembered, to distinguish a stale echo from one that was never issued. */
  challengesRememberedMax: 64,
  /**
   * The most verified checkpoints kept in memory per peer to detect contradictions; the newest two are also on disk.
   */
  checkpointsRememberedMax: 32,
  /** The number of restarts with lost frames that cost a peer no trust within 24 hours. */
  declaredLossesFree: 6,
  /** The longest candidate identity in a vote; a longer one makes the vote invalid. */
  candidateBytesMax: 80,
  /** The most of its own signed statements that a node stores; older statements are replaced by a signed digest. */
  statementsMax: 1_024,
  /**
   * The most of its own statements that a node remembers across incarnations to detect a clone, about a week of
   * checkpoint roots. An older statement counts as unknown, not as forged.
   */
  statementsRememberedMax: 1_024,
  /** Drift between the wall and monotonic clocks above which the process counts as suspended or snapshotted, and starts a new incarnation. */
  clockJumpMsMax: 5_000,
  /** The amount added to the highest known incarnation number if the node's own stored number cannot be read. */
  incarnationUnreadableStep: 1_000,
  /** The highest incarnation number, which fits in 32 bits; larger numbers are refused. */
  incarnationMax: 0xffff_ffff,
  /** Largest valid link position; 142,000 years at a thousand frames per second. */
  sequenceMax: 2 ** 52,
  /**
   * How long an incarnation that began after a disk restore must run before it acts on a peer's unsigned claim. The
   * time doubles for each consecutive restore.
   */
  hearsayWaitMsMin: 5_000,
  /** The longest time that an incarnation must run before it acts on a peer's unsigned claim. */
  hearsayWaitMsMax: 3_600_000,
} as const;
