/** Sends a request to the best striker, and moves it to another one if that fails. */
import { hash } from 'node:crypto';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Answer, ChatEvent, RequestOptions, StrikerView, Work, WorkerEvent } from './contract.ts';
import type { Directory } from './directory.ts';
import { errors } from './public/errors.ts';
import { FORGE_LIMITS as LIMITS } from './public/limits.ts';
import {
  type AnswerPart,
  type ChatRequest,
  type EmbeddingRequest,
  type EmbeddingResponse,
  textLength,
} from './public/messages.ts';
import { type Candidate, keyOf, type Needs, route } from './routing.ts';
import type { Usage } from './usage.ts';

const CONVERSATIONS_MAX = 1_000;

export interface Routing extends RequestOptions {
  readonly user: string;
  readonly signal: AbortSignal;
  /** True if the caller can discard text that it has received, so that a failover may restart the answer. */
  readonly mayRestart: boolean;
  /** The only striker that may serve the request. Undefined lets the router choose. */
  readonly pinned?: StrikerView;
}

/**
 * The state of a request across attempts: its needs, as narrowed by failures, and the keys of the strikers that failed.
 */
interface Attempts {
  needs: Needs;
  readonly failed: string[];
}

/** What has been generated so far, over all attempts. */
interface Progress {
  text: string;
  tokens: number;
  reasoning: string;
  joules: number;
}

/**
 * The striker chosen for an attempt. The request counts towards its load from the choice until `release`, so that
 * simultaneous requests spread over the strikers.
 */
interface Chosen extends Candidate {
  release(): void;
}

type Ending = Extract<AnswerPart, { kind: 'end' }>;

export class Router {
  readonly #platform: Platform;
  readonly #directory: Directory;
  readonly #usage: Usage;
  readonly #conversations = new Map<string, string>();
  readonly totals = { requests: 0, tokens: 0, failovers: 0 };

  constructor(platform: Platform, directory: Directory, usage: Usage) {
    this.#platform = platform;
    this.#directory = directory;
    this.#usage = usage;
  }

  async *chat(request: ChatRequest, routing: Routing): AsyncGenerator<ChatEvent> {
    const conversation = hash(
      'sha256',
      JSON.stringify(request.messages.slice(0, request.messages.findIndex(({ role }) => role === 'user') + 1)),
    );
    const cachedOn = request.messages.some(({ role }) => role === 'assistant')
      ? this.#conversations.get(conversation)
      : undefined;
    const attempts: Attempts = { needs: { ...this.needsOf(request, routing), cachedOn }, failed: [] };
    const tokensMax = Math.min(
      request.max_completion_tokens ?? request.max_tokens ?? Infinity,
      await this.#usage.allowance(routing.user),
    );
    const deadline = systemClock.mono() + (routing.maxMs ?? Infinity);
    const partial: Progress = { text: '', tokens: 0, reasoning: '', joules: 0 };
    let chosen = await this.#choose(attempts, routing);
    let ending: Ending | undefined;
    let usage = { promptTokens: 0, completionTokens: 0 };
    try {
      for (;;) {
        const resumedTokens = partial.tokens;
        try {
          const body = continuation(request, chosen.model.id, partial.text, tokensMax - partial.tokens);
          ending = yield* this.#attempt(chosen, body, partial, deadline, routing);
          const { prompt_tokens: prompt = 0, completion_tokens: completion = partial.tokens - resumedTokens } =
            ending.usage ?? {};
          usage = { promptTokens: Math.max(0, prompt - resumedTokens), completionTokens: resumedTokens + completion };
          break;
        } catch (error) {
          const failed = chosen.striker;
          const why = this.#note(error, chosen, attempts, routing);
          if (partial.tokens > 0) attempts.needs = { ...attempts.needs, model: chosen.model.id };
          chosen = await this.#choose(attempts, routing, why);
          const canContinue =
            chosen.striker.isLlamaCpp &&
            partial.reasoning === '' &&
            (request.response_format?.type ?? 'text') === 'text';
          const restarts = partial.tokens > 0 && !canContinue;
          if (restarts && !routing.mayRestart) throw why;
          if (restarts) Object.assign(partial, { text: '', tokens: 0, reasoning: '' });
          yield { kind: 'failover', why: `${failed.node} failed: ${why.message}`, restarts };
        }
      }
    } finally {
      chosen.release();
      // An answer that was cancelled or broke off counts as far as it got.
      if (ending === undefined) usage.completionTokens = partial.tokens;
      if (ending !== undefined || partial.tokens > 0) this.#record(routing.user, chosen, usage, partial.joules);
    }
    this.#remember(conversation, chosen);
    const { striker, model } = chosen;
    const origin = { node: striker.node, striker: striker.name, model: model.id, failovers: attempts.failed.length };
    yield {
      kind: 'done',
      answer: {
        text: partial.text,
        ...(partial.reasoning !== '' && { reasoning: partial.reasoning }),
        toolCalls: ending.toolCalls,
        finishReason: ending.finishReason,
        ...origin,
        ...usage,
        joules: partial.joules,
      },
    };
  }

