import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import OpenAI from 'openai';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { ResponseWriter } from './responses-api.ts';

const models = [{ name: 'big', remote_host: 'https://cloud.invalid' }, { name: 'bge' }, { name: 'small' }];
const chats = [];
let mesh, a, openai, server, url, breaksOff;
let context = 4_096;
let isLoaded = true;

/** Answers as Ollama 0.24 does, with one token for each character. */
async function ollama(request, response) {
  const body = JSON.parse((await text(request)) || '{}');
  const reply = (value, status = 200) =>
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(value));
  const unlessLong = (length, value) =>
    length > context ? reply({ error: 'the input length exceeds the context length' }, 400) : reply(value);
  const send = (choice) => response.write(`data: ${JSON.stringify({ choices: [choice] })}\n\n`);
  if (request.url === '/v1/models')
    return reply({ data: models.map(({ name }) => ({ id: name, owned_by: 'library' })) });
  if (request.url === '/api/tags') return reply({ models });
  if (request.url === '/api/ps')
    return reply({ models: isLoaded ? models.map(({ name }) => ({ name, context_length: context })) : [] });
  if (request.url === '/api/show') return reply({ capabilities: [body.model === 'bge' ? 'embedding' : 'completion'] });
  if (request.url === '/api/chat')
    return unlessLong(body.messages.map(({ content }) => content).join('').length, { prompt_eval_count: 1 });
  if (request.url === '/api/embed')
    return unlessLong(Math.max(...body.input.map(({ length }) => length)), {
      embeddings: body.input.map(({ length }) => [length]),
      prompt_eval_count: 1,
    });
  chats.push(body);
  response.writeHead(200, { 'content-type': 'text/event-stream' });
  for (const word of ['The', ' sky']) send(body.prompt === undefined ? { delta: { content: word } } : { text: word });
  if (breaksOff) {
    breaksOff = false;
    response.end();
    return;
  }
  if (body.reasoning_effort) send({ delta: { reasoning: 'Hm.' } });
  if (body.tools)
    send({ delta: { tool_calls: [{ id: 'c1', function: { name: body.tools[0].function.name, arguments: '{}' } }] } });
  send({ finish_reason: 'stop' });
  return response.end();
}

