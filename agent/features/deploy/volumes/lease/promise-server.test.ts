import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { stagedFence } from '#test/kit/staged-fence.ts';
import { PromiseServer, tokensOf } from './promise-server.ts';

/** Runs one round of the real fence, with a staged /proc, at 100 s after boot. Returns the deadline that it obtained. */
async function renewal({ state = 'D', promises = [true, true], forge = (pair) => pair, deadline = 105_000 }) {
  const { fences, run } = stagedFence(state);
  const stopping = new AbortController();
  onTestFinished(() => stopping.abort());
  const server = new PromiseServer({ node: { port: 0 }, signal: stopping.signal });
  await vi.waitUntil(() => server.issue('', 1, vi.fn()));
  const tickets = promises.map((answer, index) => server.issue(String(index), 1, () => answer));
  fences.setDeadline('db', deadline);
  fences.setPromisers(
    'db',
    tickets.map(({ port, seed }) => ({ host: '127.0.0.1', port, tokens: tokensOf(seed).map(forge) })),
    10_000,
  );
  await run();
  return fences.renewedUntil('db');
}

test.each(['D', 'S'])('the fence renews the lease of a late agent in state %s', async (state) => {
  await expect.poll(() => renewal({ state }), { timeout: 10_000 }).toBe(110_000);
});

test.each([
  ['the agent is stopped', { state: 'T' }],
  ['one standby refuses', { promises: [true, false] }],
  ['a response is wrong', { forge: ([request]) => [request, request] }],
  ['the lease was revoked', { deadline: 0 }],
])('the fence renews nothing if %s', async (_, situation) => {
  expect(await renewal(situation)).toBe(0);
});

test('a token works once, also after the next ticket, but not for other terms', async () => {
  const stopping = new AbortController();
  onTestFinished(() => stopping.abort());
  const server = new PromiseServer({ node: { port: 0 }, signal: stopping.signal });
  const issue = (revision) => server.issue('db', revision, () => true);
  const { port, seed } = await vi.waitUntil(() => issue(1));
  const socket = createSocket({ type: 'udp4', signal: stopping.signal });
  const firstAnswered = async (...pairs) => {
    for (const [request] of pairs) socket.send(request, port, '127.0.0.1');
    const [answer] = await once(socket, 'message');
    return pairs.findIndex(([, response]) => response === String(answer));
  };
  const first = tokensOf(seed);
  await firstAnswered(first[0]);
  const second = tokensOf(issue(1).seed);
  expect(await firstAnswered(first[0], first[1])).toBe(1);
  expect(await firstAnswered(first[2], second[0], tokensOf(issue(2).seed)[0])).toBe(2);
});
