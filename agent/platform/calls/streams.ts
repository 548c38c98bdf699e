/** Typed streams between members, as declared in the features' contracts. */
import { randomUUID } from 'node:crypto';
import type * as z from 'zod';
import { systemClock } from '../time/clock.ts';
import { assert } from '#core/errors/assert.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { StreamEnd, StreamProgress } from '#mesh/driver/streams/stream.ts';
import type { Authority } from '../authority/authority.ts';
import type {
  Declared,
  InputOf,
  MessageOf,
  Route,
  SentMessageOf,
  StreamContext,
  StreamSpec,
} from '../contract/contract.ts';
import type { Members } from '../peers/members.ts';
import { pack, unpack } from '../codec/payload.ts';
import { type Principal, proofOf } from '../contract/principal.ts';
import { validate } from '../codec/validate.ts';
import { outsideCall } from '../control/call-scope.ts';
import { checkCallInDryRun } from '../control/dry-run.ts';

/** The field of a stream's input that carries the principal's proof. */
const PROOF = '$proof';
/** In a stream from a node to itself, the field that refers to the principal that opened it. */
const OPENER = '$opener';

type Specs = Declared<'streams'>;
type Format = z.ZodType | 'bytes';
type RawStream = StreamEnd<Uint8Array, Uint8Array>;
type StreamRouter = (name: string) => Promise<Route<StreamSpec, StreamContext<unknown>> | undefined>;

interface StreamOptions<Upload> {
  readonly signal?: AbortSignal;
  /** Fails the stream if the reader waits this long while no data passes in either direction. By default it waits as long as the peer is alive. */
  readonly idleTimeoutMs?: number;
  /** Gets a live view of the stream's progress. */
  readonly onOpen?: (progress: StreamProgress) => void;
  /** Sent while the output is read. If it throws, the stream is cancelled and the reader gets that error. */
  readonly upload?: AsyncIterable<Upload> | Iterable<Upload>;
}

export interface StreamClient {
  /**
   * Streams from a member, or from this node. The stream opens when iteration starts and is cancelled when the loop is left.
   * The loop ends normally only if the handler returned. A link failure only delays it, up to the limits on silence.
   */
  open<Name extends keyof Specs>(
    node: string,
    name: Name,
    input: InputOf<Specs[Name]>,
    options?: StreamOptions<SentMessageOf<Specs[Name], 'upload'>>,
  ): AsyncGenerator<MessageOf<Specs[Name], 'output'>, void>;
}

export class PeerStreams {
  readonly #streams: MeshNode['streams'];
  readonly #members: Pick<Members, 'find'>;
  readonly #authority: Authority;
  readonly #route: StreamRouter;
  readonly #openers = new Map<unknown, Principal>();

  constructor(streams: MeshNode['streams'], members: Pick<Members, 'find'>, authority: Authority, route: StreamRouter) {
    this.#streams = streams;
    this.#members = members;
    this.#authority = authority;
    this.#route = route;
  }

  clientFor(principalOf: () => Principal): StreamClient {
    return {
      open: (node, name, input, options) => this.#open(principalOf(), node, name, input, options),
    };
  }

