import { expect, test, vi } from 'vitest';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { watchRetirement } from './follow-drain.ts';

test('a fault in following a retirement is printed once, and a drain that has not begun is none', async () => {
  vi.spyOn(systemClock, 'sleep').mockResolvedValue();
  const fault = new Fault('RN-MESH-021', 'attic did not answer');
  const answers = [{ stage: 'in-service' }, fault, fault, { stage: 'cut-short' }];
  const call = async () => {
    const answer = answers.shift();
    if (answer === fault) throw fault;
    return answer;
  };
  const note = vi.fn();
  const watching = watchRetirement({ name: 'shed' }, { api: { call }, output: { note }, signal: AbortSignal.any([]) });
  await expect(watching).rejects.toThrow('went offline before it was drained');
  expect(note.mock.calls).toEqual([[expect.stringContaining('attic did not answer')]]);
});
