import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { SandboxCommand } from './sandbox.ts';
import { groupPlaces } from './group-places.ts';
import { cgroupSandbox } from './cgroup-sandbox.ts';
import { SPARE_UID } from '#test/kit/own-processes.ts';
import { userSandbox } from './user-sandbox.ts';

describe('control groups of version 2 are made (K-7)', () => {
  const all = 'memory pids cpu';
  const inhabited = (group: string): Record<string, string> => ({
    [`${group}/cgroup.type`]: 'domain',
    [`${group}/cgroup.procs`]: '7',
    [`${group}/cgroup.controllers`]: all,
  });

  it.each<readonly [string, string, Record<string, string>, readonly string[]]>([
    ['below the root', '/', {}, [`/ ${all}`]],
    [
      'beside a service',
      '/services/agent',
      { ...inhabited('services'), 'services/cgroup.procs': '', ...inhabited('services/agent') },
      [`/services ${all}`],
    ],
    [
      'within the limits of the agent, without any of their own',
      '/agent',
      { ...inhabited('agent'), 'agent/memory.max': '4096' },
      ['/agent '],
    ],
    ['without limits in a container whose top has processes', '/', inhabited('.'), ['/ ']],
    ['with the controllers that the kernel has', '/', { 'cgroup.controllers': 'cpuset io pids' }, ['/ pids']],
    ['nowhere outside of what is mounted', '/../other', {}, []],
  ])('%s', (_, own, files, places) => {
    const top = mkdtempSync(join(tmpdir(), 'groups-'));
    onTestFinished(() => rmSync(top, { recursive: true }));
    const self = { mountinfo: `30 24 0:26 / ${top} rw shared:4 - cgroup2 cgroup2 rw`, cgroup: `0::${own}` };
    for (const [file, text] of Object.entries({ ...self, 'cgroup.controllers': all, 'cgroup.procs': '1', ...files })) {
      mkdirSync(dirname(join(top, file)), { recursive: true });
      writeFileSync(join(top, file), `${text}\n`);
    }
    expect(
      groupPlaces(top).map(({ folder, controllers }) => `/${relative(top, folder)} ${controllers.join(' ')}`),
    ).toEqual(places);
  });
});

const places = process.getuid?.() === 0 ? groupPlaces() : [];

describe.runIf(places.length > 0)('a command in a control group of this machine (K-7)', { timeout: 60_000 }, () => {
  const order: SandboxCommand = {
    id: '0123456789abcdef',
    command: [],
    environment: {},
    timeoutMs: 10_000,
    memoryBytes: 32 * 2 ** 20,
    input: false,
    attempt: 1,
  };
  // One for all: it knows which user is still being cleaned up behind. Not those of sandbox.test.ts, nor of any agent.
  const firstUid = SPARE_UID + 100;
  const inner = userSandbox(firstUid);
  const run = (script: string, where = places): string => {
    const confined = cgroupSandbox(inner, where)({ ...order, command: ['sh', '-c', script] });
    const [program = '', ...words] = confined.argv;
    const { stdout } = spawnSync(program, words, { cwd: confined.cwd, env: confined.environment, encoding: 'utf8' });
    confined.cleanUp();
    return stdout;
  };
  const ours = `robonet-task-${String(process.pid)}-`;

  it.runIf(places.some(({ controllers }) => controllers.includes('memory')))(
    'has its memory limited for all its processes together',
    () => {
      // Each holds 20 MiB of the 32, and the second fills up while the first still has its own.
      const script = 'dd if=/dev/zero bs=20M count=1 iflag=fullblock | dd bs=20M count=1 iflag=fullblock | wc -c';
      expect(Number(run(script, []))).toBe(20 * 2 ** 20);
      expect(Number(run(script))).toBeLessThan(20 * 2 ** 20);
    },
  );

  it('is not begun where its group cannot be made', () => {
    const folder = mkdtempSync(join(tmpdir(), 'groups-'));
    const sandbox = cgroupSandbox(inner, [{ folder, controllers: [] }]);
    rmSync(folder, { recursive: true });
    expect(() => sandbox(order)).toThrow('cannot make a control group');
  });

  it('is nobody there and cannot leave; the group goes with all that it started, and so does that of a dead agent', async () => {
    const old = join(places[0]!.folder, `robonet-task-99999999-${String(process.pid)}`);
    mkdirSync(old);
    const leave = places.map(({ folder }) => `echo 0 > '${folder}/cgroup.procs';`).join(' ');
    const out = run(`setsid sleep 100 >/dev/null 2>&1 & ${leave} id -u; grep -c ${ours} /proc/self/cgroup`);
    const [uid, ...rest] = out.split('\n');
    expect(Number(uid)).toBeGreaterThanOrEqual(firstUid);
    expect(Number(uid)).toBeLessThan(firstUid + 100);
    expect(rest).toEqual([String(places.length), '']);
    await expect
      .poll(() => places.flatMap(({ folder }) => readdirSync(folder).filter((name) => name.startsWith(ours))), {
        timeout: 30_000,
      })
      .toEqual([]);
    expect(existsSync(old)).toBe(false);
  });
});
