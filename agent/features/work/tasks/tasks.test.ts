/** Several nodes that work for each other, with real processes and without sandboxes (those have a test of their own, and the virtual LAN). */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import { storageIn } from '#test/kit/state.ts';
import { TASK_LIMITS } from './public/limits.ts';
import { place } from './placement.ts';
import type { TaskMethod } from './public/messages.ts';
import { busyPercentOf } from './runner.ts';
import { runForSite } from './site-command.ts';
import { type RunRequest, Tasks } from './tasks.ts';
import { isOver } from './public/task.ts';
import { type Stream, TranscriptReader } from './public/transcript.ts';
import { spawnConfined } from '#agent/platform/sandbox/execution.ts';
import type { Sandbox } from '#agent/platform/sandbox/sandbox.ts';
import { statusReaders } from '#test/kit/status-readers.ts';
import { sample } from '#test/kit/effort.ts';

const bare: Sandbox = ({ command, environment }) => ({
  argv: ['/bin/sh', '-c', '"$@"; exit $?', 'sh', ...command],
  cwd: '/',
  environment: { PATH: '/usr/bin:/bin', ...environment },
  stop: (group) => process.kill(-group),
  cleanUp: () => undefined,
});

const NAMES = ['attic', 'cellar', 'shed'] as const;
type Name = (typeof NAMES)[number];
const order: RunRequest = {
  command: ['true'],
  environment: {},
  timeoutMs: 20_000,
  memoryBytes: null,
  input: false,
  needs: '',
  prefers: '',
  on: null,
  owner: 'ann',
  priority: 'normal',
  repeatable: false,
  dryRun: false,
};

let folder = '';
let away: Set<string>;
let tasks: Map<string, Tasks>;
let events: string[];
/** Nodes whose link is lost together with the next order. */
let losing: Set<string>;
/** When cellar dies: as it is told to end a task, or when it has just confirmed that. */
let death: 'before' | 'after' | null;
let draining: Set<string>;

/** What tasks see of a node, for a node of this name. */
function viewOf(name: string, observer: string): NodeView {
  const may = ['call-read-only', 'call-standard', 'receive-workloads'] as const;
  const cores = name === 'cellar' ? 8 : 2;
  return {
    aid: `rn1${name}`,
    name,
    fingerprint: name.toUpperCase(),
    self: name === observer,
    liveness: away.has(name) ? 'down' : 'up',
    trust: name === observer ? null : { score: 0.5, may },
    capabilities: {
      ...(draining.has(name) ? { drain: 'tasks' } : {}),
      arch: 'x64',
      cpu: { cores },
      memoryBytes: 2 ** 31,
      storage: { freeBytes: 2 ** 30 },
      gpu: null,
      skills: [`room=${name}`],
    },
    conditions: [],
  } as unknown as NodeView; // as much as tasks look at
}

function meshOf(observer: Name): Pick<MeshNode, 'status' | 'ownStatus' | 'memberView' | 'request' | 'record'> {
  const nodes = (): readonly NodeView[] => NAMES.map((name) => viewOf(name, observer));
  return {
    ...statusReaders(() => ({ self: viewOf(observer, observer), nodes: nodes() }) as unknown as StatusView),
    record: ({ code }) => void events.push(`${observer} ${code}`),
    request: async (aid, verb, body) => {
      const to = aid.slice(3);
      if (to === observer || away.has(to) || away.has(observer))
        throw new Fault('RN-MESH-023', `there is no link to ${to}`);
      if (verb === 'task.start' && losing.delete(to)) {
        away.add(to);
        setTimeout(() => away.delete(to), 700);
        throw new Fault('RN-MESH-021', `${to} does not answer`);
      }
      if (verb === 'task.cancel' && to === 'cellar' && death !== null) {
        away.add(to);
        if (death === 'after') return tasks.get(to)!.server.answer(verb, body, `rn1${observer}`);
        await new Promise((resolve) => setTimeout(resolve, TASK_LIMITS.cancelMsMax));
        throw new Fault('RN-MESH-021', `${to} does not answer`);
      }
      try {
        const answer = await tasks.get(to)!.server.answer(verb as TaskMethod, body, `rn1${observer}`);
        if (away.has(to)) throw new Fault('RN-MESH-021', `${to} does not answer`);
        return answer;
      } catch (error) {
        throw isFault(error) && error.code !== 'RN-MESH-021'
          ? new Fault('RN-MESH-022', `${to}: ${error.message}`)
          : error;
      }
    },
  };
}

