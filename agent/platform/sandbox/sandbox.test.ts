import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { SPARE_UID } from '#test/kit/own-processes.ts';
import { userSandbox } from './user-sandbox.ts';
import { systemdSandbox } from './systemd-sandbox.ts';
import type { SandboxCommand } from './sandbox.ts';

const order: SandboxCommand = {
  id: '0123456789abcdef',
  command: ['echo', '$HOME ${PATH} $$', '; reboot'],
  environment: { LD_PRELOAD: '/tmp/evil.so' },
  timeoutMs: 10_000,
  memoryBytes: 64 * 2 ** 20,
  input: false,
  attempt: 1,
};

/** That of the latest sandbox. */
let user = SPARE_UID;

/** Each with another user: the clean-up behind one command must not end the next. */
function freshSandbox(): ReturnType<typeof userSandbox> {
  user += 2;
  return userSandbox(user);
}

/** Empty where it has ended meanwhile. */
function statusOf(process: string): string {
  try {
    return readFileSync(`/proc/${process}/status`, 'latin1');
  } catch {
    return '';
  }
}

/** What is left is cleaned up behind a command, by programs that a busy machine starts late. */
const CLEANED = { timeout: 10_000 };

describe('a command in the sandbox of systemd (K-7)', () => {
  const { argv, environment } = systemdSandbox(order, '/run/robonet');

  it('has a user, a group and limits of its own, and ends with the agent that asked for it', () => {
    for (const property of [
      'DynamicUser=yes',
      'CapabilityBoundingSet=',
      'MemoryMax=67108864',
      'TasksMax=128',
      'RuntimeMaxSec=16',
    ])
      expect(argv).toContain(`--property=${property}`);
  });

  it('is limited per process only where the memory controller is missing', () => {
    expect(systemdSandbox(order, '/run/robonet', false).argv).toContain('--property=LimitDATA=67108864');
    expect(argv.join()).not.toContain('LimitDATA');
  });

  it('gets no more memory than the machine can spare, whatever was asked for', () => {
    const [, bytes] =
      /MemoryMax=(\d+)/.exec(systemdSandbox({ ...order, memoryBytes: 2 ** 50 }, '/run/robonet').argv.join(' ')) ?? [];
    expect(Number(bytes)).toBeLessThan(totalmem());
  });

  it('does not see what others run here, and its own number is in no name that others see', () => {
    expect(argv).toContain('--property=InaccessiblePaths=-/run/dbus');
    expect(argv.join(' ')).not.toContain(order.id);
  });

  it('of a federated mesh gets another host name, and its variables only after the capabilities are dropped', () => {
    const line = systemdSandbox({ ...order, isGuest: true }, '/run/robonet').argv.join(' ');
    expect(line).toMatch(
      / -- unshare --uts .* --ambient-caps=-all --inh-caps=-all --bounding-set=-all env .*LD_PRELOAD/,
    );
    expect(line).not.toContain('--setenv');
  });

  it('is given its words as they are, and its variables to nobody else', () => {
    expect(argv.slice(-3)).toEqual(['echo', '$$HOME $${PATH} $$$$', '; reboot']);
    expect(environment['LD_PRELOAD']).toBeUndefined();
  });
});

