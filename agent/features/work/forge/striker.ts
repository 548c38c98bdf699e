/** One model server that is registered on this node: its health, its speed and its queue. */
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import type { ModelReport } from './public/model-report.ts';
import type { StrikerConfig, StrikerReport, Work, WorkerEvent } from './contract.ts';
import { errors } from './public/errors.ts';
import { FORGE_LIMITS as LIMITS } from './public/limits.ts';
import {
  type ChatRequest,
  COMPLETION,
  type EmbeddingRequest,
  type EmbeddingResponse,
  embeddingResponse,
} from './public/messages.ts';
import { canBeDefault, defaultOf, isNamed, isRemote, type Purpose, serves } from './public/models.ts';
import { serviceOf } from './public/names.ts';
import { Ollama } from './ollama.ts';
import { corrections, measureSpeed, probe, type ServerFacts, SpeedMeter } from './probe.ts';
import { fetchJson, streamChat } from './public/server-client.ts';
import { remoteFault } from './routing.ts';
import { Slots, type Ticket } from './slots.ts';

const PURPOSES: readonly Purpose[] = ['chat', 'embedding'];

export class Striker {
  /** The striker's configuration. The object is replaced when a default model is recorded. */
  config: StrikerConfig;
  readonly #ollama: Ollama;
  readonly #slots = new Slots();
  readonly #speeds = new Map<string, number>();
  readonly #stopped = new AbortController();
  #facts: ServerFacts | undefined;
  #failure: Fault | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(config: StrikerConfig) {
    this.config = config;
    this.#ollama = new Ollama(config);
  }

  get failure(): Fault | undefined {
    return this.#failure;
  }

  get report(): StrikerReport {
    const { config } = this;
    const isStarting = this.#facts === undefined && (config.file !== undefined || this.#failure === undefined);
    const state =
      isStarting || this.#failure?.code === ERROR_CODE.modelLoading
        ? 'loading'
        : this.#failure === undefined
          ? 'ready'
          : 'down';
    const models = this.#models();
    return {
      name: config.name,
      state,
      isLlamaCpp: this.#facts?.isLlamaCpp ?? false,
      isOllama: this.#facts?.isOllama ?? false,
      models,
      slots: this.#slots.size,
      load: this.#slots.load,
      watts: config.watts ?? null,
      service: config.file === undefined ? null : serviceOf(config.name),
      notes: [
        ...(state === 'down' ? [this.#failure?.message ?? ''] : []),
        ...corrections(config, defaultOf(models, 'chat')),
        ...this.#missingDefaults(models),
      ],
    };
  }

  async check(): Promise<void> {
    try {
      this.#facts = await probe(this.config, this.#ollama);
      this.#recordDefaults(this.#facts);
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
      this.#timer = systemClock
        .after(this.report.state === 'loading' ? SECOND : LIMITS.probeMs, () => void step())
        .unref();
    };
    await step();
    await measuring;
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#stopped.abort();
  }

  /**
   * Queues and runs one request. Yields progress events while there is no output, so that the caller can distinguish a
   * slow model from a dead node.
   */
  async *serve(work: Work, signal: AbortSignal): AsyncGenerator<WorkerEvent> {
    if (this.#slots.load >= this.#slots.size + LIMITS.queueMax)
      throw new Fault(
        errors.modelQueueFull,
        `${String(LIMITS.queueMax)} requests already wait for ${this.config.name}`,
      );
    const ticket = this.#slots.take();
    signal.addEventListener('abort', ticket.release, { once: true });
    const events = this.#run(work, ticket, signal);
    try {
      if (ticket.ahead() !== null) yield { kind: 'progress', ahead: ticket.ahead() };
      for (let next = events.next(); ;) {
        // The pending event may reject after the caller has left.
        next.catch(() => undefined);
        const result = await within(next, LIMITS.keepAliveMs);
        if (result?.done === true || signal.aborted) return;
        yield result?.value ?? { kind: 'progress', ahead: ticket.ahead() };
        if (result !== undefined) next = events.next();
      }
    } catch (error) {
      if (!signal.aborted && (isFault(error, ERROR_CODE.modelLoading) || isFault(error, ERROR_CODE.modelServerFailed)))
        await this.check();
      throw error;
    } finally {
      ticket.release();
    }
  }

  async *#run(work: Work, ticket: Ticket, signal: AbortSignal): AsyncGenerator<WorkerEvent> {
    await ticket.granted;
    yield { kind: 'progress', ahead: null };
    const name = ('embed' in work ? work.embed : work.chat).model ?? '';
    const model = this.#models().find(({ id }) => id === name);
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(LIMITS.firstTokenMsMax)]);
    const isOllama = this.#facts?.isOllama === true;
    if (work.isPrivate === true && model?.isRemote !== false) throw remoteFault(name);
    const mustBeLocal = work.isPrivate === true || work.expectsLocal === true;
    if (mustBeLocal && (model?.isRemote === true || (isOllama && !(await this.#ollama.isLocal(name, deadline)))))
      throw new Fault(errors.modelServerFailed, `${this.config.url} no longer has ${name} as a local model`);
    const ollama =
      isOllama && !isRemote(this.#facts?.models.find(({ id }) => id === name) ?? { id: name })
        ? this.#ollama
        : undefined;
    if ('embed' in work) {
      yield {
        kind: 'embeddings',
        response: (await ollama?.embed(work.embed, deadline)) ?? (await this.#embed(work.embed, deadline)),
      };
      return;
    }
    await ollama?.refuseOverlong(work.chat, deadline);
    const meter = new SpeedMeter();
    for await (const part of this.#stream(work.chat, signal)) {
      if (part.kind === 'text') meter.count();
      else {
        this.#learn(name, meter.tokensPerSecond);
        await ollama?.refuseIfCut(
          name,
          part.usage?.prompt_tokens ?? 0,
          AbortSignal.any([signal, AbortSignal.timeout(LIMITS.stallMsMax)]),
        );
      }
      yield part;
    }
  }

  #stream({ [COMPLETION]: suffix, ...chat }: ChatRequest, signal: AbortSignal): ReturnType<typeof streamChat> {
    const { messages, ...options } = chat;
    if (typeof suffix === 'string') {
      const prompt = messages.map(({ content }) => String(content)).join('');
      return streamChat(this.config, { ...options, prompt, ...(suffix !== '' && { suffix }) }, signal, {
        path: 'completions',
      });
    }
    const holdsCallsBack = chat['tools'] != null && this.#facts?.isLlamaCpp !== true;
    return streamChat(this.config, chat, signal, holdsCallsBack ? { stallMs: LIMITS.toolCallMsMax } : {});
  }

  async #embed(request: EmbeddingRequest, signal: AbortSignal): Promise<EmbeddingResponse> {
    const { data: response } = embeddingResponse.safeParse(await fetchJson(this.config, 'embeddings', request, signal));
    if (response === undefined) throw new Fault(errors.modelServerFailed, `${this.config.url} returned no embeddings`);
    return response;
  }

  /** Returns the server's models. If a recorded default is gone, the oldest model replaces it. */
  #models(): ModelReport[] {
    const { models = [], isRemote: isServerRemote = false } = this.#facts ?? {};
    const defaults = PURPOSES.map((purpose) => {
      const name = this.config.defaults?.[purpose];
      return name === undefined
        ? defaultOf(models, purpose)
        : (models.find((model) => isNamed(model, name) && canBeDefault(model)) ??
            defaultOf(models.toReversed(), purpose));
    });
    return models.map((model) => ({
      ...model,
      isRemote: isServerRemote || isRemote(model),
      isDefault: defaults.includes(model),
      tokensPerSecond: this.#speeds.get(model.id) ?? null,
    }));
  }

  /**
   * Records a default model for each purpose that has none yet. Skips llama.cpp, which has only the model that it was
   * started with.
   */
  #recordDefaults({ isLlamaCpp, models }: ServerFacts): void {
    for (const purpose of isLlamaCpp ? [] : PURPOSES) {
      const id = this.config.defaults?.[purpose] === undefined ? defaultOf(models, purpose)?.id : undefined;
      if (id !== undefined) this.config = { ...this.config, defaults: { ...this.config.defaults, [purpose]: id } };
    }
  }

  #missingDefaults(models: readonly ModelReport[]): string[] {
    return PURPOSES.flatMap((purpose) => {
      const name = this.config.defaults?.[purpose];
      if (
        name === undefined ||
        models.length === 0 ||
        models.some((model) => isNamed(model, name) && model.isDefault === true && serves(model, purpose))
      )
        return [];
      return `its default ${purpose} model ${name} is gone or has become remote, and ${defaultOf(models, purpose)?.id ?? 'none'} answers instead; choose one with \`robonet forge add URL --model NAME\``;
    });
  }

  /**
   * Measures the speed of the default chat model. Other models are not tested, because a server such as Ollama would
   * have to load each one.
   */
  async #measure(): Promise<void> {
    const model = defaultOf(this.#models(), 'chat')?.id;
    if (model !== undefined) this.#learn(model, await measureSpeed(this.config, model, this.#stopped.signal));
  }

  #learn(model: string, speed: number | undefined): void {
    if (speed !== undefined) this.#speeds.set(model, 0.7 * (this.#speeds.get(model) ?? speed) + 0.3 * speed);
  }
}

/** Waits up to `ms` for a promise. Resolves with its value, or with undefined if it has not settled in time. */
export async function within<Value>(promise: Promise<Value>, ms: number): Promise<Value | undefined> {
  let timer: NodeJS.Timeout | undefined;
  try {
    return await Promise.race([
      promise,
      new Promise<undefined>((resolve) => {
        timer = systemClock.after(ms, () => resolve(undefined));
      }),
    ]);
  } finally {
    clearTimeout(timer);
  }
}
