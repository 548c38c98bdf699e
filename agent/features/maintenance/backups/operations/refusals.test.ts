import { Readable } from 'node:stream';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { stub } from '#test/kit/stub.ts';
import { restoreScheduled } from '../restore-service.ts';
import { attempt } from './restore-attempt.ts';
import { planRestoreHere } from './restore-requests.ts';

vi.mock('./restore-requests.ts', { spy: true });

const { signal } = new AbortController();

describe('the result of a restore worker', () => {
  const END = { kind: 'end' };
  const FAILURES = [
    ['the disk has failed', [{ kind: 'end', error: { code: 'RN-BACKUP-002', message: 'the disk has failed' } }]],
    ['wiki: damaged', [{ kind: 'report', part: { failed: [{ name: 'wiki', error: 'damaged' }] } }, END]],
  ];

  /** A node whose worker prints `events`. */
  function platformWith(events) {
    const lines = events.map((event) => Buffer.from(`${JSON.stringify(event)}\n`));
    const launch = () => stub({ stdout: Readable.from(lines), stdin: undefined, exited: undefined });
    return stub({
      signal,
      runDirectory: '/run',
      store: stub({ at: () => stub() }),
      api: { call: async () => '00'.repeat(32) },
      authority: { withToken: (_by, run) => run('token'), ofAgent: () => ({}) },
      workloads: { launcher: async () => launch },
      members: { self: () => ({ aid: 'a' }), online: () => [], onChange: () => vi.fn() },
    });
  }

  function attemptWith(events) {
    const plan = { stored: { request: { from: '/backup' }, applied: [], attempts: 0 } };
    const parts = { platform: platformWith(events), plans: { saver: async () => vi.fn() } };
    return attempt(parts, plan, { input: {}, principal: {}, signal, emit: vi.fn() });
  }

  const checkWith = (events) =>
    restoreScheduled({ platform: platformWith(events), scheduler: stub() }, '/backup', 'wiki', true, signal);

  test('is a success if it has no failure', async () => {
    await expect(attemptWith([END])).resolves.toBeUndefined();
    await expect(checkWith([END])).resolves.toBeNull();
  });

  test.each(FAILURES)("fails the operation's step: %s", async (message, events) => {
    await expect(attemptWith(events)).rejects.toThrow(message);
  });

  test.each([...FAILURES, ['ended without a result', []]])(
    'fails a restore from a scheduled backup: %s',
    async (message, events) => {
      await expect(checkWith(events)).rejects.toThrow(message);
    },
  );
});

test.each([
  ['a later run has failed', { lastFailure: { at: 300 } }, false, 100],
  ['a later run is under way', {}, true, 100],
  ["only its node's clock is ahead", {}, false, undefined],
])('a confirmed restore whose newest generation is dated later: %s', async (_, record, isRunning, asOf) => {
  const planning = vi.mocked(planRestoreHere).mockImplementation(async function* () {
    yield { kind: 'plan', id: '1', summary: { at: 200 } };
    yield { kind: 'end' };
  });
  onTestFinished(() => planning.mockRestore());
  const parts = {
    platform: { authority: stub(), signal },
    scheduler: stub({ runNow: async () => ({ isRunning }) }),
    registry: { find: () => ({ lastGood: { at: 100 }, ...record }) },
  };
  await restoreScheduled(parts, '/backup', 'wiki', true, signal, 100);
  expect(planning.mock.lastCall[1].request.asOf).toBe(asOf);
});
