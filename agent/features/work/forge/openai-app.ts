/** The OpenAI-compatible endpoint: models, chat, completions, responses and embeddings. */
import { randomUUID } from 'node:crypto';
import { type Context, Hono } from 'hono';
import { type SSEMessage, streamSSE } from 'hono/streaming';
import type * as z from 'zod';
import type { EndpointApplication } from '#agent/platform/http/endpoint.ts';
import { bearerOf } from '#agent/platform/http/guards.ts';
import type { HttpEnv } from '#agent/platform/http/server.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { check } from '#core/node/validation.ts';
import type { Answer, ChatEvent } from './contract.ts';
import type { Directory } from './directory.ts';
import { errors } from './public/errors.ts';
import { FORGE_LIMITS as LIMITS } from './public/limits.ts';
import { type ChatRequest, chatRequest, COMPLETION, completionRequest, embeddingRequest } from './public/messages.ts';
import { isNamed } from './public/models.ts';
import { chatOf, type ResponseEvent, responsesRequest, ResponseWriter } from './responses-api.ts';
import type { Router, Routing } from './router.ts';

type Status = 400 | 403 | 404 | 429 | 500 | 503;
const STATUSES: Readonly<Record<string, readonly [Status, code: string]>> = {
  [ERROR_CODE.noStrikerAvailable]: [503, 'no_striker'],
  [ERROR_CODE.unknownModel]: [404, 'model_not_found'],
  [ERROR_CODE.promptTooLong]: [400, 'context_length_exceeded'],
  [ERROR_CODE.modelLoading]: [503, 'model_loading'],
  [ERROR_CODE.modelQueueFull]: [429, 'queue_full'],
  [ERROR_CODE.modelServerFailed]: [503, 'striker_failed'],
  [ERROR_CODE.invalidModelRequest]: [400, 'invalid_request'],
  [ERROR_CODE.noPrivateStriker]: [403, 'private_prompt'],
  [ERROR_CODE.tokenLimitReached]: [429, 'insufficient_quota'],
};

/**
 * Builds the HTTP application of the OpenAI-compatible endpoint. `userOf` returns the user to whom an API key belongs,
 * or undefined for an invalid key.
 */
