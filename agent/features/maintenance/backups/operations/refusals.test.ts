import { Readable } from 'node:stream';
import { describe, expect, test, vi } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { stub } from '#test/kit/stub.ts';
import { restoreScheduled } from '../restore-service.ts';
import { restoreApp } from './app-restore.ts';
import { attempt } from './restore-attempt.ts';

const { signal } = new AbortController();

describe('an app whose volumes are imported one at a time', () => {
  /** `steps` has the deployments and the restores, in order. The first view of a deployment is `firstView`. */
  function restoreAfter(firstView) {
    const steps = [];
    const answers = {
      'services.definitions': () => [{ name: 'wiki', spec: { volumes: { data: {}, logs: {} } } }],
      'services.deploy': ({ target }) => ({ id: steps.push(target.kind) }),
      'services.deployment': vi.fn(() => ({ phase: 'done' })).mockReturnValueOnce(firstView),
      'volumes.inventory': () => ({ volumes: [] }),
    };
    const acting = stub({
      api: { call: async (method, input) => answers[method](input) },
      rpc: { call: () => Promise.reject(new Fault('RN-AGENT-008', 'no method volumes.has-lost')) },
      streams: {
        *open(_node, _method, { dryRun }) {
          steps.push(dryRun ? 'check' : 'import');
          yield true;
        },
      },
    });
    const parts = {
      platform: { as: () => acting, use: async () => stub({ states: () => new Map([['wiki', {}]]) }) },
      registry: { schedules: () => [{ path: '/backup' }], find: () => ({ lastGood: { at: 1, apps: ['wiki'] } }) },
      scheduler: { runnerOf: () => 'a' },
    };
    return { steps, result: restoreApp(parts, 'wiki', false, {}) };
  }

  test('is stopped during the imports', async () => {
    const { steps, result } = restoreAfter({ phase: 'running' });
    expect(await result).toEqual({ at: 1 });
    expect(steps).toEqual(['stop', 'check', 'import', 'start']);
  });

  test.each([
    ['it was changed meanwhile', null],
    ['attic is offline', { error: { message: 'attic is offline' } }],
    ['no node fits', { unplaced: 'no node fits' }],
  ])('keeps its data if it does not stop: %s', async (cause, view) => {
    const { steps, result } = restoreAfter(view);
    await expect(result).rejects.toThrow(`wiki did not stop: ${cause}`);
    expect(steps).toEqual(['stop']);
  });
});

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
