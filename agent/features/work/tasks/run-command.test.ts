import { closeSync, openSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { TaskView } from './public/task.ts';
import { Fault } from '#core/errors/fault.ts';
import { type FakeAgent, startFakeAgent } from '#test/kit/fake-agent.ts';
import { outputFrom } from '#test/kit/streams.ts';

const written = Buffer.concat([
  Buffer.from([1, 0, 0, 0, 4]),
  Buffer.from('hé\n'),
  Buffer.from([2, 0, 0, 0, 4]),
  Buffer.from('oh!\n'),
]);
const task: TaskView = {
  id: '0123456789abcdef',
  command: ['sh', '-c', 'exit 3'],
  state: 'done',
  node: { aid: 'rn1bbbb', name: 'cellar' },
  by: { aid: 'rn1aaaa', name: 'attic' },
  exitCode: 3,
  reason: null,
  startedAt: 1,
  tookMs: 400,
  outputBytes: written.length,
  attempt: 1,
  position: null,
};
const placement = {
  candidates: [{ aid: 'rn1bbbb', name: 'cellar', score: 60, merits: { trust: 50, load: -50 }, busyPercent: 30 }],
  fitting: 2,
  deciding: 'trusted more',
};

let agent: FakeAgent;
afterEach(() => agent.stop());

/** An agent that gives the output byte by byte, as a slow link would. */
async function agentWith(end: Partial<TaskView> = {}): Promise<FakeAgent> {
  agent = await startFakeAgent({
    run: ({ dryRun }) => ({ placement, task: dryRun ? null : { ...task, state: 'running', exitCode: null } }),
    'task-read': () => ({ task, output: '' }),
    'tasks.output': outputFrom(({ offset }) => ({
      task: { ...task, ...end },
      output: written.subarray(offset, offset + 1).toString('base64'),
    })),
    'task-cancel': () => ({ task: { ...task, state: 'cancelled' }, unreached: [] }),
    tasks: () => [task],
  });
  return agent;
}

describe('robonet run', () => {
  it('names the task if the agent stops while it runs', async () => {
    agent = await startFakeAgent({
      run: () => ({ placement, task: { ...task, state: 'running', exitCode: null } }),
      'tasks.output': outputFrom(() => {
        throw new Fault('RN-AGENT-001', 'the agent is stopping');
      }),
    });
    const { code, err } = await agent.robonet(['run', '--no-input', '--', 'sleep', '60']);
    expect([code, err]).toEqual([
      69,
      expect.stringMatching(/may still be running[^]*`robonet task 0123456789abcdef`[^]*RN-AGENT-001/),
    ]);
  });

  it('lists a queued task without a node or a start time', async () => {
    agent = await startFakeAgent({
      tasks: () => [{ ...task, state: 'waiting', exitCode: null, tookMs: null, position: 2 }],
    });
    expect((await agent.robonet(['tasks'])).out).toMatch(/queued, position 2 +- +attic +- +- +sh/);
  });

  it('gives output, errors and exit code as if the command had run here, and says where it was', async () => {
    const { code, out, err } = await (
      await agentWith()
    ).robonet([
      'run',
      '--no-input',
      '--needs',
      'cores=2',
      '--needs',
      'gpu',
      '--env',
      'A=b=c',
      '--',
      'sh',
      '-c',
      'exit 3',
    ]);
    expect([code, out]).toEqual([3, 'hé\n']);
    expect(err).toContain('oh!\ncellar: exit code 3, 400 ms (replay with `robonet task 0123456789abcdef`)');
    expect(agent.calls[0]).toEqual([
      'run',
      {
        command: ['sh', '-c', 'exit 3'],
        environment: { A: 'b=c' },
        timeoutMs: 3_600_000,
        memoryBytes: null,
        input: false,
        needs: 'cores=2,gpu',
        prefers: '',
        on: null,
        owner: process.env['SUDO_USER'] ?? userInfo().username,
        priority: 'normal',
        repeatable: false,
        dryRun: false,
      },
    ]);
  });

  it('points `task list` to `tasks`', async () => {
    expect((await (await agentWith()).robonet(['task', 'list'])).err).toMatch(
      /'list' is not a task ID[^]*`robonet tasks`/,
    );
  });

  it('says why there, and with --dry-run nothing else', async () => {
    const { code, out, err } = await (await agentWith()).robonet(['run', '--why', '--dry-run', '--', 'make', '-j4']);
    expect([code, out]).toEqual([0, 'would run make -j4 on cellar: trusted more\n']);
    expect(err).toMatch(/cellar +60 +50 +-50 +30 %\n2 nodes match; cellar is chosen: trusted more/);
  });

  it('is one document for scripts, or one for each piece of output', async () => {
    const whole = await (await agentWith()).robonet(['run', '--no-input', '--json', '--', 'x']);
    expect(JSON.parse(whole.out)).toMatchObject({
      type: 'task',
      exitCode: 3,
      stdout: 'hé\n',
      stderr: 'oh!\n',
      placement,
    });
    const pieces = (await agent.robonet(['task', task.id, '--follow', '--json'])).out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { text?: string; stdout?: string });
    expect(
      pieces
        .slice(0, -1)
        .map(({ text }) => text)
        .join(''),
    ).toBe('hé\noh!\n');
    expect(pieces.at(-1)).toMatchObject({ type: 'task', exitCode: 3 });
    expect(pieces.at(-1)?.stdout).toBeUndefined();
  });

  it.each([
    ['timeout', 'timed out after 1 s', 1],
    ['unknown', 'cellar has not responded for 30 s: the outcome is unknown', 69],
  ] as const)('of a task that ended by %s says so, and does not show its exit code', async (state, reason, exit) => {
    const { code, err } = await (
      await agentWith({ state, reason, exitCode: 143 })
    ).robonet(['run', '--no-input', '--', 'x']);
    expect([code, err]).toEqual([exit, expect.stringContaining(reason)]);
  });

  it('says how long the queue is, and begins its output anew where the task does', async () => {
    const steps: readonly (Partial<TaskView> & { readonly output?: Buffer })[] = [
      { state: 'waiting', position: 1 },
      { state: 'running', output: written.subarray(0, 9) },
      { state: 'waiting', position: 2, attempt: 2 },
      { state: 'running', attempt: 2, output: written },
      { attempt: 2 },
    ];
    let at = 0;
    agent = await startFakeAgent({
      run: () => ({ placement, task: { ...task, state: 'waiting', position: 3, exitCode: null } }),
      'tasks.output': outputFrom(({ offset }) => {
        const { output = written, ...step } = steps[Math.min(at++, steps.length - 1)]!;
        return {
          task: { ...task, ...step },
          output: step.state === 'waiting' ? '' : output.subarray(offset).toString('base64'),
        };
      }),
    });
    const { code, out } = await agent.robonet(['run', '--repeatable', '--priority', 'urgent', '--json', '--', 'x']);
    expect([code, JSON.parse(out)]).toMatchObject([3, { stdout: 'hé\n', stderr: 'oh!\n', attempt: 2 }]);
    at = 0;
    const { err } = await agent.robonet(['run', '--repeatable', '--', 'x']);
    expect([...err.matchAll(/position (\d)/g)].map(([, place]) => place)).toEqual(['3', '1', '2']);
    expect(err).toContain('its node went offline');
    expect(agent.calls[0]).toMatchObject(['run', { repeatable: true, priority: 'urgent', input: false }]);
    const fd = openSync(import.meta.filename, 'r');
    const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue({ fd } as never);
    const withInput = await agent.robonet(['run', '--repeatable', '--', 'x']);
    stdin.mockRestore();
    closeSync(fd);
    expect(withInput.err).toContain('--no-input');
    expect(await agent.robonet(['run', '--priority', 'high', '--', 'x'])).toMatchObject({
      code: 64,
      err: expect.stringContaining('urgent, normal, low'),
    });
  });

  it('sends files from here before standard input, in order, and as many bytes as it has announced (K-22)', async () => {
    const sent: (string | null)[] = [];
    agent = await startFakeAgent({
      run: () => ({ placement, task: { ...task, state: 'running', exitCode: null } }),
      'tasks.input': async (_input, { body }) => void sent.push(...(await Array.fromAsync(body, String))),
    });
    const paths = ['model.bin', 'go.sh', 'none'].map((name) => join(agent.folder, name));
    for (const [at, path] of paths.entries())
      writeFileSync(path, ['model', 'run', ''][at]!, { mode: at === 1 ? 0o755 : 0o644 });
    const options = paths.flatMap((path) => ['--file', path]);
    expect(await agent.robonet(['run', '--detach', ...options, '--', './go.sh'])).toMatchObject({
      code: 0,
      out: `${task.id}\n`,
    });
    expect(sent.join('')).toBe('modelrun');
    const files = [
      { name: 'model.bin', bytes: 5, isExecutable: false },
      { name: 'go.sh', bytes: 3, isExecutable: true },
      { name: 'none', bytes: 0, isExecutable: false },
    ];
    expect(agent.calls[0]).toMatchObject(['run', { input: true, files }]);
    for (const wrong of [[agent.folder], [join(agent.folder, 'missing')], [paths[0]!, paths[0]!]])
      expect((await agent.robonet(['run', ...wrong.flatMap((path) => ['--file', path]), '--', 'x'])).code).toBe(65);
  });

  it('refuses what is no variable, no need, and no command', async () => {
    await agentWith();
    expect((await agent.robonet(['run', '--env', 'PATH', '--', 'x'])).code).toBe(65);
    expect((await agent.robonet(['run'])).code).toBe(64);
    expect((await agent.robonet(['run', '--', 'x'.repeat(50_000)])).err).toContain('send a script on standard input');
  });
});

