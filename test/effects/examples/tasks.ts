import { sleep } from '#test/sim/agents/os/time.ts';
import { example, type Examples } from '../example.ts';

async function task(scene, command = ['true']) {
  const { task: started } = await scene.run('run', { command, on: 'a', input: command[0] === 'sleep' });
  await sleep(200);
  return started.id;
}

const ended = async (scene) => ({ task: await task(scene) });
const running = async (scene) => ({ task: await task(scene, ['sleep', '2']) });
const runningHere = async (scene) => ({ id: (await running(scene)).task });

export const api: Examples = {
  'tasks.grants': {},
  'tasks.output': ended,
  'tasks.outputs': async (scene) => ({ tasks: [await task(scene)] }),
  'tasks.result': ended,
  'tasks.input': example(running, { body: ['text'] }),
  run: { command: ['true'] },
  'run-all': { command: ['true'] },
  'place-set': { command: ['true'], size: { count: 1 } },
  'task-read': ended,
  'task-write': async (scene) => ({ ...(await running(scene)), offset: 0, data: null }),
  'task-cancel': running,
  tasks: {},
};

export const peer: Examples = {
  'tasks.skill-grants': {},
  'tasks.follow': async (scene) => ({ id: await task(scene), offset: 0 }),
  'tasks.live': example(runningHere, { isEndless: true, from: 'a' }),
  'tasks.input': example(runningHere, { body: ['text'], from: 'a' }),
};
