/** The OpenAI-compatible endpoint: models, chat and embeddings. */
import { randomUUID } from 'node:crypto';
import { type Context, Hono } from 'hono';
import { streamSSE } from 'hono/streaming';
import type * as z from 'zod';
import type { EndpointApplication } from '#agent/platform/http/endpoint.ts';
import { bearerOf } from '#agent/platform/http/guards.ts';
import type { HttpEnv } from '#agent/platform/http/server.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { check } from '#core/node/validation.ts';
import type { Answer, ChatEvent } from './contract.ts';
import type { Directory } from './directory.ts';
import { errors } from './errors.ts';
import { FORGE_LIMITS as LIMITS } from './limits.ts';
import { chatRequest, embeddingRequest } from './messages.ts';
import type { Router, Routing } from './router.ts';

type Status = 400 | 403 | 404 | 429 | 500 | 503;
const STATUSES: Readonly<Record<string, readonly [Status, code: string]>> = {
  'RN-FORGE-001': [503, 'no_striker'],
  'RN-FORGE-002': [404, 'model_not_found'],
  'RN-FORGE-003': [400, 'context_length_exceeded'],
  'RN-FORGE-004': [503, 'model_loading'],
  'RN-FORGE-005': [429, 'queue_full'],
  'RN-FORGE-006': [503, 'striker_failed'],
  'RN-FORGE-007': [400, 'invalid_request'],
  'RN-FORGE-008': [403, 'private_prompt'],
  'RN-FORGE-009': [429, 'insufficient_quota'],
};

/** `userOf` returns the user whom a key belongs to. */
export function application(router: Router, directory: Directory, userOf: (key: string | undefined) => string | undefined): EndpointApplication {
  const routingOf = ({ req, env }: Context<HttpEnv>): Routing => ({
    user: userOf(bearerOf(env.incoming.headers)) ?? '',
    private: /^(?:1|true)$/i.test(req.header('x-robonet-private') ?? ''),
    signal: req.raw.signal,
    mayRestart: false,
  });
  const models = async (): Promise<readonly { readonly id: string }[]> => {
    await directory.refresh(true);
    const ids = new Set(directory.list().strikers.flatMap((striker) => (striker.state === 'down' ? [] : striker.models.map(({ id }) => id))));
    return [...ids].sort().map((id) => ({ id, object: 'model', created: 0, owned_by: 'robonet' }));
  };
  const app = new Hono<HttpEnv>();
  app.get('/v1/models', async (c) => c.json({ object: 'list', data: await models() }));
  app.get('/v1/models/:id{.+}', async (c) => {
    const model = (await models()).find(({ id }) => id === c.req.param('id'));
    if (model === undefined) throw new Fault(errors['RN-FORGE-002'], `no striker has the model '${c.req.param('id')}'`);
    return c.json(model);
  });
  app.post('/v1/embeddings', async (c) => c.json(await router.embed(await bodyOf(c, embeddingRequest), routingOf(c))));
  app.post('/v1/chat/completions', async (c) => {
    const { stream, stream_options: options, ...request } = await bodyOf(c, chatRequest);
    const head = { id: `chatcmpl-${randomUUID()}`, created: Math.floor(Date.now() / 1_000) };
    if (stream !== true) {
      const answer = await router.answer(request, routingOf(c));
      c.header('x-robonet-node', answer.node);
      const message = { role: 'assistant', content: answer.text, ...(answer.toolCalls.length > 0 && { tool_calls: answer.toolCalls }) };
      const choices = [{ index: 0, message, finish_reason: answer.finishReason }];
      return c.json({ ...head, object: 'chat.completion', model: answer.model, choices, usage: usageOf(answer) });
    }
    const events = router.chat(request, routingOf(c));
    // The status is sent with the first output, so that errors before it get their own.
    let origin = { node: '', model: '' };
    let first = await events.next();
    for (; first.done !== true && first.value.kind !== 'text' && first.value.kind !== 'done'; first = await events.next())
      if (first.value.kind === 'start') origin = first.value;
    c.header('x-robonet-node', origin.node);
    const wantsUsage = (options as { include_usage?: unknown } | null | undefined)?.include_usage === true;
    return streamSSE(c, async (sse) => {
      const send = (chunk: object): Promise<void> =>
        sse.writeSSE({ data: JSON.stringify({ ...head, object: 'chat.completion.chunk', model: origin.model, ...chunk }) });
      try {
        let role: object = { role: 'assistant' };
        for (let next = first; next.done !== true; next = await events.next(), role = {})
          for (const chunk of chunksOf(next.value, role, wantsUsage)) await send(chunk);
        await sse.writeSSE({ data: '[DONE]' });
      } catch (error) {
        await sse.writeSSE({ data: JSON.stringify(failureOf(error).body) });
      }
    });
  });
  app.notFound((c) =>
    c.json(errorBody(404, `${c.req.method} ${c.req.path} is not supported; use /v1/models, /v1/chat/completions or /v1/embeddings`, 'unknown_url'), 404),
  );
  app.onError((error, c) => {
    const { status, body } = failureOf(error);
    if (status === 429 || status === 503) c.header('retry-after', '2');
    return c.json(body, status);
  });
  return {
    handler: app,
    bodyBytesMax: LIMITS.requestBytesMax,
    authenticate: ({ headers }) => userOf(bearerOf(headers)) !== undefined,
    formatError: ({ status, message }) => ({
      type: 'application/json',
      body: JSON.stringify(errorBody(status, message, status === 401 ? 'invalid_api_key' : null)),
    }),
  };
}

function chunksOf(event: ChatEvent, role: object, wantsUsage: boolean): readonly object[] {
  const chunk = (delta: object, finishReason: string | null = null): object => ({
    choices: [{ index: 0, delta: { ...role, ...delta }, finish_reason: finishReason }],
  });
  if (event.kind === 'text') return [chunk(event.isReasoning ? { reasoning_content: event.text } : { content: event.text })];
  if (event.kind !== 'done') return [];
  const { toolCalls, finishReason } = event.answer;
  return [
    ...(toolCalls.length === 0 ? [] : [chunk({ tool_calls: toolCalls.map((call, index) => ({ index, ...call })) })]),
    chunk({}, finishReason),
    ...(wantsUsage ? [{ choices: [], usage: usageOf(event.answer) }] : []),
  ];
}

function usageOf({ promptTokens, completionTokens }: Answer): object {
  return { prompt_tokens: promptTokens, completion_tokens: completionTokens, total_tokens: promptTokens + completionTokens };
}

async function bodyOf<Body>({ req }: Context<HttpEnv>, schema: z.ZodType<Body>): Promise<Body> {
  const json: unknown = await req.json().catch((error: unknown) => {
    throw error instanceof SyntaxError ? new Fault(errors['RN-FORGE-007'], 'the body is not JSON') : error;
  });
  const checked = check(schema, json, 'body');
  if (checked.kind === 'valid') return checked.value;
  throw new Fault(errors['RN-FORGE-007'], checked.problem);
}

function failureOf(error: unknown): { readonly status: Status; readonly body: object } {
  if (!isFault(error)) return { status: 500, body: errorBody(500, String(error), null) };
  const [status, code] = STATUSES[error.code] ?? [503, error.code];
  return { status, body: errorBody(status, `${error.message}. ${error.next}`, code) };
}

function errorBody(status: number, message: string, code: string | null): object {
  return { error: { message, type: status >= 500 ? 'server_error' : status === 429 ? 'rate_limit_error' : 'invalid_request_error', param: null, code } };
}
