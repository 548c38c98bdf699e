/** Two stream multiplexers on a simulated link with limited bandwidth, latency, a frame size and outages. */
import type { Millis } from '#core/time/time.ts';
import { Multiplexer, type StreamState, type Transmission } from '#mesh/streams/multiplexer.ts';
import { EventQueue } from '#test/sim/event-queue.ts';

type Side = 'client' | 'server';

interface LinkModel {
  bytesPerMs: number;
  latencyMs: Millis;
  frameBytes: number;
  /** Further delay of each frame, as from a radio or a busy processor. Frames keep their order. */
  jitterMs?: () => Millis;
}

const HEADER_BYTES = 100;

export class StreamWorld {
  readonly nodes: Record<Side, Multiplexer>;
  readonly link: LinkModel;
  now: Millis = 0;
  /** The longest time that a heartbeat would have waited behind stream data. */
  queueDelayMsMax: Millis = 0;
  onChanged: (side: Side, stream: StreamState) => void = () => undefined;
  readonly #events = new EventQueue();
  readonly #busyUntil = { client: 0, server: 0 };
  readonly #arrivesAt = { client: 0, server: 0 };
  readonly #inFlight = new Map<Transmission, Multiplexer>();
  #downUntil: Millis = 0;

  constructor(link: LinkModel, isRemote = false) {
    const hooks = { isRemote: () => isRemote, hasChannel: () => false, onDelivered: () => undefined };
    this.nodes = { client: new Multiplexer(0, hooks), server: new Multiplexer(0, hooks) };
    this.link = link;
  }

  after(ms: Millis, run: () => void): void {
    this.#events.add(this.now + ms, run);
  }

  /** Loses all segments and receipts in flight. */
  cut(ms: Millis): void {
    this.#downUntil = this.now + ms;
    for (const [transmission, node] of this.#inFlight) node.settle(transmission, 'link-failed', this.now);
    this.#inFlight.clear();
  }

  run(ms: Millis): void {
    const end = this.now + ms;
    for (;;) {
      this.#poll('client', 'server');
      this.#poll('server', 'client');
      if (this.now >= end) return;
      this.now = Math.min(end, this.#events.nextAt ?? end, this.nodes.client.wakeAt, this.nodes.server.wakeAt);
      if (this.#events.nextAt === this.now) this.#events.take()?.();
    }
  }

  #poll(from: Side, to: Side): void {
    for (;;) {
      for (const transmission of this.nodes[from].poll(this.now)) this.#send(from, to, transmission);
      const changed = this.nodes[from].takeChanged();
      if (changed.length === 0) return;
      for (const stream of changed) this.onChanged(from, stream);
    }
  }

  #send(from: Side, to: Side, transmission: Transmission): void {
    const { stream, segment } = transmission;
    const node = this.nodes[from];
    const bytes = segment.data.length + HEADER_BYTES;
    if (this.now < this.#downUntil) return this.after(0, () => node.settle(transmission, 'link-failed', this.now));
    if (bytes > this.link.frameBytes) return this.after(0, () => node.settle(transmission, 'too-large', this.now));
    this.#inFlight.set(transmission, node);
    this.#carry(from, bytes, () => {
      if (!this.#inFlight.has(transmission)) return;
      const receipt = this.nodes[to].receive(from, stream.isClient ? stream.method : null, segment, this.now);
      this.#carry(to, HEADER_BYTES, () => {
        if (this.#inFlight.delete(transmission)) node.settle(transmission, receipt, this.now);
      });
    });
  }

  #carry(from: Side, bytes: number, arrive: () => void): void {
    this.#busyUntil[from] = Math.max(this.#busyUntil[from], this.now) + bytes / this.link.bytesPerMs;
    this.queueDelayMsMax = Math.max(this.queueDelayMsMax, this.#busyUntil[from] - this.now);
    const at = this.#busyUntil[from] + this.link.latencyMs + (this.link.jitterMs?.() ?? 0);
    this.#arrivesAt[from] = Math.max(this.#arrivesAt[from], at);
    this.#events.add(this.#arrivesAt[from], arrive);
  }
}
