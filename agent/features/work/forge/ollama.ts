/**
 * The client for Ollama's native API. Ollama's OpenAI API hides which models are remote and which context size is
 * loaded, and silently truncates long input.
 */
import * as z from 'zod';
import { jsonOf } from '#core/bytes/json.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { ModelReport } from './public/model-report.ts';
import { errors } from './public/errors.ts';
import { FORGE_LIMITS as LIMITS } from './public/limits.ts';
import { type ChatRequest, type EmbeddingRequest, type EmbeddingResponse, textLength } from './public/messages.ts';
import { isRemote as isRemoteModel } from './public/models.ts';
import { fetchIfOffered, type Server } from './public/server-client.ts';

/** The smallest context that Ollama loads by default, unless the model was trained with less. */
const CONTEXT_TOKENS_MIN = 2_048;

const origin = { remote_host: z.string().nullish(), capabilities: z.array(z.string()).nullish() };
const tagList = z.object({ models: z.array(z.object({ name: z.string(), digest: z.string().nullish(), ...origin })) });
const loadedList = z.object({ models: z.array(z.object({ name: z.string(), context_length: z.int().nullish() })) });
const details = z.object({ ...origin, model_info: z.record(z.string(), z.unknown()).nullish() });
const trial = z.object({ prompt_eval_count: z.number().default(0) });
const embedded = trial.extend({ embeddings: z.array(z.array(z.number())) });
const contentParts = z.array(
  z.object({ text: z.string().optional(), image_url: z.union([z.string(), z.object({ url: z.string() })]).optional() }),
);
const toolCalls = z.array(z.object({ function: z.object({ name: z.string(), arguments: z.string() }) }));

type Model = Omit<ModelReport, 'tokensPerSecond'>;

export class Ollama {
  readonly #server: Server;
  readonly #details = new Map<string, { readonly digest: unknown; readonly value: z.infer<typeof details> }>();
  /** The context size in tokens with which each model was last seen loaded, by model name. */
  readonly #contexts = new Map<string, number>();
  #isRecognised = false;

  constructor(server: Server) {
    this.#server = server;
  }

