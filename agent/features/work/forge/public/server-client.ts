/** The client for OpenAI-compatible model servers. It follows no redirects, and treats an answer without a finish reason as broken. */
import type { IncomingMessage } from 'node:http';
import { createParser } from 'eventsource-parser';
import * as z from 'zod';
import { systemClock } from '#agent/platform/time/clock.ts';
import { jsonOf } from '#core/bytes/json.ts';
import { sendOutgoing } from '#core/node/outgoing.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { printable } from '#core/terminal/table.ts';
import { errors } from './errors.ts';
import { FORGE_LIMITS as LIMITS } from './limits.ts';
import { type AnswerPart, serverChunk, type ToolCall, type ToolCallPart } from './messages.ts';

export interface Server {
  /** The server's base URL, which ends with the API's prefix, such as `/v1`. */
  readonly url: string;
  readonly key?: string | undefined;
}

const errorBody = z.object({
  error: z.union([
    z.string(),
    z.object({ message: z.string(), type: z.string().nullish(), code: z.unknown().optional() }),
  ]),
});

/**
 * Sends a request to a model server and returns its JSON response. `path` is relative to the server's URL. The request
 * is a POST with a body, and a GET without.
 */
export async function fetchJson(
  server: Server,
  path: string,
  body: object | undefined,
  signal: AbortSignal,
): Promise<unknown> {
  try {
    return JSON.parse(await textOf(await send(server, path, body, signal)));
  } catch (error) {
    throw asFault(error, server, signal);
  }
}

/** Like `fetchJson`, but returns undefined if the server responds that it does not offer this route. */
export async function fetchIfOffered(
  server: Server,
  path: string,
  body: object | undefined,
  signal: AbortSignal,
): Promise<unknown> {
  try {
    const response = await open(server, path, body, signal);
    const status = response.statusCode ?? 0;
    const text = await textOf(response);
    if (status === 200) return jsonOf(text);
    if (body === undefined || [401, 403, 404, 405, 501].includes(status)) return undefined;
    throw refusal(status, text);
  } catch (error) {
    throw asFault(error, server, signal);
  }
}

interface StreamOptions {
  readonly path?: 'chat/completions' | 'completions';
  readonly stallMs?: number;
}

export async function* streamChat(
  server: Server,
  request: object,
  signal: AbortSignal,
  { path = 'chat/completions', stallMs = LIMITS.stallMsMax }: StreamOptions = {},
): AsyncGenerator<AnswerPart> {
  const stalled = new AbortController();
  const watch = (ms: number): NodeJS.Timeout =>
    systemClock.after(ms, () => stalled.abort(new Error(`no output for ${formatDuration(ms)}`)));
  const either = AbortSignal.any([signal, stalled.signal]);
  let timer = watch(Math.max(LIMITS.firstTokenMsMax, stallMs));
  const calls = new ToolCalls();
  let finishReason: string | undefined;
  let usage: Extract<AnswerPart, { kind: 'end' }>['usage'] = null;
  try {
    const response = await send(
      server,
      path,
      { ...request, stream: true, stream_options: { include_usage: true } },
      either,
    );
    const isStream = response.headers['content-type']?.startsWith('text/event-stream') === true;
    for await (const data of isStream ? eventsOf(response) : [await textOf(response)]) {
      const chunk = serverChunk.parse(JSON.parse(data));
      if (chunk.error !== undefined) throw refusal(500, data);
      const [choice] = chunk.choices;
      const {
        content = choice?.text,
        reasoning,
        reasoning_content: thought = reasoning,
        tool_calls: parts,
      } = choice?.delta ?? choice?.message ?? {};
      finishReason = choice?.finish_reason ?? (isStream ? finishReason : 'stop');
      usage = chunk.usage ?? usage;
      calls.add(parts ?? []);
      if (!content && !thought && calls.all.length === 0) continue;
      // The stall timer is off while the caller reads, because a slow reader is not the server's fault.
      clearTimeout(timer);
      if (thought) yield { kind: 'text', text: thought, isReasoning: true };
      if (content) yield { kind: 'text', text: content, isReasoning: false };
      timer = watch(stallMs);
    }
    if (finishReason === undefined) throw new Error('the stream ended before the answer did');
  } catch (error) {
    throw asFault(error, server, either);
  } finally {
    clearTimeout(timer);
  }
  // Some servers end with `stop`, and clients run tools only after `tool_calls`.
  yield {
    kind: 'end',
    finishReason: finishReason === 'stop' && calls.all.length > 0 ? 'tool_calls' : finishReason,
    toolCalls: calls.all,
    usage,
  };
}

