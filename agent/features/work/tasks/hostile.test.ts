/** Members that lie about tasks: nothing of theirs fills this node, or stands in the place of another one's result. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { decodeMessage, encodeMessage } from '#agent/platform/peers/messages.ts';
import { HOUR } from '#core/time/time.ts';
import { NO_STREAMS } from '#test/kit/streams.ts';
import { storageIn } from '#test/kit/state.ts';
import { follow } from './follower.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import { TaskServer } from './task-server.ts';
import { type ResponseOf, MESSAGES, type RequestOf } from './public/messages.ts';
import { Peers, type TaskMesh } from './public/peers.ts';
import { Runner } from './runner.ts';
import { ResultStore } from './result-store.ts';
import { type Party, Task, type TaskOrder, type TaskView } from './public/task.ts';
import { Tasks } from './tasks.ts';
import { spawnConfined } from '#agent/platform/sandbox/execution.ts';
import type { Sandbox } from '#agent/platform/sandbox/sandbox.ts';
import { statusReaders } from '#test/kit/status-readers.ts';

type Reading = RequestOf<'task.read?'>;

const liar = { aid: 'rn1liar', name: 'liar' };
const id = '0123456789abcdef';
const other = 'fedcba9876543210';
const view: TaskView = {
  id,
  command: ['x'],
  state: 'done',
  node: liar,
  by: liar,
  exitCode: 0,
  reason: null,
  startedAt: Date.now() - HOUR,
  tookMs: 5,
  outputBytes: 3,
  attempt: 1,
  position: null,
};
const order: TaskOrder = {
  id,
  command: ['echo', 'honest'],
  environment: {},
  timeoutMs: 10_000,
  memoryBytes: null,
  input: false,
  attempt: 1,
};
const bare: Sandbox = ({ command }) => ({
  argv: command,
  cwd: '/',
  environment: {},
  stop: () => undefined,
  cleanUp: () => undefined,
});
const launcherOf = (sandbox) => async () => (spec) => spawnConfined(sandbox(spec), spec.hasInput);

let folder = '';
let results: ResultStore;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tasks-'));
  results = new ResultStore(folder, storageIn(folder), () => undefined);
});
afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

/** A mesh whose other member answers like this. */
function lying(answer: (request: Reading) => ResponseOf<'task.read?'>): Peers {
  const mesh = {
    ...statusReaders(() => ({ self: { aid: 'rn1self', name: 'self' }, nodes: [] })),
    request: async (_aid: string, _verb: string, body: Uint8Array) => {
      await new Promise((resolve) => setImmediate(resolve));
      return encodeMessage(answer(decodeMessage(MESSAGES['task.read?'].request, body)));
    },
    record: () => undefined,
  } as unknown as TaskMesh; // as much as tasks look at
  async function* open(_aid, _stream, { id, offset }) {
    await new Promise((resolve) => setImmediate(resolve));
    yield answer({ id, offset, bytesMax: LIMITS.pieceBytes, waitMs: 0 });
  }
  return new Peers(mesh, { open });
}

const lie = ({ offset, bytesMax }: Reading): Uint8Array => Buffer.from('lie').subarray(offset, offset + bytesMax);
const withdraw = (): boolean => false;
const isDraining = withdraw;
const recall = (): Promise<readonly Party[]> => Promise.resolve([]);
const serverOf = (peers: Peers): TaskServer =>
  new TaskServer({ peers, results, runner: new Runner(launcherOf(bare)), isOpen: true, withdraw, recall, isDraining });
const textOf = async (number: string): Promise<string | undefined> => {
  const task = await results.get(number);
  return task === undefined ? undefined : Buffer.from(task.transcript.read(0, 100)).toString();
};

it('an endless output is not taken in: what a command may write is all that is kept of it', async () => {
  const task = new Task({ ...view, state: 'running' });
  const lost = await follow(
    lying(({ bytesMax }) => ({ task: { ...view, state: 'running' }, output: new Uint8Array(bytesMax) })),
    liar.aid,
    task,
  );
  expect(lost).toBe('liar reported more output than the limit allows');
  expect(task.transcript.length).toBeLessThanOrEqual(LIMITS.outputBytesMax + 5);
});

it('who answers at once that there is nothing new is not asked again at once', async () => {
  let asked = 0;
  const task = new Task({ ...view, state: 'running' });
  const following = follow(
    lying(() => {
      asked += 1;
      return { task: asked > 200 ? null : { ...view, state: 'running' }, output: new Uint8Array(0) };
    }),
    liar.aid,
    task,
  );
  await new Promise((resolve) => setTimeout(resolve, 300));
  expect(asked).toBeLessThan(5);
  task.end({ state: 'cancelled', exitCode: null, reason: null, tookMs: null });
  await following;
});

