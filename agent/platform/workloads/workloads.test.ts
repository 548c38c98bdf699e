import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { failedFeatureSkill } from '../health/health.ts';
import { systemdRun } from '../sandbox/systemd-run.ts';
import { eligibility } from './eligibility.ts';
import { holdingsOf } from './holdings.ts';
import { listenersIn } from './listening.ts';
import { acceptsLoopback } from './probes.ts';
import { ProcessDriver } from './process-driver.ts';

describe('a transient unit', () => {
  const unit = {
    description: 'x',
    mode: 'attached',
    properties: ['DynamicUser=yes', 'ProtectClock=yes', 'ProtectProc=invisible', 'ExecPaths=/x'],
    command: ['a'],
  };
  const propertiesOn = (version) =>
    systemdRun(unit, version).flatMap((word) => /^--property=(\w+)/.exec(word)?.[1] ?? []);

  test('has only the properties that its systemd knows', () => {
    expect(propertiesOn(241)).toEqual(['DynamicUser', 'RefuseManualStop']);
    expect(propertiesOn(247)).toEqual(['DynamicUser', 'ProtectClock', 'ProtectProc', 'RefuseManualStop']);
    expect(propertiesOn(257)).toContain('ExecPaths');
    expect(systemdRun(unit, 239)).not.toContain('--service-type=exec');
  });

  test('may be restarted only if it is supervised', () => {
    expect(systemdRun({ ...unit, mode: 'detached' }, 257)).toContain('--property=RefuseManualStop=yes');
    expect(systemdRun({ ...unit, mode: 'supervised' }, 257).join()).not.toContain('RefuseManualStop');
  });
});

describe('eligibility', () => {
  const capabilities = {
    arch: 'arm64',
    cpu: { cores: 4 },
    memoryBytes: 2 ** 30,
    storage: { freeBytes: 2 ** 30 },
    skills: [],
  };
  const node = {
    aid: 'a',
    name: 'attic',
    self: false,
    liveness: 'up',
    trust: null,
    access: { rights: { host: true } },
    capabilities,
    conditions: [],
  };
  const any = { on: [], needs: '' };

  test('a draining or mismatched node takes nothing new, but keeps what cannot move', () => {
    expect(eligibility(node, any)).toEqual({ obstacles: [], prohibitions: [] });
    expect(eligibility({ ...node, capabilities: { ...capabilities, drain: 'tasks' } }, any)).toEqual({
      obstacles: ['out of service'],
      prohibitions: [],
    });
    expect(eligibility(node, { ...any, on: ['b'] })).toEqual({ obstacles: ['not chosen for it'], prohibitions: [] });
  });

  test('a node without the right to host gives its work up', () => {
    const { obstacles, prohibitions } = eligibility({ ...node, access: { rights: { host: false } } }, any);
    expect(prohibitions).toEqual([expect.stringContaining('may not run work')]);
    expect(obstacles).toEqual(prohibitions);
  });

  test('a node does not rule itself out for trust that only the others know of', () => {
    const prohibitionsOf = (suspended) =>
      eligibility({ ...node, self: true, role: 'member', access: { rights: { host: false }, suspended } }, any)
        .prohibitions;
    expect([prohibitionsOf(null), prohibitionsOf('token-reused')]).toEqual([
      [],
      [expect.stringContaining('may not run work')],
    ]);
  });

  test('an action reaches a drained and distrusted node, but not one that is offline or cannot act', () => {
    const unwell = { ...node, access: { rights: { host: false } }, capabilities: { ...capabilities, drain: 'tasks' } };
    const obstaclesOf = (change) => eligibility({ ...unwell, ...change }, { ...any, kind: 'action' }).obstacles;
    expect(obstaclesOf({})).toEqual([]);
    expect(obstaclesOf({ liveness: 'down' })).toEqual(['offline']);
    expect(obstaclesOf({ capabilities: { ...capabilities, skills: [failedFeatureSkill('actions')] } })).toEqual([
      'its actions feature failed to start',
    ]);
  });

  test('a failed feature keeps only its own kind away', () => {
    const failed = { ...node, capabilities: { ...capabilities, skills: [failedFeatureSkill('pools')] } };
    expect(eligibility(failed, { ...any, kind: 'worker' }).obstacles).toEqual(['its pools feature failed to start']);
    expect(eligibility(failed, { ...any, kind: 'service' }).obstacles).toEqual([]);
  });
});

