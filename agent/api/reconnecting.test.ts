import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createServer } from 'node:http';
import { once } from 'node:events';
import { followOperation } from '#agent/features/cluster/operations/public/client.ts';
import { Fault } from '#core/errors/fault.ts';
import { createClient } from './client.ts';
import { callReconnecting } from './reconnecting.ts';

const context = { signal: new AbortController().signal };

/** An agent that cuts the connection of its second call. */
async function clientOfFlakyAgent(sessions?) {
  const folder = mkdtempSync(join(tmpdir(), 'flaky-'));
  let calls = 0;
  const server = createServer((request, response) => {
    calls += 1;
    if (calls === 2) request.socket.destroy();
    else response.end(JSON.stringify({ result: calls }));
  }).listen(join(folder, 'agent.sock'));
  onTestFinished(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });
  await once(server, 'listening');
  const connect = vi.fn(() => Promise.resolve(undefined));
  const client = createClient(join(folder, 'agent.sock'), connect, sessions);
  await client.call('status', {});
  return { client, connect };
}

test('a follower connects anew after a lost connection, and asks for a new session', async () => {
  const sessions = vi.fn(() => Promise.resolve(undefined));
  const { client, connect } = await clientOfFlakyAgent(sessions);
  expect(await callReconnecting(client, () => client.call('status', {}), context)).toBe(3);
  expect([connect.mock.calls.length, new Set(sessions.mock.calls.flat()).size]).toEqual([2, 2]);
});

test('the follower of an operation chooses its node anew after a lost connection', async () => {
  const { client, connect } = await clientOfFlakyAgent();
  async function* stream() {
    await client.call('status', {});
    yield { kind: 'state', operation: { state: 'done' } };
  }
  expect(await followOperation({ ...client, stream }, { id: '3f9a' }, {})).toEqual({ state: 'done' });
  expect(connect).toHaveBeenCalledTimes(2);
});

test('any other call fails, and the client stays with its node', async () => {
  const { client, connect } = await clientOfFlakyAgent();
  await expect(client.call('status', {})).rejects.toThrow('was lost');
  await client.call('status', {});
  expect(connect).toHaveBeenCalledOnce();
});

test('an agent that never answered is reported at once', async () => {
  const client = createClient(join(tmpdir(), 'no-such-agent.sock'));
  await expect(callReconnecting(client, () => client.call('status', {}), context)).rejects.toThrow('not running');
});

test("the agent's own error is not retried", async () => {
  const { client } = await clientOfFlakyAgent();
  const call = vi.fn(() => Promise.reject(new Fault('RN-AGENT-001', 'refused')));
  await expect(callReconnecting(client, call, context)).rejects.toThrow('refused');
  expect(call).toHaveBeenCalledOnce();
});
