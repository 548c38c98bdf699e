/** One model server that is registered on this node: its health, its speed and its queue. */
import { Fault, isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import type { StrikerConfig, StrikerReport, Work, WorkerEvent } from './contract.ts';
import { errors } from './errors.ts';
import { FORGE_LIMITS as LIMITS } from './limits.ts';
import { embeddingResponse } from './messages.ts';
import { serviceOf } from './names.ts';
import { corrections, measureSpeed, probe, type ServerFacts, SpeedMeter } from './probe.ts';
import { fetchJson, streamChat } from './server-client.ts';
import { Slots, type Ticket } from './slots.ts';

export class Striker {
  readonly config: StrikerConfig;
  readonly #slots = new Slots();
  readonly #speeds = new Map<string, number>();
  readonly #stopped = new AbortController();
  #facts: ServerFacts | undefined;
  #failure: Fault | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(config: StrikerConfig) {
    this.config = config;
  }

  get failure(): Fault | undefined {
    return this.#failure;
  }

  get report(): StrikerReport {
    const { config } = this;
    const isStarting = this.#facts === undefined && (config.file !== undefined || this.#failure === undefined);
    const state = isStarting || this.#failure?.code === 'RN-FORGE-004' ? 'loading' : this.#failure === undefined ? 'ready' : 'down';
    const models = (this.#facts?.models ?? []).map((model) => ({ ...model, tokensPerSecond: this.#speeds.get(model.id) ?? null }));
    return {
      name: config.name,
      state,
      isLlamaCpp: this.#facts?.isLlamaCpp ?? false,
      models,
      slots: this.#slots.size,
      load: this.#slots.load,
      watts: config.watts ?? null,
      service: config.file === undefined ? null : serviceOf(config.name),
      notes: [...(state === 'down' ? [this.#failure?.message ?? ''] : []), ...corrections(config, models)],
    };
  }

  async check(): Promise<void> {
    try {
      this.#facts = await probe(this.config);
      this.#slots.size = this.#facts.slots;
      this.#failure = undefined;
    } catch (error) {
      if (!isFault(error)) throw error;
      this.#failure = error;
    }
  }

  /** Checks the server until `stop`. Resolves when the first check is done and, if the server is ready, its speed is measured. */
  async watch(onCheck: () => void): Promise<void> {
    let measuring: Promise<void> | undefined;
    const step = async (): Promise<void> => {
      await this.check();
      if (this.#stopped.signal.aborted) return;
      onCheck();
      if (this.#failure === undefined) measuring ??= this.#measure();
      this.#timer = setTimeout(() => void step(), this.report.state === 'loading' ? SECOND : LIMITS.probeMs).unref();
    };
    await step();
    await measuring;
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#stopped.abort();
  }

  /** Reports progress while nothing else happens, so that the caller can tell a slow model from a dead node. */
  async *serve(work: Work, signal: AbortSignal): AsyncGenerator<WorkerEvent> {
    if (this.#slots.load >= this.#slots.size + LIMITS.queueMax)
      throw new Fault(errors['RN-FORGE-005'], `${String(LIMITS.queueMax)} requests already wait for ${this.config.name}`);
    const ticket = this.#slots.take();
    signal.addEventListener('abort', ticket.release, { once: true });
    const events = this.#run(work, ticket, signal);
    try {
      if (ticket.ahead() !== null) yield { kind: 'progress', ahead: ticket.ahead() };
      for (let next = events.next(); ;) {
        // Its failure may come after the caller has left.
        next.catch(() => undefined);
        const result = await within(next, LIMITS.keepAliveMs);
        if (result?.done === true || signal.aborted) return;
        yield result?.value ?? { kind: 'progress', ahead: ticket.ahead() };
        if (result !== undefined) next = events.next();
      }
    } catch (error) {
      if (!signal.aborted && (isFault(error, 'RN-FORGE-004') || isFault(error, 'RN-FORGE-006'))) await this.check();
      throw error;
    } finally {
      ticket.release();
    }
  }

  async *#run(work: Work, ticket: Ticket, signal: AbortSignal): AsyncGenerator<WorkerEvent> {
    await ticket.granted;
    yield { kind: 'progress', ahead: null };
    if ('embed' in work) {
      const deadline = AbortSignal.any([signal, AbortSignal.timeout(LIMITS.firstTokenMsMax)]);
      const { data: response } = embeddingResponse.safeParse(await fetchJson(this.config, 'embeddings', work.embed, deadline));
      if (response === undefined) throw new Fault(errors['RN-FORGE-006'], `${this.config.url} returned no embeddings`);
      yield { kind: 'embeddings', response };
      return;
    }
    const meter = new SpeedMeter();
    for await (const part of streamChat(this.config, work.chat, signal)) {
      if (part.kind === 'text') meter.count();
      else this.#learn(work.chat.model ?? '', meter.tokensPerSecond);
      yield part;
    }
  }

  /** Only the first model is tested, because a server such as Ollama would load each of them. */
  async #measure(): Promise<void> {
    const model = this.#facts?.models[0]?.id ?? '';
    this.#learn(model, await measureSpeed(this.config, model, this.#stopped.signal));
  }

  #learn(model: string, speed: number | undefined): void {
    if (speed !== undefined) this.#speeds.set(model, 0.7 * (this.#speeds.get(model) ?? speed) + 0.3 * speed);
  }
}

/** Undefined if the promise has not settled in time. */
export async function within<Value>(promise: Promise<Value>, ms: number): Promise<Value | undefined> {
  let timer: NodeJS.Timeout | undefined;
  try {
    return await Promise.race([promise, new Promise<undefined>((resolve) => (timer = setTimeout(resolve, ms, undefined)))]);
  } finally {
    clearTimeout(timer);
  }
}