function streamsOf(observer: Name) {
  return {
    async *open(aid, _name, { id, offset }) {
      const to = aid.slice(3);
      const server = at(to);
      const checkLink = (): void => {
        if (at(to) !== server) throw new Fault('RN-MESH-170', `${to} was restarted`);
        if (away.has(to) || away.has(observer)) throw new Fault('RN-MESH-023', `there is no link to ${to}`);
      };
      checkLink();
      for await (const update of server.server.follow(id, offset, `rn1${observer}`)) {
        checkLink();
        yield update;
      }
    },
  };
}

function open(name: Name, isOpen = true): void {
  tasks.set(
    name,
    new Tasks({
      mesh: meshOf(name),
      streams: streamsOf(name),
      folder: join(folder, name),
      storage: storageIn(join(folder, `${name}-state`)),
      launcher: async () => (spec) => spawnConfined(bare(spec), spec.hasInput),
      skills: { greet: ['echo', `${name} greets`] },
      isOpen,
      isDraining: () => draining.has(name),
      runningPerOwnerMax: 64,
      log: () => undefined,
    }),
  );
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tasks-'));
  away = new Set();
  losing = new Set();
  death = null;
  draining = new Set();
  tasks = new Map();
  events = [];
  for (const name of NAMES) open(name);
});
afterEach(async () => {
  await Promise.all([...tasks.values()].map((each) => each.close()));
  rmSync(folder, { recursive: true, force: true });
});

const at = (name: Name): Tasks => tasks.get(name)!;

/** What the command line does: read until the end. */
async function outcome(
  reader: Tasks,
  id: string,
): Promise<{
  readonly state: string;
  readonly exitCode: number | null;
  readonly node: string;
  readonly out: string;
  readonly err: string;
}> {
  const out: Record<Stream, string> = { 1: '', 2: '' };
  const transcript = new TranscriptReader((stream, data) => {
    out[stream] += Buffer.from(data).toString();
  });
  for (let offset = 0; ;) {
    const { task, output } = await reader.read(id, offset, 1_000);
    const bytes = Buffer.from(output, 'base64');
    offset += bytes.length;
    transcript.push(bytes);
    if (isOver(task) && offset === task.outputBytes)
      return { state: task.state, exitCode: task.exitCode, node: task.node.name, out: out[1], err: out[2] };
  }
}

