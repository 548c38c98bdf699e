import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import OpenAI from 'openai';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { HttpEndpoint } from '#agent/platform/http/endpoint.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { startModelServer } from '#test/kit/model-server.ts';
import { FORGE_LIMITS } from './public/limits.ts';

const SENTENCE = 'The mesh has five healthy nodes.';
const messages = [{ role: 'user', content: 'Hello' }];
let mesh, a, openai;
const servers = [];

beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
  [a] = mesh.agents;
  const { urls, key } = JSON.parse(
    (await a.robonet(['forge', 'api', '--user', 'editor', '--listen', `127.0.0.1:${await freePort()}`, '--json'])).out,
  );
  openai = new OpenAI({ baseURL: `${urls[0]}/v1`, apiKey: key, maxRetries: 0 });
});
afterEach(async () => {
  for (const { aid, name } of await strikers()) await a.client.call('forge.remove', { node: aid, name });
  for (const server of servers.splice(0)) server.close();
});
afterAll(() => mesh.stop());

async function freePort() {
  const server = await startModelServer();
  server.close();
  return new URL(server.url).port;
}
const strikers = async () => (await a.client.call('forge.list', {})).strikers;
const forge = (...words) => a.robonet(['forge', ...words]);
async function add(name, options = {}, ...words) {
  const server = await startModelServer(options);
  servers.push(server);
  const { code, err } = await forge('add', server.url, '--on', 'b', '--name', name, ...words);
  expect(code, err).toBe(0);
  await eventually(async () => expect(await strikers()).toHaveLength(servers.length));
  server.requests.length = 0;
  return server;
}
async function streamed(request = {}) {
  const deltas = [];
  for await (const { choices } of await openai.chat.completions.create({
    model: 'tiny',
    messages,
    stream: true,
    ...request,
  }))
    deltas.push(choices[0].delta);
  return deltas;
}

test('a server is added only if it answers, with its key', async () => {
  const server = await startModelServer({ key: 'sesame' });
  servers.push(server);
  expect(await forge('add', `localhost:${await freePort()}`)).toMatchObject({
    code: 69,
    err: expect.stringContaining('Nothing was added'),
  });
  expect((await forge('add', server.url)).err).toContain('--key-file');
  writeFileSync(join(mesh.folder, 'key'), 'sesame\r\n');
  expect((await forge('add', `${server.url}/v1/`, '--key-file', join(mesh.folder, 'key'), '--dry-run')).out).toMatch(
    /^would add .* with tiny/,
  );
  expect(await strikers()).toEqual([]);
  await forge('add', server.url, '--key-file', join(mesh.folder, 'key'));
  expect((await forge('ask', 'Hello')).out).toBe(`${SENTENCE}\n`);
  expect((await forge('list', '--json')).out).not.toContain('sesame');
});

test('FORGE-03 FORGE-08 a stream that closes halfway continues on another striker, with one tool call and one charge', async () => {
  const toolCall = { name: 'reboot', arguments: '{"node":"attic"}' };
  const first = await add('first', { toolCall });
  await add('second', { toolCall, msPerToken: 40 });
  first.options.cutAfter = 2;
  const deltas = await streamed();
  expect(first.requests).toHaveLength(1);
  expect(deltas.map(({ content = '' }) => content).join('')).toBe(SENTENCE);
  expect(deltas.flatMap(({ tool_calls: calls = [] }) => calls)).toMatchObject([{ function: toolCall }]);
  const { rows } = await a.client.call('forge.usage', {});
  expect(rows.filter(({ user }) => user === 'editor')).toMatchObject([
    { requests: 1, promptTokens: 10, completionTokens: 6 },
  ]);
});

test('FORGE-08 a server that cannot continue restarts the answer, or fails a stream that has begun', async () => {
  const first = await add('first', { owner: 'library' });
  await add('second', { owner: 'library', msPerToken: 40 });
  first.options.cutAfter = 2;
  expect((await openai.chat.completions.create({ model: 'tiny', messages })).choices[0].message.content).toBe(SENTENCE);
  expect((await forge('ask', 'Hello')).err).toContain('the answer starts again');
  await expect(streamed()).rejects.toMatchObject({ code: 'striker_failed' });
});

