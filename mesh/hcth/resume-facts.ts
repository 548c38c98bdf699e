/** Compares this node's records of a peer with what the peer shows on reconnecting. resume-table.ts maps the resulting facts to a decision. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Position, ResumeBlock } from '#mesh/wire/message.ts';
import { type Boot, bootDigest, decodeBoot } from './boot-event.ts';
import {
  type Checkpoint,
  checkpointsConflict,
  compareCheckpoints,
  openCheckpoint,
  type OpenedCheckpoint,
} from './checkpoint.ts';
import type { KeyHistory } from './establishment.ts';
import type { Aid } from './identity-text.ts';
import { HCTH_LIMITS as LIMITS } from './limits.ts';
import type { SignedObject } from './signed-object.ts';

/** This node's records of the peer. */
export interface ResumeOurs {
  readonly self: KeyHistory;
  readonly peer: KeyHistory;
  /** Highest incarnation of the peer that was ever proved to us, and its nonce. */
  readonly known: { readonly incarnation: number; readonly nonce: Uint8Array } | null;
  /** The position of the last frame received from the peer; null if there is no record. */
  readonly received: Position | null;
  /** The peer's newest checkpoint that this node holds; null if there is none. */
  readonly peerCheckpoint: SignedObject | null;
  /**
   * Further checkpoints of the peer that this node has verified and still remembers. A contradiction of any of them
   * counts.
   */
  readonly remembered?: readonly OpenedCheckpoint[];
  /**
   * The peer's newest boot event that this node holds, which is shown as evidence to a peer that has lost its state.
   */
  readonly peerBoot: SignedObject | null;
  /** The result of probing the peer's earlier session; `unprobed` if that has not been done. */
  readonly earlier: EarlierSession;
  /** Whether the earlier session is only just being opened, because both ends dialled at once. */
  readonly simultaneous: boolean;
}

/** What a reconnecting peer presents about itself and the link. */
export interface ResumeTheirs {
  readonly incarnation: number;
  readonly nonce: Uint8Array;
  readonly block: ResumeBlock | null;
  /** The fields of the peer's boot event that refer to its previous boot. If they are absent, they are not checked. */
  readonly boot?: Pick<Boot, 'previousBoot' | 'establishmentHead' | 'why'>;
}

/** Whether the peer's earlier session is still open and responds. */
export type EarlierSession = 'none' | 'unprobed' | 'silent' | 'answers';

export interface ResumeFacts {
  /** How the peer's incarnation compares with the highest that this node knows for it. */
  readonly incarnation: 'unknown' | 'same' | 'newer' | 'older' | 'other-nonce';
  /** How the peer's sending position compares with what this node has received, within one incarnation. */
  readonly position: 'incomparable' | 'level' | 'ahead' | 'behind' | 'head-differs';
  readonly earlier: EarlierSession | 'simultaneous';
  /** Whether two of the peer's signed checkpoints are proven to contradict each other. */
  readonly conflict: 'none' | 'proven';
  /**
   * Whether this node's records of the peer are complete. `lost` means that this node's own signature shows that some
   * are missing.
   */
  readonly ourRecords: 'complete' | 'lost';
  /** Whether a restart gives up frames after the last checkpoint, not counting the closing frame. */
  readonly tail: 'covered' | 'declared-lost';
  /**
   * Whether the peer's new boot event refers to the boot event stored here. `not-named` means that it should and does
   * not, so the peer's log has lost or changed that event.
   */
  readonly past: 'named' | 'not-named';
}

/**
 * The result of comparing both sides' records of a link: the facts for the decision, and the verified objects behind
 * them.
 */
export interface ResumeComparison {
  readonly facts: ResumeFacts;
  /** Newest checkpoint of the peer that both sides can prove, and its bytes. */
  readonly common: { readonly checkpoint: Checkpoint; readonly object: SignedObject } | null;
  readonly proof: readonly SignedObject[];
  /**
   * Describes a checkpoint with an invalid signature in the peer's resume block, for which the peer is refused.
   * Undefined if there is none.
   */
  readonly forged: string | undefined;
}

/**
 * The number of frames after the last checkpoint when a link closes cleanly: only the frame that carried that
 * checkpoint.
 */
const FAREWELL_FRAMES = 1;

