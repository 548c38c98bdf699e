/**
 * Encrypts and decrypts the frames of one session. Each direction re-keys itself after a fixed number of records, and
 * after every fifteenth checkpoint frame (a quarter of an hour). Both ends count the same frames, so no message is
 * needed and no record is lost (W-25).
 */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { TransportStates } from '#mesh/channel/handshake.ts';
import { openRecord, sealRecord } from '#mesh/channel/record.ts';
import { REKEY_RECORDS } from '#mesh/channel/limits.ts';
import type { Frame, FrameFields } from '#mesh/wire/header.ts';
import { MESSAGE_TYPE } from '#mesh/wire/message-type.ts';
import { SESSION_LIMITS as LIMITS } from './limits.ts';

export class SealedChannel {
  readonly #states: TransportStates;
  #sentCheckpoints = 0;
  #receivedCheckpoints = 0;

  constructor(states: TransportStates) {
    this.#states = states;
  }

  /** Whether either direction is near its hard limit of records, so that a new session is needed. */
  get isExhausted(): boolean {
    return this.#states.send.isExhausted || this.#states.receive.isExhausted;
  }

  /** Sets up the ciphers for the next frame in each direction. */
  prepare(): void {
    this.#states.receive.prepareOpen();
    this.#states.send.prepareSeal();
  }

  /** Encrypts a plaintext and returns the complete frame. */
  seal(crypto: CryptoPort, fields: FrameFields, plaintext: Uint8Array): Uint8Array {
    const { send } = this.#states;
    const frame = sealRecord(crypto, send, fields, plaintext);
    if (fields.type === MESSAGE_TYPE.CKPT) this.#sentCheckpoints += 1;
    if (
      send.records % REKEY_RECORDS === 0 ||
      (fields.type === MESSAGE_TYPE.CKPT && this.#sentCheckpoints % LIMITS.rekeyCheckpoints === 0)
    )
      send.rekey();
    return frame;
  }

  /** Decrypts a frame. Returns undefined if it does not authenticate as the next record. */
  open(frame: Frame): Uint8Array | undefined {
    const { receive } = this.#states;
    const opened = openRecord(receive, frame);
    if (opened.kind === 'refused') return undefined;
    if (frame.type === MESSAGE_TYPE.CKPT) this.#receivedCheckpoints += 1;
    if (
      receive.records % REKEY_RECORDS === 0 ||
      (frame.type === MESSAGE_TYPE.CKPT && this.#receivedCheckpoints % LIMITS.rekeyCheckpoints === 0)
    )
      receive.rekey();
    return opened.plaintext;
  }
}