  async answer(request: ChatRequest, routing: Omit<Routing, 'mayRestart'>): Promise<Answer> {
    for await (const event of this.chat(request, { ...routing, mayRestart: true }))
      if (event.kind === 'done') return event.answer;
    throw new Fault(errors.modelServerFailed, 'the answer has no end');
  }

  /** Sends a large batch in slices, all to the same model, because the vectors of two models cannot be compared. */
  async embed(request: EmbeddingRequest, routing: Routing): Promise<EmbeddingResponse> {
    await this.#usage.allowance(routing.user);
    const { input } = request;
    const inputs = typeof input === 'string' || typeof input[0] === 'number' ? [input] : input;
    if (inputs.length > LIMITS.embeddingInputsMax)
      throw new Fault(errors.invalidModelRequest, `a request has at most ${String(LIMITS.embeddingInputsMax)} inputs`);
    const data: unknown[] = [];
    let model = request.model;
    let promptTokens = 0;
    let last: Candidate | undefined;
    try {
      while (data.length < inputs.length) {
        const slice = inputs.slice(data.length, data.length + LIMITS.embeddingSliceInputs);
        const { response, chosen } = await this.#embedSlice({ ...request, model, input: slice }, routing);
        const offset = data.length;
        data.push(
          ...(response.data as { index?: number }[]).map((item, at) => ({
            ...item,
            index: offset + (item.index ?? at),
          })),
        );
        last = chosen;
        model = chosen.model.id;
        promptTokens += response.usage?.prompt_tokens ?? 0;
      }
    } finally {
      if (last !== undefined) this.#record(routing.user, last, { promptTokens, completionTokens: 0 }, 0);
    }
    return { object: 'list', model, data, usage: { prompt_tokens: promptTokens, total_tokens: promptTokens } };
  }