export function application(
  router: Router,
  directory: Directory,
  userOf: (key: string | undefined) => string | undefined,
): EndpointApplication {
  const routingOf = ({ req, env }: Context<HttpEnv>): Routing => ({
    user: userOf(bearerOf(env.incoming.headers)) ?? '',
    private: !/^(?:|0|false|no|off)$/i.test(req.header('x-robonet-private') ?? ''),
    signal: req.raw.signal,
    mayRestart: false,
  });
  const models = async (): Promise<readonly { readonly id: string }[]> => {
    await directory.refresh(true);
    const ids = new Set(
      directory
        .list()
        .strikers.flatMap((striker) => (striker.state === 'down' ? [] : striker.models.map(({ id }) => id))),
    );
    return [...ids].sort().map((id) => ({ id, object: 'model', created: 0, owned_by: 'robonet' }));
  };
  const whole = async (c: Context<HttpEnv>, request: ChatRequest): Promise<Answer> => {
    const answer = await router.answer(request, routingOf(c));
    c.header('x-robonet-node', answer.node);
    return answer;
  };
  const app = new Hono<HttpEnv>();
  app.get('/v1/models', async (c) => c.json({ object: 'list', data: await models() }));
  app.get('/v1/models/:id{.+}', async (c) => {
    const model = (await models()).find((each) => isNamed(each, c.req.param('id')));
    if (model === undefined) throw new Fault(errors.unknownModel, `no striker has the model '${c.req.param('id')}'`);
    return c.json(model);
  });
  app.post('/v1/embeddings', async (c) => c.json(await router.embed(await bodyOf(c, embeddingRequest), routingOf(c))));
  app.post('/v1/chat/completions', async (c) => {
    const { stream, stream_options: options, ...request } = await bodyOf(c, chatRequest);
    const head = { id: `chatcmpl-${randomUUID()}`, created: nowInSeconds() };
    if (stream === true) {
      let chunks = 0;
      const chunksFor = (event: ChatEvent): readonly object[] =>
        chunksOf(event, chunks++ === 0 ? { role: 'assistant' } : {});
      return streamed(
        c,
        router.chat(request, routingOf(c)),
        chunkFormat({ ...head, object: 'chat.completion.chunk' }, options, chunksFor),
      );
    }
    const answer = await whole(c, request);
    const message = {
      role: 'assistant',
      content: answer.text,
      ...reasoningOf(answer.reasoning),
      ...(answer.toolCalls.length > 0 && { tool_calls: answer.toolCalls }),
    };
    const choices = [{ index: 0, message, finish_reason: answer.finishReason }];
    return c.json({ ...head, object: 'chat.completion', model: answer.model, choices, usage: usageOf(answer) });
  });
  app.post('/v1/completions', async (c) => {
    const { stream, stream_options: options, prompt, suffix, ...rest } = await bodyOf(c, completionRequest);
    const request = { ...rest, messages: [{ role: 'user', content: String(prompt) }], [COMPLETION]: suffix ?? '' };
    const head = { id: `cmpl-${randomUUID()}`, created: nowInSeconds(), object: 'text_completion' };
    const chunk = (text: string, finishReason: string | null): object => ({
      choices: [{ index: 0, text, logprobs: null, finish_reason: finishReason }],
    });
    const chunksFor = (event: ChatEvent): object[] =>
      event.kind === 'done'
        ? [chunk('', event.answer.finishReason)]
        : event.kind === 'text' && !event.isReasoning
          ? [chunk(event.text, null)]
          : [];
    if (stream === true) return streamed(c, router.chat(request, routingOf(c)), chunkFormat(head, options, chunksFor));
    const answer = await whole(c, request);
    return c.json({ ...head, model: answer.model, ...chunk(answer.text, answer.finishReason), usage: usageOf(answer) });
  });
  app.post('/v1/responses', async (c) => {
    const request = await bodyOf(c, responsesRequest);
    const writer = new ResponseWriter(request, nowInSeconds());
    if (request.stream !== true) return c.json(writer.whole(await whole(c, chatOf(request))) as object);
    const message = (event: ResponseEvent): SSEMessage => ({ event: event.type, data: JSON.stringify(event) });
    return streamed(c, router.chat(chatOf(request), routingOf(c)), {
      messagesOf: (event, model) => writer.events(event, model).map(message),
      failure: ({ error }) => message(writer.failure(error)),
    });
  });
  app.notFound((c) =>
    c.json(
      errorBody(
        404,
        `${c.req.method} ${c.req.path} is not supported; use /v1/models, /v1/chat/completions, /v1/completions, /v1/responses or /v1/embeddings`,
        'unknown_url',
      ),
      404,
    ),
  );
  app.onError((error, c) => {
    const { status, body } = failureOf(error);
    if (status === 429 || status === 503) c.header('retry-after', '2');
    return c.json(body, status);
  });
  return {
    handler: app,
    bodyBytesMax: LIMITS.bodyBytesMax,
    authenticate: ({ headers }) => userOf(bearerOf(headers)) !== undefined,
    formatError: ({ status, message }) => ({
      type: 'application/json',
      body: JSON.stringify(errorBody(status, message, status === 401 ? 'invalid_api_key' : null)),
    }),
  };
}

interface StreamFormat {
  messagesOf(event: ChatEvent, model: string): readonly SSEMessage[];
  failure(body: ErrorBody): SSEMessage;
}

/**
 * Streams a chat as server-sent events. The response starts only with the first output, so that an earlier error gets
 * its own HTTP status.
 */