/** Joins the streamed parts of tool calls. Some servers give every call the index 0, or none, so the index alone does not tell calls apart. */
class ToolCalls {
  readonly all: ToolCall[] = [];
  readonly #latest = new Map<number, ToolCall>();

  add(parts: readonly ToolCallPart[]): void {
    for (const [at, part] of parts.entries()) {
      const index = part.index ?? at;
      let call = this.#latest.get(index);
      if (call === undefined || beginsAnother(part, call)) {
        call = {
          id: part.id ?? `call_${String(this.all.length)}`,
          type: 'function',
          function: { name: '', arguments: '' },
        };
        this.all.push(call);
        this.#latest.set(index, call);
      }
      call.function.name ||= part.function?.name ?? '';
      call.function.arguments += part.function?.arguments ?? '';
    }
  }
}

function beginsAnother({ id, function: piece }: ToolCallPart, call: ToolCall): boolean {
  if (!piece?.name || call.function.name === '') return false;
  if (id && id !== call.id) return true;
  return Boolean(piece.arguments?.trim()) && jsonOf(call.function.arguments) !== undefined;
}

async function send(
  server: Server,
  path: string,
  body: object | undefined,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  const response = await open(server, path, body, signal);
  if (response.statusCode !== 200) throw refusal(response.statusCode ?? 0, await textOf(response));
  return response;
}

function open(
  { url, key }: Server,
  path: string,
  body: object | undefined,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  const headers = {
    'content-type': 'application/json',
    ...(key === undefined ? {} : { authorization: `Bearer ${key}` }),
  };
  const request = body === undefined ? { method: 'GET' } : { method: 'POST', body: JSON.stringify(body) };
  return sendOutgoing(new URL(path, `${url}/`), { ...request, headers, signal, isDirect: true });
}

async function* eventsOf(response: IncomingMessage): AsyncGenerator<string> {
  const events: string[] = [];
  const parser = createParser({ onEvent: ({ data }) => events.push(data) });
  let pending = 0;
  for await (const text of response.setEncoding('utf8') as AsyncIterable<string>) {
    parser.feed(text);
    pending = events.length > 0 ? 0 : pending + text.length;
    if (pending > LIMITS.responseBytesMax) throw new Error('an event of the stream is too large');
    for (const data of events.splice(0)) {
      if (data === '[DONE]') return;
      yield data;
    }
  }
}

async function textOf(response: IncomingMessage): Promise<string> {
  let all = '';
  for await (const text of response.setEncoding('utf8') as AsyncIterable<string>) {
    all += text;
    if (all.length > LIMITS.responseBytesMax)
      throw new Fault(errors.invalidModelRequest, 'the response is too large', {
        next: 'Ask for less in one request.',
      });
  }
  return all;
}

function refusal(status: number, body: string): Error {
  const { error = '' } = errorBody.safeParse(jsonOf(body)).data ?? {};
  const text =
    printable(typeof error === 'string' ? error : error.message).slice(0, 300) || `HTTP status ${String(status)}`;
  if (
    /exceed_context_size|context_length_exceeded|maximum context length|(?:exceeds|longer than) the context length/.test(
      body,
    )
  )
    return new Fault(errors.promptTooLong, text);
  if (status === 503 && /loading/i.test(text)) return new Fault(errors.modelLoading, 'the server is loading its model');
  if (status === 401 || status === 403) return new Error('the server refuses the key; give it with --key-file');
  return [400, 413, 422, 501].includes(status) ? new Fault(errors.invalidModelRequest, text) : new Error(text);
}

function asFault(error: unknown, { url }: Server, signal: AbortSignal): Fault {
  if (isFault(error)) return error;
  const isMalformed = error instanceof SyntaxError || error instanceof z.ZodError;
  const why = signal.aborted
    ? messageOf(signal.reason)
    : isMalformed
      ? "the response is not in OpenAI's format"
      : messageOf(error);
  return new Fault(errors.modelServerFailed, `${url}: ${why}`);
}
