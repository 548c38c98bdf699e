/**
 * Carries a TCP connection over an encrypted stream between members. A feature declares a stream with `upload: 'bytes'`
 * and `output: tunnelMessage`. The caller wraps it in a `Tunnel`, and the handler returns `serveTunnel`.
 */
import { once } from 'node:events';
import { Socket } from 'node:net';
import { Duplex, PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import * as z from 'zod';
import { messageOf } from '#core/node/command-line/report.ts';

/** The handler sends `open` or `refused` first, then the target's bytes, and `end` after the last of them. */
export const tunnelMessage = z.union([
  z.instanceof(Uint8Array),
  z.enum(['open', 'end']),
  z.object({ refused: z.string() }),
]);
type Message = z.infer<typeof tunnelMessage>;

type Open = (options: { signal: AbortSignal; upload: AsyncIterable<Uint8Array> }) => AsyncIterable<Message>;
type Callback = (error?: Error | null) => void;

/**
 * The caller's end, which behaves like a socket. It emits `connect` once the target has accepted, and sends nothing
 * before that. Each direction ends by itself, and a failed stream is an error, never an orderly end.
 */
export class Tunnel extends Duplex {
  connecting = true;
  readonly #upload = new PassThrough();
  readonly #cancel = new AbortController();
  #resume: (() => void) | undefined;

  constructor(open: Open) {
    super({ allowHalfOpen: true });
    this.#receive(open).catch((error: unknown) => this.destroy(error as Error));
  }

  override _read(): void {
    this.#resume?.();
  }

  override _write(bytes: Buffer, _encoding: BufferEncoding, done: Callback): void {
    this.#upload.write(bytes, done);
  }

  override _final(done: Callback): void {
    this.#upload.end();
    done();
  }

  override _destroy(error: Error | null, done: Callback): void {
    // After both directions have ended, the stream still delivers the last bytes.
    if (error !== null || !this.writableFinished || !this.readableEnded) {
      this.#cancel.abort();
      this.#upload.destroy();
    }
    this.#resume?.();
    done(error);
  }

  async #receive(open: Open): Promise<void> {
    const { signal } = this.#cancel;
    for await (const message of open({ signal, upload: this.#bytesToSend(signal) })) {
      if (signal.aborted) return;
      if (message === 'open') {
        this.connecting = false;
        this.emit('connect');
      } else if (message === 'end') this.push(null);
      else if (!(message instanceof Uint8Array)) throw new Error(message.refused);
      else await this.#deliver(message);
    }
  }

  /** Resolves when the reader wants more. */
  #deliver(bytes: Uint8Array): Promise<void> {
    return new Promise((resolve) => {
      this.#resume = resolve;
      if (this.push(Buffer.from(bytes)) || this.destroyed) resolve();
    });
  }

  async *#bytesToSend(signal: AbortSignal): AsyncGenerator<Uint8Array> {
    if (this.connecting) await once(this, 'connect', { signal });
    yield* this.#upload as AsyncIterable<Buffer>;
  }
}

/** Joins a tunnel's stream to a socket that has yet to emit `connect`, and closes the socket in the end. */
export async function* serveTunnel(
  socket: Duplex,
  { upload, signal }: { readonly upload: AsyncIterable<Uint8Array>; readonly signal: AbortSignal },
): AsyncGenerator<Message> {
  socket.allowHalfOpen = true;
  const abort = (): void => void socket.destroy(new Error('the tunnel was closed'));
  // Each error also fails the wait or the loop below.
  socket.on('error', () => undefined);
  signal.addEventListener('abort', abort);
  try {
    signal.throwIfAborted();
    const refused = await once(socket, 'connect').then(() => undefined, messageOf);
    if (refused !== undefined) {
      yield { refused };
      return;
    }
    if (socket instanceof Socket) socket.setNoDelay();
    yield 'open';
    const sent = pipeline(upload, socket);
    // It is awaited after the output.
    sent.catch(() => undefined);
    yield* socket.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer<ArrayBuffer>>;
    yield 'end';
    await sent;
  } finally {
    signal.removeEventListener('abort', abort);
    socket.destroy();
  }
}