async function streamed(
  c: Context<HttpEnv>,
  events: AsyncGenerator<ChatEvent>,
  format: StreamFormat,
): Promise<Response> {
  let origin = { node: '', model: '' };
  let first = await events.next();
  for (; first.done !== true && first.value.kind !== 'text' && first.value.kind !== 'done'; first = await events.next())
    if (first.value.kind === 'start') origin = first.value;
  c.header('x-robonet-node', origin.node);
  return streamSSE(c, async (sse) => {
    const comments = systemClock.every(LIMITS.commentMs, () => void sse.write(': waiting\n\n'));
    try {
      for (let next = first; next.done !== true; next = await events.next()) {
        for (const message of format.messagesOf(next.value, origin.model)) await sse.writeSSE(message);
        comments.refresh();
      }
    } catch (error) {
      await sse.writeSSE(format.failure(failureOf(error).body));
    } finally {
      clearInterval(comments);
    }
  });
}

function chunkFormat(head: object, options: unknown, chunksFor: (event: ChatEvent) => readonly object[]): StreamFormat {
  const wantsUsage = (options as { include_usage?: unknown } | null | undefined)?.include_usage === true;
  return {
    messagesOf: (event, model) => {
      const chunks = [
        ...chunksFor(event),
        ...(event.kind === 'done' && wantsUsage ? [{ choices: [], usage: usageOf(event.answer) }] : []),
      ];
      return [
        ...chunks.map((chunk) => ({ data: JSON.stringify({ ...head, model, ...chunk }) })),
        ...(event.kind === 'done' ? [{ data: '[DONE]' }] : []),
      ];
    },
    failure: (body) => ({ data: JSON.stringify(body) }),
  };
}

const nowInSeconds = (): number => Math.floor(systemClock.wall() / 1_000);

/**
 * Returns the reasoning text under both field names: Ollama's clients read `reasoning`, and llama.cpp's read
 * `reasoning_content`.
 */
const reasoningOf = (text: string | undefined): object =>
  text === undefined ? {} : { reasoning: text, reasoning_content: text };

function chunksOf(event: ChatEvent, role: object): readonly object[] {
  const chunk = (delta: object, finishReason: string | null = null): object => ({
    choices: [{ index: 0, delta: { ...role, ...delta }, finish_reason: finishReason }],
  });
  if (event.kind === 'text') return [chunk(event.isReasoning ? reasoningOf(event.text) : { content: event.text })];
  if (event.kind !== 'done') return [];
  const { toolCalls, finishReason } = event.answer;
  return [
    ...(toolCalls.length === 0 ? [] : [chunk({ tool_calls: toolCalls.map((call, index) => ({ index, ...call })) })]),
    chunk({}, finishReason),
  ];
}

function usageOf({ promptTokens, completionTokens }: Answer): object {
  return {
    prompt_tokens: promptTokens,
    completion_tokens: completionTokens,
    total_tokens: promptTokens + completionTokens,
  };
}

async function bodyOf<Body>({ req, env }: Context<HttpEnv>, schema: z.ZodType<Body>): Promise<Body> {
  const json: unknown = await req.json().catch((error: unknown) => {
    throw error instanceof SyntaxError ? new Fault(errors.invalidModelRequest, 'the body is not JSON') : error;
  });
  // The idle timeout is turned off, because the client sends nothing more while the model works.
  env.incoming.socket.setTimeout(0);
  const checked = check(schema, json, 'body');
  if (checked.kind === 'valid') return checked.value;
  throw new Fault(errors.invalidModelRequest, checked.problem);
}

function failureOf(error: unknown): { readonly status: Status; readonly body: ErrorBody } {
  if (!isFault(error)) return { status: 500, body: errorBody(500, String(error), null) };
  const [status, code] = STATUSES[error.code] ?? [503, error.code];
  return { status, body: errorBody(status, `${error.message}. ${error.next}`, code) };
}

interface ErrorBody {
  readonly error: object;
}

function errorBody(status: number, message: string, code: string | null): ErrorBody {
  return {
    error: {
      message,
      type: status >= 500 ? 'server_error' : status === 429 ? 'rate_limit_error' : 'invalid_request_error',
      param: null,
      code,
    },
  };
}