test("each refusal has its own status and code in OpenAI's format", async () => {
  const create = (request) => openai.chat.completions.create({ model: 'tiny', messages, ...request });
  await expect(create({})).rejects.toMatchObject({ status: 503, code: 'no_striker' });
  const server = await add('one', { isLoading: true });
  await expect(create({ stream: true })).rejects.toMatchObject({ status: 503, code: 'model_loading' });
  server.options.isLoading = false;
  await eventually(() => create({}));
  await expect(create({ model: 'tinny' })).rejects.toMatchObject({
    status: 404,
    message: expect.stringContaining('did you mean tiny'),
  });
  await expect(create({ messages: [{ role: 'user', content: 'x'.repeat(70_000) }] })).rejects.toMatchObject({
    status: 400,
    code: 'context_length_exceeded',
  });
  await expect(create({ n: 2 })).rejects.toMatchObject({ status: 400 });
  await expect(
    openai.withOptions({ apiKey: openai.apiKey.replace('editor', 'admin') }).models.list(),
  ).rejects.toMatchObject({
    status: 401,
    code: 'invalid_api_key',
  });
});

test('an embedding request for any model says why a chat model is not chosen', async () => {
  await add('chat');
  await expect(openai.embeddings.create({ model: 'auto', input: 'Hello' })).rejects.toThrow(
    'no model has "embed" in its name',
  );
});

test('a full queue refuses, a waiting request says why, and clients that disconnect free their slots', async () => {
  const server = await add('one');
  Object.assign(server.options, { msPerToken: 200, text: 'word '.repeat(1_000) });
  const clients = new AbortController();
  const create = () => openai.chat.completions.create({ model: 'tiny', messages }, { signal: clients.signal });
  const load = (count) => eventually(async () => expect((await strikers())[0].load).toBe(count));
  const waiting = [create()];
  await load(1);
  expect(await forge('ask', 'Hello', '--max-time', '2s')).toMatchObject({
    code: 2,
    err: expect.stringContaining('Waiting: all 1 slots on b are in use'),
  });
  await load(1);
  waiting.push(...Array.from({ length: FORGE_LIMITS.queueMax }, create));
  const settled = Promise.allSettled(waiting);
  await load(FORGE_LIMITS.queueMax + 1);
  await expect(create()).rejects.toMatchObject({ status: 429, code: 'queue_full' });
  clients.abort();
  await settled;
  await load(0);
  await eventually(() => expect(server.active).toBe(0));
});

test('a conversation stays on its striker when a faster one appears', async () => {
  const slow = await add('slow', { msPerToken: 40 });
  await streamed();
  const fast = await add('fast');
  await streamed({ messages: [...messages, { role: 'assistant', content: SENTENCE }, ...messages] });
  expect([slow.requests.length, fast.requests.length]).toEqual([2, 0]);
  await streamed({ messages: [{ role: 'user', content: 'Something else' }] });
  expect(fast.requests).toHaveLength(1);
});

test('a sentence goes to the grammar, then the smallest model, then a larger one', async () => {
  const plan = [
    { kind: 'query', needs: [], on: [] },
    { kind: 'scatter', questions: ['load'] },
    { kind: 'gather' },
    { kind: 'synthesize', as: 'table' },
  ];
  const large = await add('large', { model: 'large', parameters: 8e9, text: JSON.stringify(plan) });
  const small = await add('small', {
    model: 'small',
    text: JSON.stringify([plan[0], { kind: 'act', action: 'wipe', words: [] }]),
  });
  await a.robonet(['do', 'which nodes are hot?', '--plan']);
  expect([small.requests, large.requests]).toEqual([[], []]);
  const { code, err } = await a.robonet(['do', 'who is sweating?', '--plan']);
  expect([code, err]).toEqual([
    0,
    expect.stringMatching(/small did not help: its plan fails the type check[^]*The language model large proposed/),
  ]);
  expect(large.requests[0].response_format.json_schema.schema.type).toBe('array');
});

test('a dry run of `forge api` issues no key', async () => {
  const issue = vi.spyOn(HttpEndpoint.prototype, 'issue');
  onTestFinished(() => issue.mockRestore());
  const { out } = await a.robonet(['forge', 'api', '--user', 'newcomer', '--dry-run', '--json']);
  expect(JSON.parse(out).would).toEqual([]);
  expect(issue).not.toHaveBeenCalled();
  await a.robonet(['forge', 'api', '--user', 'newcomer']);
  expect(issue).toHaveBeenCalled();
});
