/** Runs the stream multiplexer over a node's calls. Streams to the node itself take the same path, without a link. */
import { randomInt } from 'node:crypto';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { releaseIfHandedOver } from '#core/node/block-pool.ts';
import { tuneHeapForTransfers } from '#core/node/buffer-collection.ts';
import { memoryBudget } from '#core/node/memory-budget.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { STREAM_LIMITS as LIMITS } from '#mesh/streams/limits.ts';
import { Multiplexer, type Outcome, type StreamState, type Transmission } from '#mesh/streams/multiplexer.ts';
import type { Receipt, Segment } from '#mesh/streams/segment.ts';
import type { Access } from '#mesh/trust/rights.ts';
import { type CarrierPort, SegmentCarrier } from './segment-carrier.ts';
import { encodeError } from './stream-faults.ts';
import { checkMessageSize, StreamHandle, type StreamHost } from './stream-handle.ts';
import type { ClientStream, StreamEnd } from './stream.ts';

/**
 * The name of a stream service, and the access that a client needs at the server. Both ends must use the same `access`.
 */
export interface Endpoint {
  readonly name: string;
  readonly access: Access;
}

interface StreamPeer {
  readonly aid: string;
  readonly name: string;
  readonly self: boolean;
}

/** What streams need of a node. */
interface StreamPort extends CarrierPort {
  findMember(aidOrName: string): StreamPeer | undefined;
  /** Whether this node or that member is a remote device. */
  isRemote(aid: string): boolean;
  /** Called when a peer opens a stream that this node does not offer. */
  onMissing(from: string, name: string): void;
}

/**
 * Serves one incoming stream, which ends when the handler returns. If it throws, the client gets the error after the
 * messages written so far.
 */
type StreamHandler = (request: Uint8Array, stream: StreamEnd<Uint8Array, Uint8Array>) => Promise<void>;

const NAME_BYTES_MAX = 200;
/** Call errors after which a stream resumes: timeout, no link, and a new incarnation of this node. */
const LINK_FAILURES: ReadonlySet<string> = new Set([
  ERROR_CODE.peerTimeout,
  ERROR_CODE.noLinkToPeer,
  ERROR_CODE.nodeStopped,
]);

export class Streams {
  /** Called for a name without a handler, so that one can be loaded and registered on first use. */
  onUnknown: ((name: string) => Promise<void>) | undefined;
  readonly carrier: SegmentCarrier;
  readonly #port: StreamPort;
  readonly #multiplexer = new Multiplexer(
    randomInt(2 ** 47),
    {
      isRemote: (peer): boolean => this.#port.isRemote(peer),
      hasChannel: (peer): boolean => this.carrier.hasChannel(peer),
      onDelivered: (peer, message) => {
        // A local reader has the very same buffer.
        if (peer !== this.#self) releaseIfHandedOver(message);
      },
    },
    memoryBudget(),
  );
  readonly #host: StreamHost;
  readonly #handles = new Map<StreamState, StreamHandle>();
  readonly #handlers = new Map<string, { readonly handler: StreamHandler; readonly access: Access }>();
  #self: string | undefined;
  #isScheduled = false;
  #timer: NodeJS.Timeout | undefined;
  #timerAt: Millis = NEVER;

  constructor(port: StreamPort) {
    this.#port = port;
    this.#host = {
      multiplexer: this.#multiplexer,
      schedule: () => this.#schedule(),
      nameOf: (aid) => port.findMember(aid)?.name ?? aid,
    };
    this.carrier = new SegmentCarrier(port, (from, method, segment) => this.#receive(from, method, segment));
  }

  /** The number of open stream ends on this node. */
  get count(): number {
    return this.#handles.size;
  }

  /**
   * Registers the handler of a named stream. `access` is checked for every segment, so a member that loses the right
   * also loses its open streams.
   */
  serve({ name, access }: Endpoint, handler: StreamHandler): void {
    this.#handlers.set(name, { handler, access });
  }

  linked(aid: string): void {
    this.#multiplexer.linked(aid, performance.now());
    this.#schedule();
  }