describe('a script', () => {
  it.each([
    ['#!/usr/bin/env python3\nprint()', ['/usr/bin/env', 'python3']],
    ['#! /bin/bash -eu \r\n', ['/bin/bash', '-eu']],
    ['echo hello', ['sh']],
    ['', ['sh']],
  ])('%j is run by what its first line names', async (text, interpreter) => {
    await agentWith();
    const path = join(agent.folder, 'clean up.sh');
    writeFileSync(path, text);
    await agent.robonet(['run', '--no-input', '--script', path, '--', '-x', '/srv']);
    expect(agent.calls[0]?.[1]).toMatchObject({
      command: [...interpreter, './clean up.sh', '-x', '/srv'],
      files: [{ name: 'clean up.sh', bytes: text.length }],
    });
    expect((await agent.robonet(['run'])).code).toBe(64);
  });
});

describe('tasks', () => {
  it('are listed with where they ran and how they ended, and can be ended', async () => {
    expect((await (await agentWith()).robonet(['tasks'])).out).toMatch(
      /0123456789abcdef +exit 3 +cellar +attic .* 400 ms +sh -c exit 3/,
    );
    expect((await agent.robonet(['task', 'cancel', '0123'])).out).toBe('cancelled: sh -c exit 3 on cellar\n');
    expect((await agent.robonet(['task', 'cancel', '0123', '--dry-run'])).out).toContain(
      'would stop sh -c exit 3 on cellar',
    );
    expect(agent.calls.filter(([method]) => method === 'task-cancel')).toHaveLength(1);
  });
});
