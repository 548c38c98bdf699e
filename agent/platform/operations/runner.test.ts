import { describe, expect, test, vi } from 'vitest';
import * as z from 'zod';
import { Fault } from '#core/errors/fault.ts';
import { stub } from '#test/kit/stub.ts';
import { Attempt } from './attempt.ts';
import { Records } from './records.ts';
import { Runner } from './runner.ts';

const members = { self: () => ({ aid: 'a' }) };
const intent = { kind: 'test.run', input: '""', acceptLosses: [] };
const kind = { name: intent.kind, input: z.string() };

/** Returns records that hold operation 1. It is local if it has a state, and otherwise has only its private record. */
function recordsWith(state, intents = []) {
  const keysOf = (entries) => ({ cached: () => ({ local: { list: () => ({ entries }) } }) });
  const store = stub({ at: (prefix) => keysOf(prefix.includes('intents') ? intents : []) });
  const records = new Records({ members, store, state: { file: () => stub({ readJson: () => ({}) }) } });
  const local = state && { progress: { state, request: null, steps: 0 }, revision: 1 };
  records.keep('1', { intent, local });
  return records;
}

describe('an attempt', () => {
  /** Runs an operation that first decides on `first` and is then done. Returns its final progress. */
  async function run(first, { perform, phase } = {}) {
    const records = recordsWith('running');
    const nextStep = vi.fn(() => ({ kind: 'done' })).mockReturnValueOnce(first);
    const steps = stub({ kind, nextStep, perform });
    const platform = stub({
      members,
      signal: new AbortController().signal,
      authority: { watch: () => stub() },
      platformOf: () => stub(),
      node: { highRiskRequest: () => ({ phase }) },
    });
    const failureOf = (view) => new Fault('RN-MESH-072', `the request is ${view.phase}`);
    const mandates = { of: async () => ({ steps }) };
    await new Attempt({ platform, records, mandates, failureOf }, '1', stub(), -Infinity).run();
    return records.get('1').progress;
  }

  test('stops with the fault that the operation has found', async () => {
    const fault = new Fault('RN-AGENT-008', 'the last copy would be lost');
    expect(await run({ kind: 'stop', fault })).toMatchObject({ state: 'stopped', error: { message: fault.message } });
  });

  test.each([
    ['done', { state: 'done', steps: 1 }],
    ['vetoed', { state: 'stopped', steps: 0, error: { message: 'the request is vetoed' } }],
    ['expired', { state: 'stopped', steps: 0, error: { message: 'the request is expired' } }],
  ])('continues a step only if its high-risk request is done: %s', async (phase, progress) => {
    const erase = vi.fn();
    const perform = async (_, { approved }) => {
      await approved('request', { method: 'drain', input: {} });
      erase();
    };
    expect(await run({ kind: 'step', text: 'erasing' }, { perform, phase })).toMatchObject(progress);
    expect(erase).toHaveBeenCalledTimes(phase === 'done' ? 1 : 0);
  });
});

describe('a review', () => {
  function runnerWith(records) {
    const removePrivateData = vi.fn();
    const onCancel = vi.fn();
    const platform = stub({ members, state: { file: () => ({ remove: removePrivateData }) } });
    const mandates = { declared: async () => ({ steps: { kind, onCancel } }) };
    return { runner: new Runner({ platform, records, mandates }), removePrivateData, onCancel };
  }

  test.each([
    ['is stopped and can be resumed', { state: 'stopped' }],
    ['is prepared for signing', { intents: [{ key: '1', lease: 7 }] }],
    ['is starting', { isStarting: true }],
  ])('keeps the record and the private data of an operation that %s', async (_, { state, intents, isStarting }) => {
    const records = recordsWith(state, intents);
    const { runner, removePrivateData } = runnerWith(records);
    if (isStarting) runner.starting.add('1');
    await runner.review();
    expect(removePrivateData).not.toHaveBeenCalled();
    expect(records.ownIds()).toEqual(['1']);
  });

  test('deletes the record and the private data of an operation that never started', async () => {
    const records = recordsWith(undefined);
    const { runner, removePrivateData } = runnerWith(records);
    await runner.review();
    expect(removePrivateData).toHaveBeenCalledOnce();
    expect(records.ownIds()).toEqual([]);
  });

  test('cleans up after a cancelled operation only once, so that later work stays', async () => {
    const { runner, onCancel } = runnerWith(recordsWith('cancelled'));
    await runner.review();
    await runner.review();
    expect(onCancel).toHaveBeenCalledOnce();
  });
});
