import { afterEach, describe, expect, it } from 'vitest';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { TaskView } from '#agent/features/work/tasks/public/task.ts';
import { type FakeAgent, startFakeAgent } from '#test/kit/fake-agent.ts';
import { outputsFrom } from '#test/kit/streams.ts';
import type { Outcome } from './public/outcome.ts';

let agent: FakeAgent;
afterEach(() => agent.stop());

const answered = (name: string, used: number): Outcome => ({
  kind: 'answered',
  aid: `rn1${name}`,
  name,
  left: 0,
  rows: [{ mount: '/', size: 2 ** 30, free: 5, used }],
});
const missing = (kind: 'failed' | 'silent', name: string, why: string): Outcome => ({
  kind,
  aid: `rn1${name}`,
  name,
  why,
});

async function asked(
  outcomes: readonly Outcome[],
  words: readonly string[] = [],
): Promise<{ readonly code: number; readonly out: string; readonly err: string }> {
  agent = await startFakeAgent({ ask: () => outcomes });
  return agent.robonet(['ask', 'disk', ...words]);
}

describe('robonet ask', () => {
  const three = [answered('attic', 20), answered('cellar', 97), answered('shed', 20)];

  it('shows equal answers together, and ends with 0 where all have answered (K-12)', async () => {
    const { code, out, err } = await asked(three);
    expect([code, err]).toEqual([0, '']);
    expect(out).toMatch(
      /NODES +MOUNT +SIZE +FREE +USED\nattic, shed +\/ +1 GiB +5 B +20 %\ncellar +\/ +1 GiB +5 B +97 %\n/,
    );
  });

  it.each([
    [75, 'silent stairs: offline', [...three, missing('silent', 'stairs', 'offline')]],
    [2, 'failed stairs: no', [...three, missing('failed', 'stairs', 'no'), missing('silent', 'roof', 'offline')]],
    [1, 'failed stairs: no', [missing('failed', 'stairs', 'no')]],
  ])('ends with %i and names who is missing: %s (K-12)', async (exit, words, outcomes) => {
    const { code, err } = await asked(outcomes);
    expect([code, err]).toEqual([exit, expect.stringContaining(words)]);
  });

  it('prints no table if no node answered', async () => {
    expect(await asked([missing('failed', 'stairs', 'no')])).toMatchObject({ code: 1, out: '' });
  });

  it('shows only what sets a node apart, where that is asked for', async () => {
    expect((await asked(three, ['--anomalies'])).out).toBe('cellar: /, used 97 %: usual is 20 %\n');
    expect((await agent.robonet(['ask', 'disk', '--json'])).out).toContain('"anomalies":[{"name":"cellar"');
  });
});

describe('robonet ask --follow (K-12)', () => {
  const outcomes = [
    answered('attic', 20),
    answered('cellar', 97),
    answered('shed', 20),
    missing('silent', 'stairs', 'offline'),
  ];
  const status = (): StatusAnswer =>
    ({
      nodes: outcomes.map(({ aid, name }) => ({ aid, name, fingerprint: name, conditions: [] })),
    }) as unknown as StatusAnswer; // as much as choosing looks at
  const answersOf = (on: readonly string[]): readonly Outcome[] => outcomes.filter(({ aid }) => on.includes(aid));

  it('shows an answer while another node has not answered', async () => {
    agent = await startFakeAgent({
      status,
      ask: ({ on }) => (on.includes('rn1attic') ? new Promise<never>(() => undefined) : answersOf(on)),
    });
    const { out } = await agent.robonet(
      ['ask', 'disk', '--follow', '--on', 'attic', '--on', 'cellar'],
      AbortSignal.timeout(2_000),
    );
    expect(out).toMatch(/^NODES.*\ncellar .* 97 %\n$/);
  });

  it('shows each answer once, and ends as it does without', async () => {
    agent = await startFakeAgent({ status, ask: ({ on }) => answersOf(on) });
    const { code, out, err } = await agent.robonet(['ask', 'disk', '--follow']);
    expect([code, out.match(/attic|cellar|shed/g)?.sort(), err]).toEqual([
      75,
      ['attic', 'cellar', 'shed'],
      expect.stringContaining('silent stairs: offline'),
    ]);
    expect((await agent.robonet(['ask', 'disk', '--follow', '--anomalies'])).out).toMatch(/usual is 20 %\n$/);
    const lines = (await agent.robonet(['ask', 'disk', '--follow', '--json'])).out.trim().split('\n');
    const one = { type: 'node-answer', question: 'disk' };
    expect(lines.map((line): unknown => JSON.parse(line))).toMatchObject([
      one,
      one,
      one,
      { type: 'answers', silent: [{ name: 'stairs' }] },
    ]);
  });
});