describe('a command that runs elsewhere', () => {
  it('gives input, output, errors and exit code, and its result is found from any node, also without the one that ran it (K-8)', async () => {
    const { task, placement } = await at('attic').run({
      ...order,
      needs: 'cores=4',
      input: true,
      command: ['sh', '-c', 'cat; echo "$WHO" >&2; exit 7'],
      environment: { WHO: 'me' },
    });
    expect([task?.node.name, placement.candidates.length]).toEqual(['cellar', 1]);
    const input = Buffer.from('a'.repeat(90_000));
    expect(await at('attic').write(task!.id, 0, input)).toBe(true);
    expect(await at('attic').write(task!.id, 0, input), 'the same again is taken once').toBe(true);
    expect(await at('attic').write(task!.id, input.length, null)).toBe(true);
    const result = { state: 'done', exitCode: 7, node: 'cellar', out: input.toString(), err: 'me\n' };
    expect(await outcome(at('attic'), task!.id)).toEqual(result);
    away.add('cellar');
    expect(await outcome(at('shed'), task!.id)).toEqual(result);
    away.add('attic');
    expect(await outcome(at('shed'), task!.id)).toEqual(result);
  });

  it('is kept at another node where it ran at the one that asked (K-8), and through a restart', async () => {
    const { task } = await at('attic').run({ ...order, on: 'attic', command: ['echo', 'kept'] });
    await outcome(at('attic'), task!.id);
    const copies = (): number =>
      (['cellar', 'shed'] as const).filter((name) =>
        at(name)
          .list()
          .some(({ id }) => id === task!.id),
      ).length;
    await expect.poll(copies).toBe(1);
    await expect.poll(() => at('attic').list()[0]?.state).toBe('done');
    await at('attic').close();
    open('attic');
    expect(await outcome(at('attic'), task!.id.slice(0, 6))).toMatchObject({ out: 'kept\n', exitCode: 0 });
  });

  it('goes to the next best where the best does not take it (K-6)', async () => {
    open('cellar', false);
    const { task } = await at('attic').run({ ...order, prefers: 'cores=4' });
    expect(task?.node.name).not.toBe('cellar');
    await expect(at('attic').run({ ...order, needs: 'cores=4' })).rejects.toMatchObject({ code: 'RN-TASK-002' });
    await expect(at('attic').run({ ...order, on: 'cellar' })).rejects.toThrow('does not run tasks for others');
    await expect(at('attic').run({ ...order, on: 'cellar', needs: 'cores=999' })).rejects.toMatchObject({
      next: expect.stringContaining('omit --on'),
    });
  });

  it('begins later where the order was lost with the link: nobody calls its outcome unknown (K-10)', async () => {
    losing.add('cellar');
    const { task } = await at('attic').run({ ...order, needs: 'cores=4', command: ['echo', 'here'] });
    expect(task?.state).toBe('waiting');
    expect(await outcome(at('attic'), task!.id)).toMatchObject({ state: 'done', out: 'here\n', node: 'cellar' });
  });

  it('can be ended from a third node; what it has written is kept (K-9)', async () => {
    const { task } = await at('attic').run({
      ...order,
      on: 'cellar',
      command: ['sh', '-c', 'echo began; exec sleep 60'],
    });
    await expect.poll(async () => (await at('shed').read(task!.id, 0, 0)).task.outputBytes).toBeGreaterThan(0);
    expect(await at('shed').cancel(task!.id)).toMatchObject({ task: { state: 'cancelled' }, unreached: [] });
    expect(await outcome(at('attic'), task!.id)).toMatchObject({ state: 'cancelled', out: 'began\n' });
  });
});

describe('a node that is taken out of service', () => {
  const finished = async (name: Name): Promise<string> => {
    const { task } = await at(name).run({ ...order, on: name, command: ['echo', 'kept'] });
    await expect.poll(() => at(name).list()[0]?.state).toBe('done');
    return task!.id;
  };

  it('begins nothing new, whoever asks (K-20)', async () => {
    draining.add('cellar');
    expect((await at('attic').run({ ...order, prefers: 'cores=4' })).task?.node.name).not.toBe('cellar');
    await expect(at('attic').run({ ...order, needs: 'cores=4' })).rejects.toThrow('cellar: out of service');
    for (const asker of ['attic', 'cellar'] as const)
      await expect(at(asker).run({ ...order, on: 'cellar' })).rejects.toThrow('is out of service');
    expect((await at('cellar').run(order)).task?.node.name).not.toBe('cellar');
  });

  it('holds what runs there, and results until another node that stays has them (K-20)', async () => {
    const { task } = await at('attic').run({ ...order, on: 'cellar', command: ['sleep', '60'] });
    for (const other of ['attic', 'shed']) away.add(other);
    const alone = await finished('cellar');
    const held = async (): Promise<unknown> => {
      const { running, results } = await at('cellar').handOver.left();
      return [running.map(({ id }) => id), results.map(({ id }) => id)];
    };
    expect(await held()).toEqual([[task!.id], [alone]]);
    expect(await at('shed').handOver.lost([{ id: alone }])).toEqual([{ id: alone }]);
    // One that leaves, too, is no help.
    away.clear();
    draining.add('shed');
    away.add('attic');
    expect(await held()).toEqual([[task!.id], [alone]]);
    away.clear();
    expect(await held()).toEqual([[task!.id], []]);
    away.add('cellar');
    expect(await at('shed').handOver.lost([{ id: alone }, { id: task!.id }])).toEqual([{ id: task!.id }]);
    away.clear();
    await at('cellar').cancel(task!.id);
    await expect.poll(held).toEqual([[], []]);
  });
});