beforeAll(async () => {
  server = createServer((request, response) => void ollama(request, response)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  url = `127.0.0.1:${server.address().port}`;
  mesh = await startAgents(['a']);
  [a] = mesh.agents;
  await forge('add', url);
  const { urls, key } = await a.client.call('forge.endpoint', { listen: { host: '127.0.0.1', port: 0 } });
  openai = new OpenAI({ baseURL: `${urls[0]}/v1`, apiKey: key, maxRetries: 0 });
});
afterAll(async () => {
  await mesh.stop();
  server.close().closeAllConnections();
});
const forge = (...words) => a.robonet(['forge', ...words]);
const answering = async () => (await a.client.call('forge.ask', { prompt: 'Hello' })).model;

test('a private prompt goes to no remote model, even if the name was local at the last probe', async () => {
  expect((await forge('ask', 'diagnosis', '--private')).code).toBe(0);
  expect((await forge('ask', 'diagnosis', '--private', '--model', 'big')).err).toContain('outside the local network');
  models.at(-1).remote_host = 'https://cloud.invalid';
  expect((await forge('ask', 'diagnosis', '--private')).code).not.toBe(0);
  delete models.at(-1).remote_host;
  await forge('add', url);
  const headers = { 'X-Robonet-Private': 'yes' };
  const asking = openai.chat.completions.create(
    { model: 'big', messages: [{ role: 'user', content: 'diagnosis' }] },
    { headers },
  );
  await expect(asking).rejects.toMatchObject({ code: 'private_prompt' });
  expect(chats.filter(({ messages }) => messages[0].content === 'diagnosis').map(({ model }) => model)).toEqual([
    'small',
  ]);
});

test('a prompt that names no model is not sent to a default model that has become remote', async () => {
  models.at(-1).remote_host = 'https://cloud.invalid';
  expect((await forge('ask', 'unnamed')).code).not.toBe(0);
  expect((await forge('add', url)).out).toContain('has become remote');
  expect((await forge('ask', 'unnamed')).code).not.toBe(0);
  expect((await forge('add', url, '--model', 'small')).err).toContain('stands for a remote model');
  delete models.at(-1).remote_host;
  expect(chats.filter(({ messages }) => messages[0].content === 'unnamed')).toEqual([]);
});

test('only the owner changes the default model', async () => {
  models.unshift({ name: 'newer' });
  expect((await forge('add', url)).out).toMatch(/small \(default\)[^]*big \(remote\)/);
  expect(await answering()).toBe('small');
  expect((await forge('add', url, '--model', 'bge')).err).toContain('has no chat model');
  await forge('add', url, '--model', 'newer');
  await eventually(async () => expect(await answering()).toBe('newer'));
});

test('input beyond the loaded context is refused', async () => {
  const messages = ['1'.repeat(3_000), '2'.repeat(3_000)].map((content) => ({ role: 'user', content }));
  await expect(openai.chat.completions.create({ model: 'auto', messages })).rejects.toMatchObject({
    code: 'context_length_exceeded',
  });
  await expect(openai.embeddings.create({ model: 'auto', input: 'x'.repeat(5_000) })).rejects.toThrow('4096 tokens');
});

test('a restart with a smaller context cuts no prompt', async () => {
  context = 512;
  isLoaded = false;
  const { code, err } = await forge('ask', '1'.repeat(700));
  context = 4_096;
  isLoaded = true;
  expect([code === 0, err]).toEqual([false, expect.stringContaining('does not fit')]);
});

test('redirected output holds one answer after a restart', async () => {
  breaksOff = true;
  expect(await forge('ask', 'Hello')).toMatchObject({
    code: 0,
    out: 'The sky\n',
    err: expect.stringContaining('starts again'),
  });
});

test('photos, reasoning, completions and large embedding batches pass', async () => {
  const content = [{ type: 'image_url', image_url: { url: `data:image/jpeg;base64,${'A'.repeat(3_000_000)}` } }];
  const { choices } = await openai.chat.completions.create({
    model: 'auto',
    messages: [{ role: 'user', content }],
    reasoning_effort: 'low',
  });
  expect(choices[0].message).toMatchObject({ content: 'The sky', reasoning: 'Hm.' });
  expect(chats.at(-1).messages[0].content[0].image_url.url).toHaveLength(content[0].image_url.url.length);
  expect((await openai.completions.create({ model: 'auto', prompt: 'a', suffix: 'b' })).choices[0].text).toBe(
    'The sky',
  );
  expect(chats.at(-1)).toMatchObject({ prompt: 'a', suffix: 'b' });
  const input = Array.from({ length: 40 }, (_, index) => 'x'.repeat(index));
  const { data } = await openai.embeddings.create({ model: 'auto', input });
  expect(data.map(({ index, embedding }) => [index, ...embedding])).toEqual(input.map((_, index) => [index, index]));
});

test('responses are plain or streamed, with tools', async () => {
  const request = {
    model: 'auto',
    input: 'Hello',
    reasoning: { effort: 'low' },
    tools: [{ type: 'function', name: 'note', parameters: {} }],
  };
  const output = [
    { content: [{ text: 'The sky' }] },
    { summary: [{ text: 'Hm.' }] },
    { type: 'function_call', call_id: 'c1', name: 'note' },
  ];
  expect((await openai.responses.stream(request).finalResponse()).output).toMatchObject(output);
  expect((await openai.responses.create(request)).output_text).toBe('The sky');
  await expect(openai.responses.create({ ...request, previous_response_id: 'resp_1' })).rejects.toThrow('not stored');
});

test('the item of a response that the token limit cut off is incomplete', () => {
  const call = { id: 'c1', function: { name: 'note', arguments: '{"te' } };
  const statuses = (toolCalls) =>
    new ResponseWriter({}, 0)
      .whole({ text: 'The', toolCalls, finishReason: 'length' })
      .output.map(({ status }) => status);
  expect(statuses([])).toEqual(['incomplete']);
  expect(statuses([call, call])).toEqual(['completed', 'completed', 'incomplete']);
});