  async #embedSlice(
    request: EmbeddingRequest & { input: unknown[] },
    routing: Routing,
  ): Promise<{ response: EmbeddingResponse; chosen: Candidate }> {
    const longest = request.input.toSorted((a, b) => textLength(b) - textLength(a)).slice(0, 1);
    const attempts: Attempts = {
      needs: { ...this.needsOf({ model: request.model, input: longest }, routing), isEmbedding: true },
      failed: [],
    };
    for (let chosen = await this.#choose(attempts, routing); ;) {
      try {
        const work = { ...targetOf(chosen, routing), embed: { ...request, model: chosen.model.id } };
        for await (const event of this.#open(chosen, work, routing.signal))
          if (event.kind === 'embeddings' && event.response.data.length === request.input.length)
            return { response: event.response, chosen };
        throw new Fault(errors.modelServerFailed, 'the striker did not return one embedding for each input');
      } catch (error) {
        chosen = await this.#choose(attempts, routing, this.#note(error, chosen, attempts, routing));
      }
    }
  }

  needsOf(request: ChatRequest | EmbeddingRequest, options: RequestOptions): Needs {
    const characters = textLength(request);
    if (characters > LIMITS.requestBytesMax)
      throw new Fault(errors.promptTooLong, `a request has at most ${String(LIMITS.requestBytesMax)} bytes of text`);
    return {
      model: request.model,
      characters,
      aid: options.on === undefined ? undefined : this.#platform.members.find(options.on).aid,
      isPrivate: options.private,
      needsWatts: options.maxJoules !== undefined,
    };
  }

  /**
   * Runs one attempt on the chosen striker, and adds its output to `partial`. The attempt ends early at the time or
   * energy limit.
   */
  async *#attempt(
    chosen: Chosen,
    chat: ChatRequest,
    partial: Progress,
    deadline: number,
    routing: Routing,
  ): AsyncGenerator<ChatEvent, Ending> {
    const { node, watts, slots } = chosen.striker;
    const limit = new AbortController();
    const timers: NodeJS.Timeout[] = [];
    const endIn = (ms: number, reason: string): void => {
      if (Number.isFinite(ms)) timers.push(systemClock.after(Math.min(ms, 2 ** 31 - 1), () => limit.abort(reason)));
    };
    endIn(deadline - systemClock.mono(), 'time');
    let startedAt: number | undefined;
    let shown: number | undefined;
    try {
      for await (const event of this.#open(
        chosen,
        { ...targetOf(chosen, routing), chat },
        AbortSignal.any([routing.signal, limit.signal]),
      )) {
        if (event.kind === 'end') return event;
        if (event.kind === 'text') {
          partial.tokens += 1;
          if (event.isReasoning) partial.reasoning += event.text;
          else partial.text += event.text;
          yield event;
        } else if (event.kind === 'progress' && event.ahead === null && startedAt === undefined) {
          startedAt = systemClock.mono();
          if (watts !== null) endIn((1_000 * ((routing.maxJoules ?? Infinity) - partial.joules)) / watts, 'energy');
          yield { kind: 'start', node, model: chosen.model.id, canContinue: chosen.striker.isLlamaCpp };
        } else if (event.kind === 'progress' && event.ahead !== null && event.ahead !== shown) {
          shown = event.ahead;
          yield {
            kind: 'waiting',
            reason: `all ${String(slots)} slots on ${node} are in use; ${String(shown)} requests are ahead in the queue`,
          };
        }
      }
      throw new Fault(errors.modelServerFailed, 'the striker stopped before the end of the answer');
    } catch (error) {
      if (limit.signal.aborted)
        return { kind: 'end', finishReason: String(limit.signal.reason), toolCalls: [], usage: null };
      throw error;
    } finally {
      timers.forEach(clearTimeout);
      if (startedAt !== undefined) partial.joules += ((watts ?? 0) * (systemClock.mono() - startedAt)) / 1_000;
    }
  }

  async *#open({ striker, release }: Chosen, work: Work, signal: AbortSignal): AsyncGenerator<WorkerEvent> {
    try {
      const { streams } = this.#platform;
      const json = JSON.stringify(work);
      const options = { signal, idleTimeoutMs: LIMITS.silenceMsMax };
      if (Buffer.byteLength(json) <= LIMITS.requestBytesMax)
        yield* streams.open(striker.aid, 'forge.work', work, options);
      else yield* streams.open(striker.aid, 'forge.work-large', {}, { ...options, upload: [Buffer.from(json)] });
    } finally {
      release();
    }
  }

  /**
   * Chooses the best striker, preferring those that have not failed for this request. If no striker is suitable, throws
   * `failure`, or the routing error if there is none.
   */
  async #choose({ needs, failed }: Attempts, { pinned }: Routing, failure?: Fault): Promise<Chosen> {
    const best = (): Candidate => {
      const { strikers, unreachable } = this.#directory.list();
      const candidates = route(
        { strikers: strikers.filter((striker) => keyOf(pinned ?? striker) === keyOf(striker)), unreachable },
        needs,
      );
      return candidates.find(({ striker }) => !failed.includes(keyOf(striker))) ?? candidates[0];
    };
    for (let isStrict = false; ; isStrict = true) {
      await this.#directory.refresh(isStrict);
      try {
        const candidate = best();
        return { ...candidate, release: this.#directory.begin(candidate.striker) };
      } catch (error) {
        if (isStrict) throw failure ?? error;
      }
    }
  }

  /** Records a failed attempt. Throws if another attempt cannot help. */
  #note(error: unknown, { striker, model }: Candidate, attempts: Attempts, { signal }: Routing): Fault {
    if (!isFault(error) || signal.aborted || error.code === ERROR_CODE.invalidModelRequest) throw error;
    const fault =
      error.code.startsWith('RN-FORGE') || error.retry === 'never'
        ? error
        : new Fault(errors.modelServerFailed, error.message);
    if (fault.code === ERROR_CODE.promptTooLong)
      attempts.needs = { ...attempts.needs, refusedContext: model.contextTokens };
    if (attempts.failed.push(keyOf(striker)) >= LIMITS.attemptsMax) throw fault;
    this.totals.failovers += 1;
    return fault;
  }

  #record(
    user: string,
    { striker }: Candidate,
    tokens: Pick<Answer, 'promptTokens' | 'completionTokens'>,
    joules: number,
  ): void {
    this.totals.requests += 1;
    this.totals.tokens += tokens.completionTokens;
    this.#usage.record({ user, node: striker.node, requests: 1, ...tokens, joules });
  }

  #remember(conversation: string, { striker }: Candidate): void {
    this.#conversations.delete(conversation);
    this.#conversations.set(conversation, keyOf(striker));
    if (this.#conversations.size > CONVERSATIONS_MAX)
      this.#conversations.delete(this.#conversations.keys().next().value ?? '');
  }
}

function targetOf(
  { striker, model }: Candidate,
  routing: Routing,
): Pick<Work, 'striker' | 'isPrivate' | 'expectsLocal'> {
  return { striker: striker.name, isPrivate: routing.private, expectsLocal: model.isRemote === false };
}

/**
 * Returns the request that continues an answer after `text`, by ending it with an assistant message. llama.cpp
 * continues such a message, and streams only the rest.
 */
function continuation(request: ChatRequest, model: string, text: string, tokensLeft: number): ChatRequest {
  const last = request.messages.at(-1);
  const prefix = last?.role === 'assistant' && typeof last.content === 'string' ? last.content : undefined;
  const earlier = prefix === undefined ? request.messages : request.messages.slice(0, -1);
  const messages = text === '' ? request.messages : [...earlier, { role: 'assistant', content: (prefix ?? '') + text }];
  const rest = Object.fromEntries(
    Object.entries(request).filter(([field]) => !/^max_(?:completion_)?tokens$/.test(field)),
  );
  return { ...rest, model, messages, ...(Number.isFinite(tokensLeft) && { max_tokens: Math.max(1, tokensLeft) }) };
}