describe('a request that cannot be met', () => {
  it('says what each node lacks, and nothing runs (K-2)', async () => {
    away.add('shed');
    await expect(at('attic').run({ ...order, needs: 'cores=4 memory=64G' })).rejects.toMatchObject({
      code: 'RN-TASK-001',
      message: expect.stringContaining(
        'cellar: memory 2 GiB < 64 GiB; attic: cores 2 < 4, memory 2 GiB < 64 GiB; shed: offline, cores 2 < 4',
      ),
    });
  });

  it('finds only the submitting node for a trust that no other has earned', async () => {
    await expect(at('attic').run({ ...order, needs: 'trust=1 cores=4' })).rejects.toThrow(
      /attic: cores 2 < 4; cellar: trust 0.50 < 1.00|cellar: trust 0.50 < 1.00; attic: cores 2 < 4;/,
    );
  });

  it.each([
    [{ needs: 'room=atic' }, '(did you mean room=attic?)'],
    [{ needs: 'corse=4' }, '(did you mean cores?)'],
    [{ on: 'celar' }, '(did you mean cellar?)'],
    [{ on: 'attic', needs: 'room=shed' }, 'attic cannot run it: no room=shed'],
  ])('%o suggests what was meant, or says why not', async (wish, words) => {
    await expect(at('attic').run({ ...order, ...wish })).rejects.toThrow(words);
  });

  it('names a task that nobody has', async () => {
    await expect(at('attic').read('0123456789abcdef', 0, 0)).rejects.toThrow(
      'no node has task 0123456789abcdef (2 queried)',
    );
    await expect(at('attic').read('0123', 0, 0)).rejects.toThrow('give all 16 digits');
  });
});

it('a program that is not there ends with 127, and a signal with 128 and its number', async () => {
  for (const [command, exitCode] of [
    [['no-such-program'], 127],
    [['sh', '-c', 'kill -9 $$'], 137],
  ] as const) {
    const { task } = await at('attic').run({ ...order, on: 'attic', command });
    expect(await outcome(at('attic'), task!.id)).toMatchObject({ state: 'done', exitCode });
  }
});

it('a preferred node that is slow for a moment still gets it; one that is silent is named as the reason (K-5, K-6)', async () => {
  const placed = async (tookMs: number): Promise<readonly unknown[]> => {
    const wish = { needs: '', prefers: 'room=shed', on: null };
    const { ranked, deciding } = await place(meshOf('attic').status(), wish, '', async ({ name }, withinMs = 0) =>
      name === 'shed' && withinMs < tookMs ? null : 0,
    );
    return [ranked[0]?.node.name === 'shed', deciding];
  };
  expect(await placed(1_000)).toEqual([true, 'matches the preference']);
  expect(await placed(Infinity)).toEqual([false, expect.stringContaining('shed is unresponsive')]);
});

it('a command is ended at its deadline', async () => {
  const { task } = await at('attic').run({ ...order, on: 'cellar', command: ['sleep', '600'], timeoutMs: 1_000 });
  expect((await outcome(at('attic'), task!.id)).state).toBe('timeout');
}, 60_000);

it('one that writes too much with no client attached is ended, says so, and keeps what fits', async () => {
  const { task } = await at('attic').run({ ...order, on: 'cellar', command: ['yes'], timeoutMs: 60_000 });
  const { state, out } = await outcome(at('attic'), task!.id);
  expect([state, (await at('attic').read(task!.id, 0, 0)).task.reason]).toEqual([
    'overflow',
    expect.stringContaining('it wrote more than 8'),
  ]);
  expect(out.length / TASK_LIMITS.outputBytesMax).toBeCloseTo(1, 1);
}, 60_000);