  /**
   * Opens a stream to a member. Returns without a round trip, so a refusal or an unreachable peer shows only in `read`
   * and `write`.
   */
  open(
    aidOrName: string,
    { name, access }: Endpoint,
    request: Uint8Array,
    signal?: AbortSignal,
  ): ClientStream<Uint8Array, Uint8Array> {
    signal?.throwIfAborted();
    const opening = new RmpWriter(name.length + request.length + 8);
    opening.str(name);
    opening.raw(request);
    checkMessageSize(opening.written());
    const member = this.#port.findMember(aidOrName);
    if (member === undefined) throw new Fault(ERROR_CODE.unknownMember, `no member is called "${aidOrName}"`);
    if (member.self) this.#self = member.aid;
    const state = this.#multiplexer.open(member.aid, access, performance.now());
    const handle = new StreamHandle(this.#host, state, signal);
    this.#handles.set(state, handle);
    this.#multiplexer.write(state, opening.written());
    this.#schedule();
    return handle;
  }

  /** Cancels every stream, and tells the peers if their links are still open. */
  close(): void {
    for (const handle of this.#handles.values())
      handle.abort(new Fault(ERROR_CODE.nodeStopped, 'the node was stopped'));
    this.#poll();
    this.carrier.close();
  }

  #receive(from: string, method: string | null, segment: Segment): Receipt {
    if (segment.offset + segment.received > LIMITS.messageBytesMax) tuneHeapForTransfers();
    this.#schedule();
    return this.#multiplexer.receive(from, method, segment, performance.now());
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    process.nextTick(this.#poll);
  }

  readonly #poll = (): void => {
    this.#isScheduled = false;
    const now = performance.now();
    for (const transmission of this.#multiplexer.poll(now)) {
      this.#send(transmission).then(
        (receipt) => this.#settle(transmission, receipt),
        (error: unknown) => this.#onSendError(transmission, error),
      );
    }
    for (const state of this.#multiplexer.takeChanged()) {
      const handle = this.#handles.get(state);
      if (state.closed !== null) this.#handles.delete(state);
      else if (handle === undefined) void this.#runHandler(state);
      handle?.onChanged();
    }
    const { wakeAt } = this.#multiplexer;
    if (wakeAt >= this.#timerAt) return;
    clearTimeout(this.#timer);
    this.#timerAt = wakeAt;
    this.#timer = setTimeout(this.#onTimer, Math.ceil(wakeAt - now)).unref();
  };

  readonly #onTimer = (): void => {
    this.#timerAt = NEVER;
    this.#poll();
  };

  #send({ stream: { peer, method, isClient }, segment }: Transmission): Promise<Receipt> {
    if (peer !== this.#self) return this.carrier.send(peer, isClient ? method : null, segment);
    // A full turn of the event loop, so that a local stream cannot starve timers and sockets.
    return new Promise(
      (resolve) => void setImmediate(() => resolve(this.#receive(peer, isClient ? method : null, segment))),
    );
  }

  #settle(transmission: Transmission, outcome: Outcome): void {
    this.#multiplexer.settle(transmission, outcome, performance.now());
    this.#schedule();
  }

  #onSendError(transmission: Transmission, error: unknown): void {
    if (isFault(error, ERROR_CODE.messageTooLarge)) return this.#settle(transmission, 'too-large');
    const { stream } = transmission;
    const isLinkFailure = isFault(error) && LINK_FAILURES.has(error.code);
    if (stream.closed === null && !isLinkFailure) this.#handles.get(stream)?.abort(error);
    this.#settle(transmission, 'link-failed');
  }

  async #runHandler(state: StreamState): Promise<void> {
    const handle = new StreamHandle(this.#host, state);
    this.#handles.set(state, handle);
    try {
      const opening = new RmpReader((await handle.read()) ?? new Uint8Array(0));
      const name = opening.str(NAME_BYTES_MAX) ?? '';
      if (!this.#handlers.has(name)) await this.onUnknown?.(name);
      const served = this.#handlers.get(name);
      if (served === undefined) {
        this.#port.onMissing(state.peer, name);
        throw new Fault(ERROR_CODE.streamNotOffered, `its agent does not offer ${name}`);
      }
      if (served.access !== state.method)
        throw new Fault(ERROR_CODE.nodeNotPermitted, `${name} needs ${served.access} access`);
      await served.handler(opening.rest(), handle);
      handle.end();
    } catch (error) {
      handle.end(encodeError(error));
    }
  }
}