describe('round trips between all nodes (K-12)', () => {
  const ping = (names: readonly string[], silent = ''): readonly Outcome[] =>
    names.map((name) => ({
      kind: 'answered',
      aid: `rn1${name}`,
      name,
      left: 0,
      rows: names.filter((other) => other !== name).map((to) => ({ to, time: to === silent ? null : 0.5 })),
    }));
  const shown = async (outcomes: readonly Outcome[]): Promise<readonly string[]> => {
    agent = await startFakeAgent({ ask: () => outcomes });
    return (await agent.robonet(['ask', 'ping'])).out.split('\n');
  };

  it('are a matrix', async () => {
    expect(await shown(ping(['attic', 'cellar', 'shed'], 'shed'))).toEqual([
      'FROM \\ TO   attic  cellar  shed',
      'attic              0.5 ms     -',
      'cellar     0.5 ms             -',
      'shed       0.5 ms  0.5 ms',
      '',
    ]);
  });

  it('stay as wide as a terminal where there are many nodes', async () => {
    const lines = await shown(ping(Array.from({ length: 25 }, (_, at) => `pi-${String(at + 10)}`)));
    expect(lines.filter((line) => line.startsWith('FROM'))).toHaveLength(3);
    expect(lines.filter((line) => line.startsWith('pi-'))).toHaveLength(75);
    for (const line of lines) expect(line.length).toBeLessThan(100);
  });
});