describe('where there is no room', () => {
  const onCellar: RunRequest = { ...order, needs: 'cores=4' };
  const states = (): readonly string[] =>
    at('attic')
      .list()
      .filter(({ state }) => state === 'waiting')
      .sort((a, b) => a.position! - b.position!)
      .map(({ command, position }) => `${String(position)} ${command.join(' ')}`);

  /** As many as the machine of this test has room for. */
  async function fill(): Promise<readonly string[]> {
    const ids: string[] = [];
    for (;;) {
      const { task } = await at('attic').run({ ...onCellar, command: ['sleep', '60'] });
      if (task!.state === 'waiting') {
        await at('attic').cancel(task!.id);
        return ids;
      }
      ids.push(task!.id);
    }
  }

  it('a task waits, its place is seen from every node, and an urgent one goes first: also after a restart of the node that asked (K-16, K-19)', async () => {
    const running = await fill();
    const { task } = await at('attic').run({ ...onCellar, command: ['echo', 'first'] });
    expect(task).toMatchObject({ state: 'waiting', position: 1, node: { name: 'attic' } });
    await at('attic').run({ ...onCellar, command: ['echo', 'second'] });
    const urgent = await at('attic').run({ ...onCellar, command: ['echo', 'now'], priority: 'urgent' });
    expect(states()).toEqual(['1 echo now', '2 echo first', '3 echo second']);
    expect((await at('shed').read(task!.id, 0, 0)).task).toMatchObject({ state: 'waiting', position: 2 });
    await at('attic').close();
    open('attic');
    expect(states()).toEqual(['1 echo now', '2 echo first', '3 echo second']);
    await at('shed').cancel(running[0]!);
    expect(await outcome(at('attic'), urgent.task!.id)).toMatchObject({ out: 'now\n', node: 'cellar' });
    expect(await outcome(at('shed'), task!.id)).toMatchObject({ out: 'first\n', node: 'cellar' });
    await expect.poll(states).toEqual([]);
  });

  it('one that waits can be taken out from another node, and never runs', async () => {
    const running = await fill();
    const marker = join(folder, 'ran');
    const { task } = await at('attic').run({ ...onCellar, command: ['touch', marker] });
    expect(await at('shed').cancel(task!.id)).toMatchObject({
      task: { state: 'cancelled', reason: 'cancelled by shed', position: null },
    });
    const next = (await at('attic').run({ ...onCellar, input: true, command: ['cat'] })).task!.id;
    expect(await at('attic').write(next, 0, Buffer.from('next')), 'it does not read yet').toBe(false);
    await at('attic').cancel(running[0]!);
    await expect.poll(() => at('attic').write(next, 0, Buffer.from('next'))).toBe(true);
    await at('attic').write(next, 4, null);
    expect(await outcome(at('attic'), next)).toMatchObject({ out: 'next', exitCode: 0 });
    expect(existsSync(marker)).toBe(false);
  });
});

