/** What the npm package exports (docs/guides/api.md). It runs on the user's own Node, version 26 or newer. */
import { PassThrough, pipeline, Readable } from 'node:stream';
import type { AgentClient, ClientOptions } from '#agent/api/client.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { Connections } from './connections.ts';
import type { CallOptions, Connect, EventOptions, IsRobonetError, MeshEvent } from './types.ts';

const usedBodies = new WeakSet<object>();

export const isRobonetError: IsRobonetError = isFault;

export const connect: Connect = (options = {}) => {
  checkKeys(options, ['context', 'socket', 'env'], 'the options of connect');
  const connections = new Connections(options);
  return {
    async call(method: never, input: unknown = {}, callOptions?: CallOptions): Promise<never> {
      const lease = connections.acquire();
      try {
        return await lease.client.call(method, input as never, clientOptions(callOptions));
      } catch (error) {
        throw lease.failed(error);
      } finally {
        lease.release();
      }
    },
    stream: (method: never, input: unknown = {}, callOptions?: CallOptions): AsyncIterable<never> =>
      leased(connections, (client) => client.stream(method, input as never, clientOptions(callOptions))),
    events: (eventOptions = {}) => leased(connections, (client) => followEvents(client, eventOptions)),
  };
};

/** Holds a connection while the items are read. */
async function* leased<Item>(
  connections: Connections,
  open: (client: AgentClient) => AsyncIterable<Item>,
): AsyncIterable<Item> {
  const lease = connections.acquire();
  try {
    yield* open(lease.client);
  } catch (error) {
    throw lease.failed(error);
  } finally {
    lease.release();
  }
}

async function* followEvents(client: AgentClient, options: EventOptions): AsyncIterable<MeshEvent> {
  checkKeys(options, ['limit', 'signal'], 'the options of events');
  yield* client.events(options.limit ?? 0, options.signal);
  if (options.signal?.aborted !== true) throw new Fault(ERROR_CODE.agentNotRunning, 'the agent stopped sending events');
}

/**
 * Throws if an options object has unknown keys. Plain JavaScript has no type check, and an ignored `dryRun` or a
 * misspelt `context` would change the wrong data.
 */
function checkKeys(options: unknown, known: readonly string[], what: string): void {
  if (typeof options !== 'object' || options === null || Object.keys(options).some((key) => !known.includes(key)))
    throw new Fault(ERROR_CODE.invalidRequest, `${what} must be an object with only ${known.join(', ')}`, {
      next: "A method's fields belong in its input.",
    });
}

function clientOptions(options: CallOptions = {}): ClientOptions {
  checkKeys(options, ['signal', 'timeoutMs', 'body'], "a call's options");
  const { signal, timeoutMs = 0, body } = options;
  if (signal?.aborted === true)
    throw new Fault(ERROR_CODE.interrupted, 'interrupted', { effect: 'Nothing was sent.', changedNothing: true });
  return { timeoutMs, ...(signal && { signal }), ...(body !== undefined && { body: chunksOf(body) }) };
}

/**
 * Converts a request body into a byte stream. A stream that was already read is refused, because only its rest would be
 * uploaded.
 */
function chunksOf(body: NonNullable<CallOptions['body']>): AsyncIterable<Uint8Array> {
  if (typeof body === 'string' || body instanceof Uint8Array) return Readable.from([Buffer.from(body)]);
  if (!(Symbol.asyncIterator in Object(body)))
    throw new Fault(ERROR_CODE.invalidRequest, 'a body must be a string, a Uint8Array or a stream of bytes', {
      next: 'Convert it, for example with `blob.stream()`.',
    });
  if (usedBodies.has(body) || Readable.isDisturbed(body as Readable))
    throw new Fault(ERROR_CODE.invalidRequest, 'this body was already read, or passed to another call', {
      next: 'Open the stream again for each attempt.',
    });
  usedBodies.add(body);
  // A stream with another listener flows, and may fail, while the connection is still being made.
  return body instanceof Readable
    ? pipeline(body, new PassThrough({ objectMode: true, highWaterMark: 1 }), () => undefined)
    : copiesOf(body);
}

/** Yields a copy of each chunk, because a generator may refill its buffer before the socket has sent it. */
async function* copiesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) yield Buffer.from(chunk);
}
