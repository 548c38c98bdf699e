/** Length-prefixed messages on a connection: first the handshake, then an encrypted byte stream (docs/internals/protocols/operators.md). */
import { Duplex } from 'node:stream';
import { concat } from '#core/bytes/bytes.ts';
import type { TransportStates } from '#mesh/channel/handshake.ts';
import { NOISE_MESSAGE_BYTES_MAX } from '#mesh/channel/limits.ts';
import type { Connection, ConnectionEvents } from '#mesh/transport/transport.ts';
import { TAG_BYTES } from '#mesh/wire/limits.ts';
import { OPERATOR_LIMITS as LIMITS } from './limits.ts';

const EMPTY = new Uint8Array(0);
const LENGTH_BYTES = 2;
const PLAINTEXT_BYTES_MAX = NOISE_MESSAGE_BYTES_MAX - TAG_BYTES;

export class OperatorChannel extends Duplex {
  readonly #connection: Connection;
  #received: Uint8Array = EMPTY;
  #keys: TransportStates | undefined;
  /** The timer that sends heartbeats and detects a silent peer. It is set once the handshake is over. */
  #heartbeat: NodeJS.Timeout | undefined;
  #silentMs = 0;
  #isPaused = false;
  #isClosed = false;
  #onInput: (() => void) | undefined;
  #onDrain: (() => void) | undefined;

  constructor(connection: Connection) {
    super({ allowHalfOpen: false });
    this.#connection = connection;
  }

  /** The handlers to which the owner of the connection must pass its events. */
  readonly events: ConnectionEvents = {
    bytes: (chunk) => {
      if (this.destroyed) return;
      this.#silentMs = 0;
      this.#received = this.#received.length === 0 ? chunk : concat(this.#received, chunk);
      if (this.#heartbeat !== undefined) this.#deliver();
      else if (this.#received.length > 2 * NOISE_MESSAGE_BYTES_MAX) this.destroy();
      else this.#onInput?.();
    },
    drained: () => {
      const done = this.#onDrain;
      this.#onDrain = undefined;
      done?.();
    },
    closed: () => {
      this.#isClosed = true;
      this.#onInput?.();
      this.push(null);
      this.events.drained();
    },
  };

  /** Sets the transport keys with which every later message is encrypted and decrypted. */
  useKeys(keys: TransportStates): void {
    this.#keys = keys;
  }

  /**
   * Sends one length-prefixed message, encrypted once keys are set. Returns false if the connection's buffer is full.
   */
  send(message: Uint8Array): boolean {
    const frame = this.#keys?.send.seal(EMPTY, message, LENGTH_BYTES) ?? concat(new Uint8Array(LENGTH_BYTES), message);
    const length = frame.length - LENGTH_BYTES;
    frame.set([length >> 8, length & 0xff]);
    return this.#connection.write(frame);
  }

  /** The next handshake message; undefined if the connection has ended. */
  async receive(): Promise<Uint8Array | undefined> {
    for (;;) {
      const message = this.#next();
      if (message !== undefined || this.#isClosed || this.destroyed) return message;
      await new Promise<void>((resolve) => {
        this.#onInput = resolve;
      });
    }
  }

  /**
   * Ends the handshake and starts the byte stream with its heartbeats. The channel closes if the peer is silent for
   * `silenceMsMax`.
   */
  startStream(silenceMsMax: number): void {
    if (this.destroyed) return;
    this.#heartbeat = setInterval(() => {
      if (!this.#isPaused || this.#isClosed) this.#silentMs += LIMITS.heartbeatMs;
      if (this.#silentMs > silenceMsMax) this.destroy();
      else if (this.#onDrain === undefined) this.send(EMPTY);
    }, LIMITS.heartbeatMs).unref();
    if (!this.#isClosed) this.#deliver();
  }

  override _read(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#connection.resume();
  }

  override _writev(chunks: { chunk: Uint8Array }[], done: () => void): void {
    const bytes = Buffer.concat(chunks.map(({ chunk }) => chunk));
    let hasRoom = true;
    for (let at = 0; at < bytes.length; at += PLAINTEXT_BYTES_MAX)
      hasRoom = this.send(bytes.subarray(at, at + PLAINTEXT_BYTES_MAX));
    if (hasRoom) done();
    else this.#onDrain = done;
  }

  override _final(done: () => void): void {
    this.#connection.end();
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    clearInterval(this.#heartbeat);
    this.#connection.destroy();
    this.#onInput?.();
    done(error);
  }

  #deliver(): void {
    for (let message = this.#next(); message !== undefined; message = this.#next()) {
      if (message.length === 0 || this.push(message)) continue;
      this.#isPaused = true;
      this.#connection.pause();
    }
  }

  #next(): Uint8Array | undefined {
    const [high = 0, low = 0] = this.#received;
    const end = LENGTH_BYTES + (high << 8) + low;
    if (this.destroyed || this.#received.length < end) return undefined;
    const frame = this.#received.subarray(LENGTH_BYTES, end);
    this.#received = this.#received.subarray(end);
    const message = this.#keys === undefined ? frame : this.#keys.receive.open(EMPTY, frame);
    if (message === undefined) this.destroy();
    return message;
  }
}
