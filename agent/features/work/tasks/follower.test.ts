import { afterEach, expect, it, vi } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { NO_STREAMS } from '#test/kit/streams.ts';
import { follow, giveUp } from './follower.ts';
import type { ResponseOf } from './public/messages.ts';
import { Peers } from './public/peers.ts';
import { Task } from './public/task.ts';

type Answer = ResponseOf<'task.read?'> | Fault;
const cellar = { aid: 'rn1cellar', name: 'cellar' };
const running = {
  id: '0123456789abcdef',
  command: ['x'],
  state: 'running',
  node: cellar,
  by: cellar,
  exitCode: null,
  reason: null,
  startedAt: 0,
  tookMs: null,
  attempt: 1,
  position: null,
} as const;

/** Follow a node that gives these answers, the last one for ever. */
async function followed(answers: readonly Answer[], heard: number[] = []): Promise<Task> {
  const left = [...answers];
  const read = (_aid: string, { bytesMax }: { bytesMax: number }): Promise<Answer> => {
    heard.push(bytesMax);
    const answer = left.length > 1 ? left.shift()! : left[0]!;
    return answer instanceof Fault ? Promise.reject(answer) : Promise.resolve(answer);
  };
  const task = new Task(running);
  const lost = await follow(
    Object.assign(new Peers({} as never, NO_STREAMS), { read, pieceBytes: () => 48_000 }),
    cellar.aid,
    task,
  );
  if (lost !== null) giveUp(task, lost);
  return task;
}

afterEach(() => void vi.useRealTimers());

it('a task whose node was restarted has an unknown outcome (K-10)', async () => {
  const { view } = await followed([{ task: null, output: new Uint8Array(0) }]);
  expect([view.state, view.reason]).toEqual([
    'unknown',
    'interrupted: cellar restarted and no longer has the task: the outcome is unknown',
  ]);
});

it('so has one whose node is silent for too long, and what it says later is not heard (K-10)', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'performance'] });
  const ending = followed([new Fault('RN-MESH-023', 'no link')]);
  await vi.advanceTimersByTimeAsync(29_000);
  await expect(Promise.race([ending, Promise.resolve('waits')])).resolves.toBe('waits');
  await vi.advanceTimersByTimeAsync(2_000);
  const task = await ending;
  task.end({ state: 'done', exitCode: 0, reason: null, tookMs: 1 });
  expect([task.view.state, task.view.exitCode]).toEqual(['unknown', null]);
});

it('requests smaller pieces of output after a response was too large for the link', async () => {
  const heard: number[] = [];
  const end = { ...running, state: 'done', exitCode: 0, tookMs: 5, outputBytes: 2 } as const;
  const task = await followed([new Fault('RN-MESH-022', 'too large'), { task: end, output: new Uint8Array(2) }], heard);
  expect([heard, task.view.exitCode, task.view.outputBytes]).toEqual([[48_000, 3_000], 0, 2]);
});
