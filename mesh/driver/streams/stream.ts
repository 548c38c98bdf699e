/** The interface of a stream between members. */

export interface StreamEnd<Out, In> extends AsyncIterable<In> {
  /** Identity of the member at the other end. */
  readonly peer: string;
  /** Aborted when the stream is over, for whatever reason. */
  readonly signal: AbortSignal;
  /** The size into which bytes are best split for `write`. It follows the link's speed. */
  readonly chunkBytes: number;
  /** The next message, or undefined after the peer's orderly end. A stream that was cut off rejects; it never looks complete. */
  read(): Promise<In | undefined>;
  /**
   * Sends a message, and waits while the reader is behind. Await each write, because that is what bounds memory use.
   */
  write(message: Out): Promise<void>;
}

/**
 * The progress of a stream. It counts the bytes of both directions, including partial messages, but not keep-alive
 * probes.
 */
export interface StreamProgress {
  readonly transferredBytes: number;
  /** The time since `transferredBytes` last grew. */
  readonly idleMs: number;
}

/** The end that opened the stream. Read it to its end or cancel it; leaving a `for await` loop early cancels it. */
export interface ClientStream<Out, In> extends StreamEnd<Out, In>, StreamProgress {
  /** Tells the server that no more messages follow. Reading continues. */
  end(): void;
  cancel(): void;
  /** Cancels the stream; its reads and writes reject with `error`. */
  abort(error: unknown): void;
}

/** Iterates over `read` until the end of the stream, and calls `done` however the loop ends. */
export async function* iterate<In>(read: () => Promise<In | undefined>, done?: () => void): AsyncGenerator<In> {
  try {
    for (let message = await read(); message !== undefined; message = await read()) yield message;
  } finally {
    done?.();
  }
}