describe('robonet run --all', () => {
  const order = {
    command: ['x'],
    startedAt: 1,
    tookMs: 5,
    reason: null,
    by: { aid: 'rn1attic', name: 'attic' },
  } as const;
  const text = Buffer.concat([Buffer.from([1, 0, 0, 0, 4]), Buffer.from('6.1\n')]);
  const task = (name: string, exitCode: number): TaskView => ({
    ...order,
    id: name.padEnd(16, '0'),
    node: { aid: `rn1${name}`, name },
    state: 'done',
    exitCode,
    outputBytes: text.length,
    attempt: 1,
    position: null,
  });

  it('shows equal results together, and tells failed from silent', async () => {
    const tasks = [task('a', 0), task('b', 3), task('c', 0)];
    agent = await startFakeAgent({
      'run-all': () => ({ tasks, refused: [{ aid: 'rn1d', name: 'd', why: 'offline', isSilent: true }] }),
      'tasks.outputs': outputsFrom(({ task: id, offset }) => ({
        task: tasks.find((one) => one.id === id)!,
        output: text.subarray(offset).toString('base64'),
      })),
    });
    const { code, out, err } = await agent.robonet(['run', '--all', '--', 'uname', '-r']);
    expect([code, out]).toEqual([2, '--- a, c: exit code 0\n6.1\n--- b: exit code 3, 5 ms\n6.1\n']);
    expect(err).toBe('failed b: exit code 3\nsilent d: offline\n');
    expect(JSON.parse((await agent.robonet(['run', '--all', '--json', '--', 'x'])).out)).toMatchObject({
      type: 'task-results',
      silent: [{ name: 'd' }],
    });
  });

  it('with --follow shows each result once, in the order in which they come (K-21)', async () => {
    const tasks = [task('a', 0), task('b', 0)];
    let readsLeft = Infinity;
    agent = await startFakeAgent({
      'run-all': () => ({ tasks, refused: [] }),
      'tasks.outputs': outputsFrom(async ({ task: id, offset }) => {
        await new Promise((resolve) => setTimeout(resolve, 5));
        if (!id.startsWith('a')) readsLeft = 20;
        const isSlow = id.startsWith('a') && readsLeft-- > 0;
        return {
          task: { ...tasks.find((one) => one.id === id)!, state: isSlow ? 'running' : 'done' },
          output: text.subarray(offset).toString('base64'),
        };
      }),
    });
    expect((await agent.robonet(['run', '--all', '--follow', '--', 'x'])).out).toBe(
      '--- b: exit code 0, 5 ms\n6.1\n--- a: exit code 0, 5 ms\n6.1\n',
    );
    const { out } = await agent.robonet(['run', '--all', '--follow', '--json', '--', 'x']);
    expect(out.match(/(?<="type":")[\w-]+/g)).toEqual(['task', 'task', 'task-results']);
  });

  it('goes in waves where that is asked for, those that are there first, and no further where too many have failed (K-21)', async () => {
    const names = ['d', 'a', 'b', 'c', 'e'];
    const node = (name: string): object => ({
      aid: `rn1${name}`,
      name,
      self: name === 'a',
      fingerprint: name,
      liveness: name === 'd' ? 'down' : 'up',
      trust: null,
      capabilities: null,
      conditions: [],
    });
    const waves: (readonly string[] | null)[] = [];
    let isSilent = false;
    const tasks = new Map(names.map((name) => [name.padEnd(16, '0'), task(name, name === 'c' ? 1 : 0)]));
    agent = await startFakeAgent({
      status: () => ({ self: node('a'), nodes: names.map(node) }) as never, // as much as is looked at
      'run-all': ({ among }) => {
        waves.push(among);
        if (isSilent) return { tasks: [], refused: [{ aid: 'rn1a', name: 'a', why: 'no answer', isSilent }] };
        return { tasks: [...tasks.values()].filter((each) => among?.includes(each.node.aid) === true), refused: [] };
      },
      'tasks.outputs': outputsFrom(({ task: id, offset }) => ({
        task: tasks.get(id)!,
        output: text.subarray(offset).toString('base64'),
      })),
    });
    const { code, out, err } = await agent.robonet(['run', '--all', '--canary', '1', '--batch', '40%', '--', 'x']);
    expect([code, waves]).toEqual([2, [['rn1a'], ['rn1b', 'rn1c']]]);
    expect(out).toContain('--- a, b: exit code 0');
    expect(err).toContain(
      '2 of 3: b, c; 1 failed so far\nstopped after too many failures; skipped e, d\nfailed c: exit code 1',
    );
    expect((await agent.robonet(['run', '--all', '--batch', '2', '--max-failed', '1', '--', 'x'])).code).toBe(2);
    expect(waves.slice(2)).toEqual([['rn1a', 'rn1b'], ['rn1c', 'rn1e'], ['rn1d']]);
    expect((await agent.robonet(['run', '--all', '--canary', '1', '--dry-run', '--', 'x'])).out).toBe(
      'would run x on a; then on b, c, e, d\n',
    );
    for (const words of [
      ['--batch', '2'],
      ['--all', '--max-failed', '2'],
      ['--all', '--batch', 'half'],
    ])
      expect([64, 65]).toContain((await agent.robonet(['run', ...words, '--', 'x'])).code);
    expect(waves).toHaveLength(5);
    // The canary fell silent just now: nobody knows what it would have become.
    isSilent = true;
    expect((await agent.robonet(['run', '--all', '--canary', '1', '--', 'x'])).err).toContain(
      'stopped after too many failures; skipped b, c, e, d',
    );
    expect(waves.slice(5)).toEqual([['rn1a']]);
  });

  it('lets no node write on the screen with the reason that it gives', async () => {
    const ended = { ...task('a', 0), state: 'timeout', reason: '\u001b[2Jall is well' } as const;
    agent = await startFakeAgent({
      'run-all': () => ({ tasks: [ended], refused: [] }),
      'tasks.outputs': outputsFrom(() => ({ task: ended, output: text.toString('base64') })),
    });
    const { out, err } = await agent.robonet(['run', '--all', '--', 'x']);
    expect(out).toContain('timeout: \ufffd[2Jall is well');
    expect(out + err).not.toContain('\u001b');
  });
});