describe.runIf(process.getuid?.() === 0)('a command in the sandbox of a user of its own (K-7)', () => {
  const run = (
    command: readonly string[],
    input = '',
    files: SandboxCommand['files'] = [],
  ): { readonly status: number | null; readonly out: string; readonly err: string; readonly cwd: string } => {
    const confined = freshSandbox()({ ...order, command, files });
    const [program = '', ...words] = confined.argv;
    const { status, stdout, stderr } = spawnSync(program, words, {
      cwd: confined.cwd,
      env: confined.environment,
      encoding: 'utf8',
      input,
    });
    confined.cleanUp();
    return { status, out: stdout, err: stderr, cwd: confined.cwd };
  };

  it('is nobody, can read nothing of others, and leaves nothing', async () => {
    const { out, status, err, cwd } = run([
      'sh',
      '-c',
      'id -u; pwd; touch mine; grep -E "Cap(Eff|Bnd)|NoNew" /proc/self/status; cat /etc/shadow',
    ]);
    expect(out.split('\n')).toEqual([
      String(user),
      cwd,
      'CapEff:\t0000000000000000',
      'CapBnd:\t0000000000000000',
      'NoNewPrivs:\t1',
      '',
    ]);
    expect([status, err]).toEqual([1, expect.stringContaining('Permission denied')]);
    await expect.poll(() => existsSync(cwd), CLEANED).toBe(false);
  });

  it('finds the files that came first on its standard input, and reads the rest itself (K-22)', () => {
    const files = [
      { name: '-r $(id).sh', bytes: 20_000, isExecutable: true },
      { name: 'empty', bytes: 0, isExecutable: false },
      { name: 'data', bytes: 3, isExecutable: false },
    ];
    const script = '#!/bin/sh\ncat data; wc -c < empty; cat\nexit 5\n'.padEnd(20_000, '#');
    expect(run(['./-r $(id).sh'], `${script}abcrest\n`, files)).toMatchObject({ status: 5, out: 'abc0\nrest\n' });
    expect(run(['touch', '/tmp/never'], `${script}ab`, files)).toMatchObject({
      status: 74,
      err: expect.stringContaining('the file data arrived incomplete'),
    });
  });

  it('is over when it is over, also where it ends whoever is sent to end it', async () => {
    const theirs = (): readonly number[] =>
      readdirSync('/proc')
        .filter((name) => /^\d+$/.test(name) && new RegExp(`^Uid:\\s+${String(user)}\\s`, 'm').test(statusOf(name)))
        .map(Number);
    try {
      run(['sh', '-c', '(while :; do kill -9 -1; done) </dev/null >/dev/null 2>&1 & sleep 10']);
      await expect.poll(theirs, CLEANED).toEqual([]);
    } finally {
      for (const pid of theirs()) process.kill(pid, 'SIGKILL');
    }
  });

  it('is not ended in the place of one before it that was cancelled', async () => {
    const sandbox = freshSandbox();
    const first = sandbox(order);
    first.stop(0);
    first.cleanUp();
    await expect.poll(() => existsSync(first.cwd), CLEANED).toBe(false);
    await new Promise((resolve) => setTimeout(resolve, 50));
    const next = sandbox({ ...order, environment: {}, command: ['sleep', '1.2'] });
    const [program = '', ...words] = next.argv;
    const code = await new Promise((resolve) =>
      spawn(program, words, { cwd: next.cwd, env: next.environment }).on('close', resolve),
    );
    expect([next.argv.includes(`--reuid=${String(user)}`), code]).toEqual([true, 0]);
    next.cleanUp();
  });

  it('leaves what its links point to', async () => {
    const kept = mkdtempSync(join(tmpdir(), 'kept-'));
    const { cwd } = run(['sh', '-c', `ln -s ${kept} link; mkdir shut; touch shut/file; chmod 0 shut`]);
    await expect.poll(() => existsSync(cwd), CLEANED).toBe(false);
    expect(existsSync(kept)).toBe(true);
    rmSync(kept, { recursive: true });
  });

  it('lets variables of others into no program that still has rights', () => {
    // The loader complains once for each program that it should have loaded it into: `sh` and what it starts, not `prlimit` and `setpriv`.
    const { err } = run(['true']);
    expect(err).toContain('/tmp/evil.so');
    expect(err).not.toMatch(/setpriv|prlimit/);
    expect(err.match(/evil/g)?.length).toBeLessThanOrEqual(2);
  });
});

it("the launcher of a command that runs while the agent stops ignores systemd's SIGTERM", () => {
  const exitOf = (runsWhileAgentStops) => {
    const { argv } = systemdSandbox({ ...order, runsWhileAgentStops }, '/run/robonet');
    const [program, ...words] = [...argv.slice(0, argv.indexOf('systemd-run')), 'sh', '-c', 'kill -TERM $$'];
    return spawnSync(program, words).status;
  };
  expect([exitOf(true), exitOf(false)]).toEqual([0, null]);
});
