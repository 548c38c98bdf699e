/** One end of a stream, with promises over the multiplexer's state. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { STREAM_LIMITS as LIMITS } from '#mesh/streams/limits.ts';
import type { Multiplexer, StreamState } from '#mesh/streams/multiplexer.ts';
import { Notifier } from './notifier.ts';
import { closeFault, decodeError } from './stream-faults.ts';
import { type ClientStream, iterate } from './stream.ts';

export interface StreamHost {
  readonly multiplexer: Multiplexer;
  /** Polls the multiplexer at the end of this turn of the event loop. */
  schedule(): void;
  nameOf(aid: string): string;
}

export class StreamHandle implements ClientStream<Uint8Array, Uint8Array> {
  readonly peer: string;
  readonly #host: StreamHost;
  readonly #state: StreamState;
  readonly #changed = new Notifier();
  #controller: AbortController | undefined;
  #error: unknown;
  #isAborted = false;
  #unlisten: (() => void) | undefined;

  constructor(host: StreamHost, state: StreamState, signal?: AbortSignal) {
    this.peer = state.peer;
    this.#host = host;
    this.#state = state;
    if (signal === undefined) return;
    const abort = (): void => this.abort(signal.reason);
    signal.addEventListener('abort', abort);
    this.#unlisten = () => signal.removeEventListener('abort', abort);
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#state.closed !== null) this.#controller.abort(this.#failure());
    return this.#controller.signal;
  }

  get chunkBytes(): number {
    return this.#host.multiplexer.chunkBytesOf(this.#state);
  }

  get transferredBytes(): number {
    return this.#state.transferredBytes;
  }

  get idleMs(): number {
    return performance.now() - this.#state.progressAt;
  }

  async read(): Promise<Uint8Array | undefined> {
    const state = this.#state;
    for (;;) {
      if (this.#isAborted) throw this.#failure();
      const message = this.#host.multiplexer.read(state);
      if (state.incoming.isCreditDue) this.#host.schedule();
      if (message !== undefined) return message;
      const { trailer } = state.incoming;
      if (trailer?.length === 0) return undefined;
      if (trailer !== undefined || state.closed !== null) throw this.#failure();
      await this.#changed.wait();
    }
  }

  /** Queues a message, and waits while the send buffer is full. The caller must not change `message` afterwards. */
  async write(message: Uint8Array): Promise<void> {
    checkMessageSize(message);
    const state = this.#state;
    if (state.closed !== null || state.outgoing.isEnded) throw this.#failure();
    this.#host.multiplexer.write(state, message);
    this.#host.schedule();
    while (state.outgoing.isFull) {
      if (this.#state.closed !== null) throw this.#failure();
      await this.#changed.wait();
    }
  }

  end(trailer?: Uint8Array): void {
    this.#host.multiplexer.end(this.#state, trailer);
    this.#host.schedule();
  }

  cancel(): void {
    this.abort(undefined);
  }

  abort(error: unknown): void {
    this.#error ??= error;
    this.#isAborted = true;
    this.#host.multiplexer.cancel(this.#state);
    this.#host.schedule();
  }

  onChanged(): void {
    this.#changed.notify();
    if (this.#state.closed === null) return;
    this.#unlisten?.();
    this.#controller?.abort(this.#failure());
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array> {
    return iterate(() => this.read(), this.#state.isClient ? () => this.cancel() : undefined);
  }

  #failure(): unknown {
    if (this.#error !== undefined) return this.#error;
    const { incoming, closed } = this.#state;
    const peerName = this.#host.nameOf(this.peer);
    const trailer = incoming.trailer?.length === 0 ? undefined : incoming.trailer;
    const fault = trailer === undefined ? closeFault(this.#state, peerName) : decodeError(trailer, peerName);
    if (closed !== null) this.#error = fault;
    return fault;
  }
}

export function checkMessageSize({ length }: Uint8Array, bytesMax: number = LIMITS.messageBytesMax): void {
  if (length > bytesMax)
    throw new Fault(ERROR_CODE.messageTooLarge, `a message of ${length} bytes exceeds the limit of ${bytesMax}`, {
      next: 'Split it into several messages.',
    });
}