test("a feature's description replaces the default of a workload, and a folder does not", () => {
  const running = [{ kind: 'service', name: 'db' }];
  const pinned = { kind: 'service', name: 'db', text: 'pinned', blocks: false };
  expect(holdingsOf(running, [pinned])).toEqual([pinned]);
  expect(holdingsOf(running, [{ ...pinned, folder: '/x' }]).map(({ blocks }) => blocks)).toEqual([true, false]);
});

test('only sockets that listen for loopback connections count for a port', () => {
  const row = (local, state, uid) =>
    `  0: ${local} 00000000:0000 ${state} 00000000:00000000 00:00000000 00000000 ${uid} 0 77${uid} 1`;
  const rows = [
    row('00000000:1F90', '0A', 1),
    row('0100007F:1F90', '01', 2),
    row('0200000A:1F90', '0A', 3),
    row('0100007F:1F91', '0A', 4),
    row(`${'0'.repeat(32)}:1F90`, '0A', 5),
  ];
  expect(
    listenersIn(['  sl  local_address', ...rows].join('\n'), 'tcp').filter((each) => acceptsLoopback(each, 8080)),
  ).toMatchObject([
    { uid: 1, inode: '771' },
    { uid: 5, inode: '775' },
  ]);
});

test.runIf(process.getuid?.() === 0).each([undefined, { user: 'nobody' }])(
  'without systemd, a service with the grant %j is supervised and inspected',
  async (grant) => {
    const folder = mkdtempSync(join(tmpdir(), 'driver-'));
    chmodSync(folder, 0o755);
    const driver = new ProcessDriver(join(folder, 'homes'), folder, []);
    const other = createServer().listen(0, '127.0.0.1');
    onTestFinished(async () => {
      other.close();
      await driver.close();
      rmSync(folder, { recursive: true });
    });
    const listen =
      'use IO::Socket::INET; $s = IO::Socket::INET->new(LocalAddr => "127.0.0.1", Listen => 1); $| = 1; print $s->sockport, "\\n"; sleep';
    const limits = { memoryBytes: null, stopTimeoutMs: 100, restartMs: 10, processesMax: 64 };
    const command = [
      'sh',
      '-c',
      'trap "" TERM; [ -e data ] || { echo "$WORD" > data; printf "%0200000d\\n" 0; exit 3; }; exec perl -e "$0"',
      listen,
    ];
    const spec = { ...limits, name: 'db', version: 'v1', grant, environment: { WORD: 'kept' }, command };
    await driver.start(spec);
    await expect.poll(() => driver.logs('db', { lines: 10 }), { timeout: 20_000 }).toHaveLength(2);
    const [long, { text: port, version }] = await driver.logs('db', { lines: 10 });
    expect(long.text).toMatch(/^0{2000}… \(line too long\)$/);
    expect(version).toBe('v1');
    expect(await driver.inspect('db')).toMatchObject({ restarts: 1, exit: { kind: 'exited', code: 3 } });
    expect((await driver.inspect('db')).usage.memoryBytes).toBeGreaterThan(0);
    expect([await driver.ownsPort('db', Number(port)), await driver.ownsPort('db', other.address().port)]).toEqual([
      true,
      false,
    ]);
    expect(await driver.exec(spec, ['sh', '-c', 'cat data; exit 4'], 20_000)).toEqual({ code: 4, output: 'kept\n' });
    expect((await driver.exec(spec, ['sleep', '60'], 50)).code).toBeNull();
    await driver.stop('db');
    expect([await driver.adopt(), await driver.folders()]).toMatchObject([
      [],
      [{ name: 'db', path: join(folder, 'homes/db') }],
    ]);
  },
);