  /**
   * Adds what Ollama's native API reports to the models that its OpenAI API listed. Returns undefined if the server is
   * not Ollama.
   */
  async describe(models: readonly Model[], signal: AbortSignal): Promise<readonly Model[] | undefined> {
    const tags = tagList.safeParse(await this.#fetch('tags', undefined, signal)).data?.models;
    if (tags?.some(({ name }) => models.some(({ id }) => id === name)) !== true) {
      if (this.#isRecognised)
        throw new Fault(
          errors.modelServerFailed,
          `${this.#server.url}: Ollama does not say which of its models are remote`,
        );
      return undefined;
    }
    this.#isRecognised = true;
    await this.#readContexts(signal);
    const described: Model[] = [];
    for (const model of models) {
      const tag = tags.find(({ name }) => name === model.id);
      if (tag === undefined) continue;
      const isRemote = isRemoteModel(model) || Boolean(tag.remote_host);
      // Ollama would forward a request for the details of a remote model to the internet.
      if (!isRemote && (!this.#details.has(tag.name) || this.#details.get(tag.name)?.digest !== tag.digest)) {
        const value =
          details.safeParse(await this.#fetch('show', { model: tag.name }, signal).catch(unlessAborted(signal))).data ??
          {};
        this.#details.set(tag.name, { digest: tag.digest, value });
      }
      const capabilities = this.#details.get(tag.name)?.value.capabilities ?? tag.capabilities;
      described.push({
        ...model,
        isRemote,
        ...(capabilities && {
          canChat: capabilities.includes('completion'),
          canEmbed: capabilities.includes('embedding'),
        }),
        contextTokens: this.#contexts.get(model.id) ?? Math.min(model.contextTokens, this.#trained(model.id)),
        parameters: this.#fact(model.id, 'general.parameter_count') ?? null,
      });
    }
    return described;
  }

  /**
   * Returns whether a model runs on the server itself. Queries Ollama every time, because a name can come to refer to a
   * remote model between two probes.
   */
  async isLocal(model: string, signal: AbortSignal): Promise<boolean> {
    const tag = tagList
      .safeParse(await this.#fetch('tags', undefined, signal))
      .data?.models.find(({ name }) => name === model);
    return tag !== undefined && !tag.remote_host;
  }

  /**
   * Throws if a prompt does not fit the model's context. To find out, sends a prompt that may be too long to Ollama
   * with truncation off; the real request then finds the prompt in Ollama's cache.
   */
  async refuseOverlong(request: ChatRequest, signal: AbortSignal): Promise<void> {
    const { model = '', tools } = request;
    const messages = request.messages.map(nativeMessage);
    const bytes = textLength(request);
    // A model that is not loaded may get any context size. A larger context that is loaded now may have been requested
    // by another client, and Ollama then reloads the model.
    const context = Math.min((await this.#readContexts(signal)).get(model) ?? 0, CONTEXT_TOKENS_MIN);
    // A token has at least one byte, so a prompt this short fits. Half of the context is left for the model's template.
    if (bytes < context / 2 && messages.every(({ images }) => images.length === 0)) return;
    const response = await this.#fetch(
      'chat',
      { model, messages, tools, stream: false, truncate: false, options: { num_predict: 1 } },
      signal,
    ).catch((error: unknown) => this.#explain(error, model, signal));
    await this.refuseIfCut(
      model,
      trial.safeParse(response).data?.prompt_eval_count ?? bytes / LIMITS.bytesPerToken,
      signal,
    );
  }

  /** Throws if the prompt filled the model's whole context, which means that Ollama truncated it. */
  async refuseIfCut(model: string, promptTokens: number, signal: AbortSignal): Promise<void> {
    await this.#readContexts(signal);
    if (promptTokens >= (this.#contexts.get(model) ?? Infinity)) throw this.#tooLong(model);
  }

  /**
   * Computes embeddings through the native API, with truncation off. Returns undefined if only the OpenAI API is
   * reachable.
   */
  async embed(
    { model = '', input, dimensions, encoding_format: format }: EmbeddingRequest,
    signal: AbortSignal,
  ): Promise<EmbeddingResponse | undefined> {
    const response = await this.#fetch('embed', { model, input, dimensions, truncate: false }, signal).catch(
      (error: unknown) => this.#explain(error, model, signal),
    );
    const { embeddings, prompt_eval_count: tokens = 0 } = embedded.safeParse(response).data ?? {};
    if (embeddings === undefined) {
      await this.refuseIfCut(model, Math.max(...[input].flat().map(textLength)) / LIMITS.bytesPerToken, signal);
      return undefined;
    }
    const encode = (values: number[]): number[] | string =>
      format === 'base64' ? Buffer.from(Float32Array.from(values).buffer).toString('base64') : values;
    const data = embeddings.map((values, index) => ({ object: 'embedding', index, embedding: encode(values) }));
    return { object: 'list', model, data, usage: { prompt_tokens: tokens, total_tokens: tokens } };
  }

  async #explain(error: unknown, model: string, signal: AbortSignal): Promise<never> {
    if (!isFault(error, ERROR_CODE.promptTooLong)) throw error;
    await this.#readContexts(signal);
    throw this.#tooLong(model);
  }

  #tooLong(model: string): Fault {
    const context = this.#contexts.get(model);
    return new Fault(
      errors.promptTooLong,
      `the input does not fit the context${context === undefined ? '' : ` of ${String(context)} tokens`} that Ollama has loaded for ${model}`,
      {
        effect: 'Disregard any text that was already shown.',
        next: 'Shorten it, or start Ollama with a larger OLLAMA_CONTEXT_LENGTH.',
      },
    );
  }

  /** Returns the context size in tokens of each model that is loaded now. */
  async #readContexts(signal: AbortSignal): Promise<ReadonlyMap<string, number>> {
    const loaded = new Map<string, number>();
    for (const { name, context_length: tokens } of loadedList.safeParse(await this.#fetch('ps', undefined, signal)).data
      ?.models ?? [])
      if (tokens) loaded.set(name, Math.min(tokens, this.#trained(name)));
    for (const [name, tokens] of loaded) this.#contexts.set(name, tokens);
    return loaded;
  }

  #trained(model: string): number {
    return this.#fact(model, '.context_length') ?? Infinity;
  }

  #fact(model: string, suffix: string): number | undefined {
    const value = Object.entries(this.#details.get(model)?.value.model_info ?? {}).find(([name]) =>
      name.endsWith(suffix),
    )?.[1];
    return typeof value === 'number' && value > 0 ? value : undefined;
  }

  #fetch(path: string, body: object | undefined, signal: AbortSignal): Promise<unknown> {
    return fetchIfOffered(this.#server, `../api/${path}`, body, signal);
  }
}

/**
 * Returns an error handler that ignores a fault unless `signal` has aborted, so that one damaged model does not make
 * the other models unavailable.
 */
const unlessAborted =
  (signal: AbortSignal) =>
  (error: unknown): undefined => {
    if (signal.aborted) throw new Fault(errors.modelLoading, 'the server is still describing its models');
    if (!isFault(error)) throw error;
    return undefined;
  };

function nativeMessage({ role, content, reasoning, tool_calls: calls }: ChatRequest['messages'][number]): {
  readonly images: readonly string[];
  readonly [field: string]: unknown;
} {
  const parts = typeof content === 'string' ? [{ text: content }] : (contentParts.safeParse(content).data ?? []);
  return {
    role,
    content: parts.map(({ text = '' }) => text).join(''),
    thinking: reasoning,
    images: parts.flatMap(({ image_url: image }) =>
      image === undefined ? [] : (typeof image === 'string' ? image : image.url).replace(/^data:[^,]*,/, ''),
    ),
    tool_calls: toolCalls
      .safeParse(calls)
      .data?.map(({ function: { name, arguments: text } }) => ({ function: { name, arguments: jsonOf(text) } })),
  };
}