export function compareHistories(crypto: CryptoPort, ours: ResumeOurs, theirs: ResumeTheirs): ResumeComparison {
  const { self, peer, received } = ours;
  const held = opened(crypto, peer, self.aid, ours.peerCheckpoint);
  const claimedOwn = theirs.block?.ownCheckpoint ?? null;
  const claimedOurs = theirs.block?.peerCheckpoint ?? null;
  const shown = opened(crypto, peer, self.aid, claimedOwn);
  const acknowledgement = opened(crypto, self, peer.aid, claimedOurs);
  let forged: string | undefined;
  if (claimedOwn !== null && shown === null) forged = 'the checkpoint it calls its own is not signed by it';
  if (claimedOurs !== null && acknowledgement === null) forged = 'the checkpoint it calls ours is not signed by us';
  const conflict =
    shown === null
      ? undefined
      : [...(held === null ? [] : [held]), ...(ours.remembered ?? [])].find(({ checkpoint }) =>
          checkpointsConflict(checkpoint, shown.checkpoint),
        );
  const common = newer(held, shown);
  const incarnation = relateIncarnation(ours.known, theirs);
  const here =
    received !== null && received.incarnation === theirs.incarnation && bytesEqual(received.nonce, theirs.nonce)
      ? received
      : null;
  const acknowledged = acknowledgement?.checkpoint.acknowledged;
  const acknowledgesThisOne =
    acknowledged !== undefined &&
    acknowledged.incarnation === theirs.incarnation &&
    bytesEqual(acknowledged.nonce, theirs.nonce);
  return {
    facts: {
      incarnation,
      position: relatePosition(here, theirs.block?.sent ?? null),
      earlier: ours.simultaneous && ours.earlier !== 'none' ? 'simultaneous' : ours.earlier,
      conflict: conflict === undefined ? 'none' : 'proven',
      ourRecords: acknowledgesThisOne && acknowledged.sequence > (here?.sequence ?? 0) ? 'lost' : 'complete',
      tail: tailLost(received, common?.checkpoint ?? null) ? 'declared-lost' : 'covered',
      past: namesPast(crypto, ours, theirs) ? 'named' : 'not-named',
    },
    common,
    proof: conflict === undefined || shown === null ? [] : [conflict.object, shown.object],
    forged,
  };
}

/**
 * Returns why the sending position that a peer claims is invalid, or undefined if it is valid. It must belong to the
 * presented incarnation, and be in range.
 */
export function impossibleClaim({ incarnation, nonce, block }: ResumeTheirs): string | undefined {
  const sent = block?.sent ?? null;
  if (sent === null) return undefined;
  if (sent.incarnation !== incarnation || !bytesEqual(sent.nonce, nonce))
    return 'the position it claims is of another incarnation than its boot event';
  return sent.sequence > LIMITS.sequenceMax
    ? `the position ${sent.sequence} it claims exceeds ${LIMITS.sequenceMax}`
    : undefined;
}

function opened(crypto: CryptoPort, from: KeyHistory, to: Aid, object: SignedObject | null): OpenedCheckpoint | null {
  const checkpoint = object === null ? undefined : openCheckpoint(crypto, from, to, object);
  return checkpoint === undefined || object === null ? null : { checkpoint, object };
}

function newer(a: OpenedCheckpoint | null, b: OpenedCheckpoint | null): OpenedCheckpoint | null {
  if (a === null || b === null) return a ?? b;
  return compareCheckpoints(a.checkpoint, b.checkpoint) >= 0 ? a : b;
}

function relateIncarnation(known: ResumeOurs['known'], theirs: ResumeTheirs): ResumeFacts['incarnation'] {
  if (known === null) return 'unknown';
  if (theirs.incarnation !== known.incarnation) return theirs.incarnation > known.incarnation ? 'newer' : 'older';
  return bytesEqual(theirs.nonce, known.nonce) ? 'same' : 'other-nonce';
}

/**
 * Whether the presented boot event names the stored one. Only the next incarnation under the same keys can be checked. A boot with the reason `restore` has
 * already declared an older disk (R2, R3).
 */
function namesPast(crypto: CryptoPort, { known, peerBoot }: ResumeOurs, { incarnation, boot }: ResumeTheirs): boolean {
  const held = peerBoot === null ? undefined : decodeBoot(peerBoot.body);
  if (
    boot === undefined ||
    held === undefined ||
    peerBoot === null ||
    boot.why === 'restore' ||
    incarnation !== (known?.incarnation ?? 0) + 1
  )
    return true;
  return (
    !bytesEqual(held.establishmentHead, boot.establishmentHead) ||
    bytesEqual(boot.previousBoot, bootDigest(crypto, peerBoot))
  );
}

function relatePosition(received: Position | null, sent: Position | null): ResumeFacts['position'] {
  if (received === null) return 'incomparable';
  const sequence = sent?.sequence ?? 0;
  if (sequence !== received.sequence) return sequence > received.sequence ? 'ahead' : 'behind';
  // Before the first frame there is nothing to agree on: both begin anew at the genesis.
  return sent === null || sequence === 0 || bytesEqual(sent.head, received.head) ? 'level' : 'head-differs';
}

function tailLost(received: Position | null, newest: Checkpoint | null): boolean {
  if (received === null || received.sequence === 0) return false;
  if (newest === null || newest.incarnation !== received.incarnation || !bytesEqual(newest.nonce, received.nonce))
    return received.sequence > FAREWELL_FRAMES;
  return received.sequence - newest.sequence > FAREWELL_FRAMES;
}
