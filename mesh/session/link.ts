/**
 * The history shared with one peer: both chains, the challenges and the newest checkpoints. It outlives TCP connections, and one session uses it at a time.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import type { Millis } from '#core/time/time.ts';
import { ChallengeBook, NO_CHALLENGE } from '#mesh/hcth/challenges.ts';
import { makeCheckpoint } from '#mesh/hcth/checkpoint.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import type { LinkChain } from '#mesh/hcth/link-chain.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import type { Void } from '#mesh/wire/message.ts';
import { SESSION_LIMITS as LIMITS } from './limits.ts';

export interface LinkStart {
  readonly link: Link;
  /** The VOID message that declares this node's frames lost with the last connection; null if there is none to send. */
  readonly announce: Void | null;
  /**
   * Whether the link's history is signed and stored. False for a lobby link, because nothing is kept about non-members.
   */
  readonly recorded: boolean;
}

export class Link {
  readonly sending: LinkChain;
  readonly receiving: LinkChain;
  readonly challenges: ChallengeBook;
  /** The newest challenge received from the peer, which this node echoes in its next checkpoint. */
  echo: Uint8Array = NO_CHALLENGE;
  /** This node's newest checkpoint for the peer. `peerCheckpoint` is the peer's newest checkpoint for this node. */
  ownCheckpoint: SignedObject | null;
  peerCheckpoint: SignedObject | null;
  /** Whether either end is a remote device. A checkpoint then follows each new challenge instead of each slot. */
  isRemote = false;
  /** The number of slots between this node's challenges. */
  challengeSlots = 1;
  #signedEcho: Uint8Array = NO_CHALLENGE;
  #frames = 0;
  #bytes = 0;
  #slot = -1;

  constructor(start: {
    readonly sending: LinkChain;
    readonly receiving: LinkChain;
    readonly challenges?: ChallengeBook;
    readonly ownCheckpoint: SignedObject | null;
    readonly peerCheckpoint: SignedObject | null;
  }) {
    this.sending = start.sending;
    this.receiving = start.receiving;
    this.challenges = start.challenges ?? new ChallengeBook();
    this.ownCheckpoint = start.ownCheckpoint;
    this.peerCheckpoint = start.peerCheckpoint;
  }

  /** Counts a sent frame and its bytes towards the next checkpoint. */
  sent(bytes: number): void {
    this.#frames += 1;
    this.#bytes += bytes;
  }

  isChallengeDue(slot: number): boolean {
    return this.challenges.isDue(slot - this.challengeSlots + 1);
  }

  /** Whether a checkpoint is due, because a new slot has begun or enough frames or bytes were sent. */
  isCheckpointDue(slot: number): boolean {
    const isTime = slot !== this.#slot && !(this.isRemote && bytesEqual(this.echo, this.#signedEcho));
    return (
      this.sending.signable &&
      (isTime || this.#frames >= LIMITS.checkpointFrames || this.#bytes >= LIMITS.checkpointBytes)
    );
  }

  /** Signs a checkpoint of the current position in the sending chain. It must be sent in the very next frame. */
  checkpoint(crypto: CryptoPort, key: SignKey, from: Aid, to: Aid, slot: number): SignedObject {
    const received = this.receiving.sequence > 0 ? this.receiving.position : null;
    const object = makeCheckpoint(crypto, key, { from, to, sending: this.sending, received, echo: this.echo, slot });
    this.ownCheckpoint = object;
    this.#frames = 0;
    this.#bytes = 0;
    this.#slot = slot;
    this.#signedEcho = this.echo;
    return object;
  }
}

/** Returns the number of the 60 s slot that contains a monotonic time. */
export function slotOf(mono: Millis): number {
  return Math.floor(mono / LIMITS.slotMs);
}