  async *#open<Name extends keyof Specs>(
    principal: Principal,
    node: string,
    name: Name,
    input: InputOf<Specs[Name]>,
    { signal, upload, idleTimeoutMs, onOpen }: StreamOptions<SentMessageOf<Specs[Name], 'upload'>> = {},
  ): AsyncGenerator<MessageOf<Specs[Name], 'output'>, void> {
    const spec = (await this.#route(name))?.spec;
    assert(spec !== undefined, 'a stream is named after the feature that declares it');
    checkCallInDryRun(name, spec, input);
    const member = this.#members.find(node);
    const proof = proofOf(principal);
    if (proof !== undefined) this.#authority.recordCall(principal, member.aid);
    const opener = member.self ? randomUUID() : undefined;
    const request = pack({
      ...input,
      ...(proof !== undefined && { [PROOF]: proof }),
      ...(opener !== undefined && { [OPENER]: opener }),
    });
    if (opener !== undefined) this.#openers.set(opener, principal);
    const stream = outsideCall(() => this.#streams.open(member.aid, { name, access: spec.access }, request, signal));
    if (spec.upload !== undefined)
      send(stream, spec.upload, upload ?? []).then(
        () => stream.end(),
        // If the handler has already ended, its remaining output and its outcome count.
        (error: unknown) => stream.signal.aborted || stream.abort(error),
      );
    onOpen?.(stream);
    let timer: NodeJS.Timeout | undefined;
    const expire = (ms: number): void => {
      const leftMs = ms - stream.idleMs;
      if (leftMs > 0) timer = systemClock.after(Math.ceil(leftMs), () => expire(ms));
      else stream.abort(new Fault(ERROR_CODE.peerTimeout, `${member.name} has sent nothing for ${formatDuration(ms)}`));
    };
    const server = this.#authority.ofPeer(member.aid, undefined);
    const stopWatching = this.#authority.watch(server, (reason) =>
      stream.abort(new Fault(ERROR_CODE.unknownMember, reason)),
    );
    try {
      for (;;) {
        if (idleTimeoutMs !== undefined) timer = systemClock.after(idleTimeoutMs, () => expire(idleTimeoutMs));
        const message = await stream.read();
        clearTimeout(timer);
        if (message === undefined) return;
        yield decode(spec.output, message) as MessageOf<Specs[Name], 'output'>;
      }
    } finally {
      clearTimeout(timer);
      this.#openers.delete(opener);
      stopWatching();
      stream.cancel();
    }
  }

  /** Registers the handler of a declared stream with the node. */
  async load(name: string): Promise<void> {
    const route = await this.#route(name);
    if (route === undefined) return;
    const { spec } = route;
    this.#streams.serve({ name, access: spec.access }, async (request, stream) => {
      const { [PROOF]: proof, [OPENER]: opener, ...input } = (unpack(request) ?? {}) as Record<string, unknown>;
      const principal = this.#authority.ofPeer(stream.peer, proof);
      const context = {
        from: stream.peer,
        principal,
        opener: this.#openers.get(opener),
        upload: receive(stream, spec.upload),
        get signal() {
          return stream.signal;
        },
      };
      const serve = async (): Promise<void> =>
        send(stream, spec.output, (await route.invoke(validate(spec.input, input), context)) as AsyncIterable<unknown>);
      // Closing the connections of a revoked operator or a removed node is not enough: a stream waits for its peer to return.
      const { promise: revoked, reject } = Promise.withResolvers<never>();
      const stopWatching = this.#authority.watch(principal, (reason) =>
        reject(new Fault(ERROR_CODE.operatorNotPermitted, reason)),
      );
      await Promise.race([serve(), revoked]).finally(stopWatching);
    });
  }
}

async function send(
  stream: RawStream,
  format: Format,
  messages: AsyncIterable<unknown> | Iterable<unknown>,
): Promise<void> {
  for await (const message of messages) {
    if (format !== 'bytes') await stream.write(pack(message));
    else await sendBytes(stream, message as Uint8Array);
  }
}

/**
 * Writes bytes to the stream in chunks. Bytes that fit one message are passed on unsliced, so that their buffer can be
 * reused.
 */
async function sendBytes(stream: RawStream, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length;) {
    const { chunkBytes } = stream;
    const part = at === 0 && bytes.length <= chunkBytes ? bytes : bytes.subarray(at, at + chunkBytes);
    at += part.length;
    await stream.write(part);
  }
}

async function* receive(stream: RawStream, format: Format | undefined): AsyncGenerator {
  if (format !== undefined) for await (const message of stream) yield decode(format, message);
}

function decode(format: Format, message: Uint8Array): unknown {
  return format === 'bytes' ? message : validate(format, unpack(message));
}
