/**
 * restic's REST requests between the node that runs it and the process that has the target. A message is a JSON head
 * and a body, as two parts. Responses come in the order of the requests.
 */
import { PassThrough } from 'node:stream';
import { json } from 'node:stream/consumers';
import * as z from 'zod';
import { joinParts, PartReader } from '#agent/platform/codec/parts-stream.ts';

/**
 * The password that restic gets for one session. It protects nothing: the key file that it opens exists only inside the
 * tunnel.
 */
export const SESSION_PASSWORD = 'tunnel';
const HEAD_BYTES_MAX = 4_096;
/** The largest body of a message. A pack exceeds its usual size only if one folder has very many entries. */
const BODY_BYTES_MAX = 256 * 1024 ** 2;
const REQUESTS_AT_ONCE = 4;

/** The head of a request. Null instead of a request means that restic has succeeded. */
const requestHead = z.object({ method: z.string(), path: z.string(), range: z.string().optional() }).nullable();
const responseHead = z.object({ status: z.int().min(200).max(599), size: z.int().min(0) });

export type Request = NonNullable<z.infer<typeof requestHead>>;
export type Tunnel = (responses: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>;

export interface Response {
  readonly status: number;
  readonly body?: Buffer;
  /** The content length to report. Default: the length of `body`. */
  readonly size?: number;
}

export function messageOf(
  head: Request | z.infer<typeof responseHead> | null,
  body: AsyncIterable<Uint8Array> | Iterable<Uint8Array> = [],
): AsyncGenerator<Uint8Array> {
  return joinParts([[Buffer.from(JSON.stringify(head))], body]);
}

export async function readResponse(reader: PartReader): Promise<Required<Response>> {
  const head = responseHead.parse(await json(reader.next(HEAD_BYTES_MAX)));
  return { ...head, body: Buffer.concat(await Array.fromAsync(reader.next(BODY_BYTES_MAX))) };
}

/**
 * Responds to restic's requests, and returns when restic has succeeded. An error of `respond` ends restic, which would
 * otherwise retry for 15 minutes.
 */
export async function serve(
  tunnel: Tunnel,
  respond: (request: Request, body: readonly Uint8Array[]) => Promise<Response>,
): Promise<void> {
  const queue = new PassThrough({ objectMode: true });
  async function* responses(): AsyncGenerator<Uint8Array> {
    for await (const { response } of queue as AsyncIterable<{ response: Promise<Response> }>) {
      const { status, body = Buffer.alloc(0), size = body.length } = await response;
      yield* messageOf({ status, size }, [body]);
    }
  }
  const requests = tunnel(responses())[Symbol.asyncIterator]();
  const reader = new PartReader({ [Symbol.asyncIterator]: () => requests });
  const running: Promise<Response>[] = [];
  try {
    for (;;) {
      const request = requestHead.parse(await json(reader.next(HEAD_BYTES_MAX)));
      if (request === null) break;
      const response = respond(request, await Array.fromAsync(reader.next(BODY_BYTES_MAX)));
      response.catch(() => undefined); // it is awaited later
      queue.write({ response });
      if (running.push(response) > REQUESTS_AT_ONCE) await running.shift();
    }
    await Promise.all(running);
  } finally {
    queue.end();
    await requests.return?.();
    await Promise.allSettled(running);
  }
}
