import { once } from 'node:events';
import { createServer } from 'node:net';
import { afterAll, expect, test, vi } from 'vitest';
import { withDeadlines } from './deadlines.ts';

vi.useFakeTimers();
afterAll(() => vi.useRealTimers());

const after = (ms) => new Promise((resolve) => setTimeout(resolve, ms, ms));
const onClosed = vi.fn();
const calls = {
  wait: after,
  async *stream(delays) {
    try {
      for (const ms of delays) yield await after(ms);
    } finally {
      onClosed();
    }
  },
};
const port = withDeadlines('the disk', calls, { wait: 1_000, stream: 1_000 });

async function outcomeOf(work) {
  const outcome = work.catch(({ message }) => message);
  await vi.runAllTimersAsync();
  return outcome;
}

test('a call fails at its deadline', async () => {
  expect(await outcomeOf(port.wait(900))).toBe(900);
  expect(await outcomeOf(port.wait(1_100))).toBe('the disk did not respond within 1 s (wait)');
});

test('a stream has the deadline for each item, and is closed after a timeout', async () => {
  expect(await outcomeOf(Array.fromAsync(port.stream([900, 900])))).toEqual([900, 900]);
  onClosed.mockClear();
  expect(await outcomeOf(Array.fromAsync(port.stream([900, 1_100, 1])))).toContain('did not respond');
  expect(onClosed).toHaveBeenCalledOnce();
});

test('a socket that arrives after the deadline is closed', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const ports = withDeadlines('ports', { open: (ms) => after(ms).then(() => server) }, { open: 1_000 });
  expect((await outcomeOf(ports.open(900))).listening).toBe(true);
  expect(await outcomeOf(ports.open(1_100))).toContain('did not respond');
  expect(server.listening).toBe(false);
});