describe('a node that is lost while it runs something', () => {
  it.each(['attic', 'cellar'] as const)(
    'has what may be repeated begun again where %s was stopped in order, and says of the rest that nobody knows (K-18)',
    async (name) => {
      const once = { ...order, on: name, command: ['sleep', '60'] };
      const again = {
        ...order,
        on: name,
        repeatable: true,
        command: ['sh', '-c', `echo x >> ${folder}/t; [ $(wc -l < ${folder}/t) = 2 ] || exec sleep 60`],
      };
      const first = (await at('attic').run(once)).task!;
      const second = (await at('attic').run(again)).task!;
      await expect.poll(() => readFileSync(join(folder, 't'), 'utf8')).toBe('x\n');
      await at(name).close();
      open(name);
      expect(await outcome(at('attic'), second.id)).toMatchObject({ state: 'done', exitCode: 0, node: name });
      expect(await outcome(at('attic'), first.id)).toMatchObject({ state: 'unknown' });
      await expect.poll(async () => (await at('attic').cancel(second.id)).unreached).toEqual([]);
    },
  );

  it('does not get back what it has lost while another can do it, though it is there again and preferred (K-18, MESH-07)', async () => {
    const command = ['sh', '-c', `echo x >> ${folder}/moved; [ $(wc -l < ${folder}/moved) = 2 ] || exec sleep 60`];
    const { task } = await at('attic').run({ ...order, prefers: 'cores=4', repeatable: true, command });
    expect(task!.node.name).toBe('cellar');
    await expect.poll(() => existsSync(join(folder, 'moved')), { timeout: 8_000 }).toBe(true);
    // Who asked misses the loss, and hears of it from a node that takes work again.
    await at('attic').close();
    await at('cellar').close();
    open('cellar');
    open('attic');
    const { state, node } = await outcome(at('attic'), task!.id);
    expect([state, node === 'cellar']).toEqual(['done', false]);
  });

  it('has what may be repeated begun again elsewhere; back again, it stops, and its result is refused (K-18)', async () => {
    const { task } = await at('attic').run({
      ...order,
      prefers: 'cores=4',
      repeatable: true,
      command: [
        'sh',
        '-c',
        `echo began >> ${folder}/times; [ $(wc -l < ${folder}/times) = 2 ] && echo again && exit 0; echo lost; exec sleep 60`,
      ],
    });
    expect(task!.node.name).toBe('cellar');
    await expect.poll(async () => (await at('attic').read(task!.id, 0, 0)).task.outputBytes).toBeGreaterThan(0);
    away.add('cellar');
    await expect
      .poll(async () => (await at('attic').read(task!.id, 0, 0)).task.state, { timeout: 45_000 })
      .toBe('done');
    expect((await at('cellar').read(task!.id, 0, 0)).task.state).toBe('running');
    away.delete('cellar');
    await expect.poll(() => events, { timeout: 8_000 }).toContain('cellar TASK_REFUSED');
    for (const name of NAMES)
      expect(await outcome(at(name), task!.id)).toMatchObject({ state: 'done', out: 'again\n' });
    expect(events.filter((event) => event.endsWith('TASK_AGAIN'))).toEqual(['attic TASK_AGAIN']);
  });

  it.each(['attic', 'shed'] as const)(
    'cannot be told by %s to end it: it is named, and stops when it is back, also after a restart of who asked (K-23)',
    async (name) => {
      const marker = join(folder, 'gone');
      const { task } = await at('attic').run({
        ...order,
        on: 'cellar',
        command: ['sh', '-c', `trap 'echo > ${marker}; exit' TERM; echo began; while :; do sleep 0.1; done`],
      });
      await expect.poll(async () => (await at('attic').read(task!.id, 0, 0)).task.outputBytes).toBeGreaterThan(0);
      away.add('cellar');
      expect(await at(name).cancel(task!.id)).toMatchObject({
        task: { state: 'cancelled' },
        unreached: [{ name: 'cellar' }],
      });
      await at('attic').close();
      open('attic');
      expect(await outcome(at(name), task!.id)).toMatchObject({ state: 'cancelled', out: 'began\n' });
      expect((await at('cellar').read(task!.id, 0, 0)).task.state).toBe('running');
      away.delete('cellar');
      await at('attic').killOrphans();
      await expect.poll(() => events, { timeout: 8_000 }).toContain('cellar TASK_REFUSED');
      await expect.poll(() => existsSync(marker)).toBe(true);
      expect(await at(name).cancel(task!.id)).toMatchObject({ task: { state: 'cancelled' }, unreached: [] });
    },
  );

  it.each(
    sample(
      [
        ['before', 'attic', false],
        ['before', 'attic', true],
        ['before', 'shed', true],
        ['after', 'attic', false],
        ['after', 'attic', true],
      ] as const,
      2,
    ),
  )(
    'dies %s it confirms the end to %s (repeatable: %s): it is cancelled, keeps its output, and begins nowhere again (K-23)',
    async (when, name, repeatable) => {
      const { task } = await at('attic').run({
        ...order,
        repeatable,
        prefers: 'room=cellar',
        command: ['sh', '-c', 'echo began; sleep 20'],
      });
      await expect.poll(async () => (await at('attic').read(task!.id, 0, 0)).task.outputBytes).toBeGreaterThan(0);
      death = when;
      expect(await at(name).cancel(task!.id)).toMatchObject({
        task: { state: 'cancelled', attempt: 1 },
        unreached: [{ name: 'cellar' }],
      });
      expect(await outcome(at('attic'), task!.id)).toMatchObject({
        state: 'cancelled',
        node: 'cellar',
        out: 'began\n',
      });
      expect(events).not.toContain('attic TASK_AGAIN');
      away.delete('cellar');
      await expect.poll(() => events, { timeout: 8_000 }).toContain('cellar TASK_REFUSED');
    },
    20_000,
  );

  it('what may be repeated takes no input, for nobody could give it again', async () => {
    await expect(at('attic').run({ ...order, repeatable: true, input: true })).rejects.toMatchObject({
      code: 'RN-TASK-003',
    });
  });
});

