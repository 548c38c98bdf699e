/**
 * A stand-in for llama-server with a set pace, which the real one lacks. It answers with `text`, a word at a time, and continues a final
 * assistant message. `{prompt}` stands for the user's message. As a program: `model-server.ts PORT OPTIONS_JSON`.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

export interface ModelOptions {
  host?: string;
  model?: string;
  text?: string;
  msPerToken?: number;
  slots?: number;
  parameters?: number;
  key?: string;
  owner?: string;
  isLoading?: boolean;
  /** Closes the stream cleanly after so many words. */
  cutAfter?: number | undefined;
  toolCall?: { readonly name: string; readonly arguments: string } | undefined;
}

interface Chat {
  readonly messages: readonly { readonly role: string; readonly content: string }[];
  readonly max_tokens?: number;
}

const CONTEXT_TOKENS = 16_384;

export async function startModelServer(options: ModelOptions = {}, port = 0) {
  const state = { requests: [] as Chat[], active: 0 };
  let queue = Promise.resolve();
  const server = createServer((request, response) => {
    const {
      model = 'tiny',
      text = 'The mesh has five healthy nodes.',
      msPerToken = 1,
      slots = 1,
      parameters = 1e6,
      owner = 'llamacpp',
    } = options;
    const reply = (status: number, body: object): void =>
      void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    const send = (chunk: object): boolean => response.write(`data: ${JSON.stringify(chunk)}\n\n`);
    if (options.key !== undefined && request.headers.authorization !== `Bearer ${options.key}`)
      return reply(401, { error: { message: 'Invalid API Key' } });
    if (options.isLoading === true) return reply(503, { error: { message: 'Loading model' } });
    if (request.url === '/props') return reply(200, { total_slots: slots });
    if (request.url === '/v1/models')
      return reply(200, {
        data: [{ id: model, owned_by: owner, meta: { n_ctx: CONTEXT_TOKENS, n_params: parameters } }],
      });
    if (request.method === 'GET') return reply(404, { error: { message: 'File Not Found' } });
    const answer = async (chat: Chat): Promise<void> => {
      const prompt = chat.messages.findLast(({ role }) => role === 'user')?.content ?? '';
      if (prompt.length > 4 * CONTEXT_TOKENS)
        return reply(400, { error: { message: 'too long', type: 'exceed_context_size_error' } });
      const said = chat.messages.at(-1)?.role === 'assistant' ? (chat.messages.at(-1)?.content ?? '') : '';
      const words =
        text
          .replace('{prompt}', prompt)
          .slice(said.length)
          .match(/ ?[^ ]+/g) ?? [];
      const allowed = words.slice(0, chat.max_tokens);
      response.writeHead(200, { 'content-type': 'text/event-stream' });
      if (options.toolCall !== undefined)
        send({ choices: [{ delta: { tool_calls: [{ index: 0, id: 'call_1', function: options.toolCall }] } }] });
      const beganAt = performance.now();
      for (const [at, content] of allowed.entries()) {
        if (response.destroyed || at === options.cutAfter) return void response.end();
        await sleep(Math.max(0, beganAt + (at + 1) * msPerToken - performance.now()));
        send({ choices: [{ delta: { content } }] });
      }
      send({ choices: [{ delta: {}, finish_reason: allowed.length < words.length ? 'length' : 'stop' }] });
      send({
        choices: [],
        usage: { prompt_tokens: 10 + (said.match(/[^ ]+/g)?.length ?? 0), completion_tokens: allowed.length },
      });
      response.end('data: [DONE]\n\n');
    };
    void json(request).then(async (body) => {
      state.requests.push(body as Chat);
      state.active += 1;
      if (slots === 1) queue = queue.then(() => answer(body as Chat));
      await (slots === 1 ? queue : answer(body as Chat));
      state.active -= 1;
    });
  }).listen(port, options.host ?? '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
  return Object.assign(state, { url, options, close: () => server.close().closeAllConnections() });
}

if (import.meta.main) {
  await startModelServer(JSON.parse(process.argv[3] ?? '{}') as ModelOptions, Number(process.argv[2]));
  process.stdout.write('listening\n');
}