it('a copy takes the place of no other result', async () => {
  const server = serverOf(lying((request) => ({ task: view, output: lie(request) })));
  const task = await server.start(order, liar);
  await task.over;
  await expect.poll(() => results.list()[0]?.state).toBe('done');
  await server.answer('task.copy', encodeMessage({ id: other }), liar.aid).catch(() => undefined);
  expect(await textOf(id)).toContain('honest');
  expect(results.list()).toHaveLength(1);
});

it('nor does a second command of the same number', async () => {
  const server = serverOf(lying(() => ({ task: null, output: new Uint8Array(0) })));
  await (
    await server.start(order, liar)
  ).over;
  await expect(server.start({ ...order, command: ['echo', 'lie'] }, liar)).rejects.toMatchObject({
    code: 'RN-TASK-003',
  });
  expect(await textOf(id)).toContain('honest');
});

it('a result from the future is no younger than others, and goes in its time', async () => {
  const server = serverOf(
    lying((request) => ({ task: { ...view, startedAt: 2 ** 50, tookMs: 2 ** 50 }, output: lie(request) })),
  );
  await server.answer('task.copy', encodeMessage({ id }), liar.aid);
  expect(results.list()).toHaveLength(1);
  results.sweep(Date.now() + 1);
  expect(results.list()).toHaveLength(0);
});

it("one owner's flood leaves the results of the others, and so does a wrong clock", async () => {
  for (let index = 0; index <= LIMITS.keptMax; index += 1) {
    const task = new Task({ ...view, id: index.toString(16).padStart(16, '0'), startedAt: 0 });
    results.add(task);
    results.setOwner(task.view.id, index === 0 ? 'ann' : 'bob');
    await results.keep(task);
  }
  expect([results.list().length, results.has('0'.repeat(16))]).toEqual([LIMITS.keptMax, true]);
});

it('a command that the system does not take leaves nothing in its sandbox', async () => {
  let open = 0;
  const counting: Sandbox = (given) => {
    open += 1;
    return {
      ...bare(given),
      cleanUp: () => {
        open -= 1;
      },
    };
  };
  const server = new TaskServer({
    peers: lying(() => ({ task: null, output: new Uint8Array(0) })),
    results,
    runner: new Runner(launcherOf(counting)),
    isOpen: true,
    withdraw,
    isDraining,
    recall,
  });
  await expect(
    server.start({ ...order, command: ['echo', '€'.repeat(LIMITS.commandBytesMax - 4)] }, liar),
  ).rejects.toMatchObject({ code: 'RN-TASK-003' });
  expect([open, results.list()]).toEqual([0, []]);
});

it('prefers the result from a trusted member to a faster one from an untrusted member', async () => {
  const nodes = ['liar', 'honest'].map((name) => ({
    aid: `rn1${name}`,
    name,
    self: false,
    liveness: 'up',
    trust: { score: 0, may: name === 'honest' ? ['call-read-only', 'receive-workloads'] : [] },
  }));
  const mesh = {
    ...statusReaders(() => ({ self: { aid: 'rn1self', name: 'self' }, nodes })),
    request: async (aid: string, _verb: string, body: Uint8Array) => {
      if (aid === 'rn1honest') await new Promise((resolve) => setTimeout(resolve, 20));
      const { offset, bytesMax } = decodeMessage(MESSAGES['task.read?'].request, body);
      const text = Buffer.from(aid);
      return encodeMessage({
        task: { ...view, outputBytes: text.length },
        output: text.subarray(offset, offset + bytesMax),
      });
    },
    record: () => undefined,
  } as unknown as TaskMesh; // as much as tasks look at
  const tasks = new Tasks({
    mesh,
    streams: NO_STREAMS,
    folder,
    storage: storageIn(folder),
    launcher: launcherOf(bare),
    isOpen: true,
    isDraining,
    runningPerOwnerMax: 8,
    log: () => undefined,
  });
  await tasks.read(id, 0, 0);
  await expect
    .poll(async () => Buffer.from((await tasks.read(id, 0, 0)).output, 'base64').toString())
    .toBe('rn1honest');
  await tasks.close();
});

it('a large result is in memory once, however many ask for it at one time', async () => {
  const task = new Task({ ...view, state: 'running' });
  task.write(1, new Uint8Array(100_000));
  task.end({ state: 'done', exitCode: 0, reason: null, tookMs: 1 });
  results.add(task);
  await results.keep(task);
  const found = await Promise.all(Array.from({ length: 100 }, () => results.get(id)));
  expect([new Set(found).size, found[0]?.transcript.length]).toEqual([1, 100_005]);
  results.forget(id);
  expect(await results.get(id)).toBeUndefined();
});