describe('how busy a node is', () => {
  it('is told by its load; only where no command is taken any more it is full, however much else it has to do (K-6)', () => {
    expect(busyPercentOf(0.5, 2, false)).toBe(25);
    expect(busyPercentOf(44, 2, false)).toBeLessThan(TASK_LIMITS.fullPercent);
    expect(busyPercentOf(0, 2, true)).toBe(TASK_LIMITS.fullPercent);
  });
});

describe('a command of another mesh', () => {
  const id = '0123456789abcdef';
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

  it('runs where others may run commands, without input; what is too much for the way back is counted', async () => {
    for (const name of NAMES) await at(name).close();
    for (const name of NAMES) open(name, name === 'shed');
    // The pause: two pipes tell nobody which of them was written to first.
    const command = ['sh', '-c', 'cat; echo out; echo err >&2; sleep 0.2; head -c 5000 /dev/zero | tr "\\0" x; exit 3'];
    const outcome = await runForSite(at('attic'), { id, command, mayHaveBegun: false });
    if (typeof outcome === 'string') throw new Error(outcome);
    expect([outcome.exitCode, text(outcome.stderr), text(outcome.stdout).slice(0, 5)]).toEqual([3, 'err\n', 'out\nx']);
    expect(outcome.stdout.length + outcome.stderr.length + outcome.moreBytes).toBe(5_008);
    expect(outcome.moreBytes).toBeGreaterThan(3_000);
    expect((await at('shed').read(id, 0, 0)).task.node.name).toBe('shed');
  });

  it('is followed and never begun again by the next gateway; where nobody knows it, its outcome is unknown', async () => {
    const marker = join(folder, 'times');
    const request = { id, command: ['sh', '-c', `echo once >> ${marker}; sleep 0.3; cat ${marker}`] };
    expect(await runForSite(at('cellar'), { ...request, mayHaveBegun: true })).toBe('unknown-outcome');
    const first = runForSite(at('attic'), { ...request, mayHaveBegun: false });
    const second = new Promise((resolve) => setTimeout(resolve, 150));
    await second;
    const followed = await runForSite(at('cellar'), { ...request, mayHaveBegun: true });
    expect(followed).toEqual(await first);
    expect(typeof followed === 'string' ? followed : text(followed.stdout)).toBe('once\n');
  });
});

describe('a registered skill (K-31)', () => {
  it('is run by the program that its node has for it, with the words of the asker as they are', async () => {
    const { task } = await at('attic').run({ ...order, on: 'shed', isSkill: true, command: ['greet', '$(id)'] });
    expect(await outcome(at('cellar'), task!.id)).toMatchObject({ exitCode: 0, out: 'shed greets $(id)\n' });
  });

  it.each(['true', 'constructor'])('that nobody has registered runs nothing: %s', async (name) => {
    await expect(at('attic').run({ ...order, on: 'shed', isSkill: true, command: [name] })).rejects.toThrow(
      `has no skill '${name}'`,
    );
  });
});

describe('several nodes for one command (K-30)', () => {
  const wish = { command: ['true'], needs: '', prefers: '', size: { count: 3, isPercent: false }, spread: null };

  it('are a share of those that fit, without those that take no work', async () => {
    await at('cellar').close();
    open('cellar', false);
    const { candidates } = await at('attic').placeSet({
      ...wish,
      prefers: 'room=shed,cores=8',
      size: { count: 50, isPercent: true },
    });
    expect(candidates.map(({ name }) => name)).toEqual(['shed', 'attic']);
    await expect(at('attic').placeSet(wish)).rejects.toThrow('only 2 accept work');
  });

  it('are as many as were wanted, or none', async () => {
    away.add('shed');
    await expect(at('attic').placeSet(wish)).rejects.toThrow(
      '3 nodes were requested, but only 2 meet the requirements; shed: offline',
    );
    await expect(at('attic').placeSet({ ...wish, spread: 'rack' })).rejects.toThrow("no node has a label 'rack'");
    await expect(at('attic').placeSet({ ...wish, size: { count: 0, isPercent: true } })).rejects.toThrow(
      'must be at least 1',
    );
  });
});
