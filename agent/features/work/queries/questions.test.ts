/** Nodes that ask each other, each on a machine that is staged in a folder. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { deflateRawSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openFacts } from '#agent/lib/facts/facts-root.ts';
import { encodeMessage } from '#agent/platform/peers/messages.ts';
import { type FactChanges, stageFacts } from '#test/kit/stage-facts.ts';
import { Fault } from '#core/errors/fault.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import { statusReaders } from '#test/kit/status-readers.ts';
import { packAnswer, unpackAnswer } from './answer-codec.ts';
import { processes } from './answers/others.ts';
import { failedLogins, openPorts, sshSettings } from './answers/security.ts';
import type { Row } from './public/question.ts';
import { type AskedMesh, Questions } from './questions.ts';
import { questionOf, QUESTIONS } from './public/registry.ts';

const NAMES = ['attic', 'cellar', 'shed', 'stairs'] as const;
let folder = '';
const nodes = new Map<string, Questions>();

function viewOf(name: string, observer: string): NodeView {
  const capabilities = {
    model: 'Board',
    arch: 'arm64',
    cpu: { cores: 4 },
    memoryBytes: 1,
    os: 'Debian',
    kernel: '6.1',
    agentVersion: '1',
    storage: { freeBytes: 1 },
    skills: [`room=${name}`],
  };
  const trust = { may: name === 'shed' ? [] : ['call-read-only'] };
  return {
    aid: `rn1${name}`,
    name,
    fingerprint: name,
    self: name === observer,
    liveness: name === 'stairs' ? 'down' : 'up',
    link: name === 'stairs' ? 'none' : 'open',
    trust,
    capabilities,
    conditions: [],
  } as unknown as NodeView;
}

function meshOf(observer: string): AskedMesh {
  return {
    ...statusReaders(
      () =>
        ({
          self: viewOf(observer, observer),
          nodes: NAMES.map((name) => viewOf(name, observer)),
        }) as unknown as StatusView,
    ),
    ping: (aid) =>
      aid === 'rn1stairs' ? Promise.reject(new Fault('RN-MESH-023', 'no link')) : Promise.resolve({ rttMs: 0.5 }),
    request: async (aid, verb, body) => {
      if (aid === 'rn1shed' && verb === 'question')
        throw new Fault('RN-MESH-030', 'shed: question needs trust level T2 here');
      return nodes.get(aid.slice(3))!.answer(body, verb as 'question', `rn1${observer}`);
    },
    linkedHost: () => '127.0.0.1',
  };
}

const healthy = {
  refresh: async () => undefined,
  current: () => ({ checks: new Map([['rn1attic', { report: {} }]]), problems: [] }),
};

function stage(name: string, files: FactChanges): string {
  stageFacts(join(folder, name), files);
  return join(folder, name);
}

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'questions-'));
  for (const [at, name] of NAMES.entries()) {
    const facts = {
      'proc/loadavg': '0.00 0 0 1/1 1',
      'proc/uptime': '61.9 1',
      'proc/meminfo': 'MemTotal: 1000 kB\nMemAvailable: 250 kB\n',
    };
    const heat = {
      'sys/class/thermal/thermal_zone0/type': 'cpu-thermal',
      'sys/class/thermal/thermal_zone0/temp': String(40_000 + at * 10_000),
    };
    nodes.set(name, new Questions(meshOf(name), openFacts(stage(name, { ...facts, ...heat })), healthy));
  }
});
afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
});

const ask = (question: string, wish: { readonly needs?: string; readonly on?: readonly string[] } = {}) =>
  nodes.get('attic')!.ask({ question, needs: '', on: [], deadlineMs: 5_000, ...wish });

describe('asking everybody', () => {
  it('brings an answer of each node, or says why there is none (K-11)', async () => {
    expect(await ask('temperature')).toEqual([
      { kind: 'answered', aid: 'rn1attic', name: 'attic', rows: [{ temperature: 40 }], left: 0 },
      { kind: 'answered', aid: 'rn1cellar', name: 'cellar', rows: [{ temperature: 50 }], left: 0 },
      { kind: 'answered', aid: 'rn1shed', name: 'shed', rows: [{ temperature: 60 }], left: 0 },
      { kind: 'silent', aid: 'rn1stairs', name: 'stairs', why: 'offline' },
    ]);
    expect((await ask('processes')).map(({ kind }) => kind)).toEqual(['answered', 'answered', 'failed', 'silent']);
  });

  it('looks once for all who ask at one time: a question costs the one who is asked more than the one who asks', async () => {
    let pings = 0;
    const mesh = {
      ...meshOf('attic'),
      ping: () => {
        pings += 1;
        return Promise.resolve({ rttMs: pings });
      },
    };
    const node = new Questions(mesh, openFacts(join(folder, 'attic')));
    const body = encodeMessage({ name: 'ping', bytesMax: 1_000 });
    await Promise.all(Array.from({ length: 100 }, () => node.answer(body, 'question?', 'rn1cellar')));
    await node.answer(body, 'question?', 'rn1cellar');
    expect(pings).toBe(NAMES.length - 1);
  });

  it('asks only who is meant, by name or by what it has', async () => {
    expect((await ask('load', { needs: 'room=cellar' })).map(({ name }) => name)).toEqual(['cellar']);
    expect((await ask('load', { on: ['shed', 'attic', 'shed'] })).map(({ name }) => name)).toEqual(['attic', 'shed']);
    await expect(ask('load', { needs: 'cores=64' })).rejects.toThrow('cellar: cores 4 < 64');
    await expect(ask('temprature')).rejects.toThrow('(did you mean temperature?)');
  });

  // Some machines have no log or no systemd, and a whole disk is much to search: these have tests of their own.
  it.each(QUESTIONS.filter(({ name }) => !['security', 'logs', 'services'].includes(name)).map(({ name }) => [name]))(
    '%s has the columns that it declares',
    async (name) => {
      const [answer] = await ask(name, { on: ['attic'] });
      const columns = questionOf(name)!.columns.map((column) => column.name);
      expect(answer).toMatchObject({ kind: 'answered' });
      for (const row of answer?.kind === 'answered' ? answer.rows : []) {
        expect(Object.keys(row)).toEqual(columns);
        expect(
          Object.values(row).some((value) => value !== null),
          JSON.stringify(row),
        ).toBe(true);
      }
    },
  );
});

describe('an answer on the wire', () => {
  const rows = Array.from({ length: 150 }, (_, at) => ({
    finding: 'setuid file',
    what: `/usr/${String(at * 7_919)}/${'x'.repeat(at)}`,
    count: null,
    risk: null,
    reason: null,
  }));

  it('is cut where a newcomer may not say more, and says how much is missing', () => {
    const packed = packAnswer(rows, 1_000);
    expect(packed.length).toBeLessThanOrEqual(1_000);
    const { rows: got, left } = unpackAnswer(questionOf('security')!, packed);
    expect([got.length + left, got.length > 20, got[3]]).toEqual([150, true, rows[3]]);
  });

  it('is nothing where it is not one, and shows no column that the question does not have', () => {
    const disk = questionOf('disk')!;
    expect(() => unpackAnswer(disk, new Uint8Array([1, 2, 3]))).toThrow('cannot be decoded');
    const long = deflateRawSync(JSON.stringify({ rows: [{ mount: 'x'.repeat(500_000) }], left: 0 }));
    expect(() => unpackAnswer(disk, long)).toThrow('cannot be decoded');
    expect(unpackAnswer(disk, packAnswer([{ mount: 7, used: 'much', evil: 'x' }], 9_999)).rows).toEqual([
      { mount: null, size: null, free: null, used: null },
    ]);
  });
});

it('programs of Node are told apart by what started them', () => {
  const process = (pid: number, comm: string, cmdline: string): FactChanges => ({
    [`proc/${String(pid)}/statm`]: '9 5 1',
    [`proc/${String(pid)}/comm`]: comm,
    [`proc/${String(pid)}/cmdline`]: cmdline,
  });
  const files = {
    ...process(6, 'MainThread', '/usr/bin/node-red\0'),
    ...process(7, 'node-MainThread', '/usr/local/bin/robonet\0agent\0'),
    ...process(8, 'sshd', 'sshd: /usr/sbin/sshd'),
    ...process(9, 'MainThread', ''),
  };
  const facts = openFacts(stage('programs', files));
  const found = processes({ facts, mesh: meshOf('attic') }) as readonly Row[]; // answered at once
  expect(found.map(({ program }) => program)).toEqual(['MainThread', 'node-red', 'robonet', 'sshd']);
});

it("counts a process's memory in the machine's own pages", () => {
  const staged = openFacts(stage('pages', { 'proc/7/statm': '9 5 1', 'proc/7/comm': 'sshd' }));
  const auxiliaryVector = new Uint8Array(new BigUint64Array([6n, 16_384n]).buffer);
  const facts = { list: (path) => staged.list(path), text: (path) => staged.text(path), bytes: () => auxiliaryVector };
  expect(processes({ facts, mesh: meshOf('attic') })).toEqual([{ program: 'sshd', count: 1, memory: 4 * 16_384 }]);
});

describe('a security scan', () => {
  it('names ports that others can reach, by the names that the machine has for them', () => {
    const head = 'sl local rem st\n';
    const files = {
      'etc/services': 'ssh\t\t22/tcp\n',
      'proc/net/tcp': `${head}0: 00000000:0016 0:0 0A\n1: 0100007F:0050 0:0 0A\n2: 0A00000A:1234 0:0 01\n`,
      'proc/net/tcp6': `${head}0: 00000000000000000000000000000000:115C 0:0 0A\n1: 00000000000000000000000001000000:0019 0:0 0A\n`,
      'proc/net/udp': `${head}0: 00000000:14E9 0:0 07\n1: 00000000:C350 0:0 07\n`,
    };
    expect(openPorts(openFacts(stage('ports', files)), () => ({ risk: 'medium' })).map(({ what }) => what)).toEqual([
      'tcp 22 (ssh)',
      'tcp 4444',
      'udp 5353',
    ]);
  });

  it('takes the first word on an SSH setting, and nothing from conditional parts', () => {
    const files = {
      'etc/ssh/sshd_config.d/10.conf': 'PasswordAuthentication no\n',
      'etc/ssh/sshd_config':
        '#PermitEmptyPasswords yes\npermitrootlogin yes\nPasswordAuthentication yes\nMatch User x\n PermitEmptyPasswords yes\n',
    };
    expect(sshSettings(openFacts(stage('ssh', files))).map(({ what }) => what)).toEqual(['PermitRootLogin yes']);
  });

  it('counts failed logins of the last day', () => {
    const at = stage('files', { btmp: '' });
    const records = Buffer.alloc(3 * 384);
    for (const [place, seconds] of [1_000, 200_000, 200_500].entries())
      records.writeUInt32LE(seconds, place * 384 + 340);
    writeFileSync(join(at, 'btmp'), records);
    expect(failedLogins(200_600_000, join(at, 'btmp'), 'x64')).toEqual([
      { finding: 'failed logins', what: 'last day', count: 2 },
    ]);
    const wider = Buffer.alloc(3 * 400);
    for (const [place, seconds] of [1_000n, 200_000n, 200_500n].entries())
      wider.writeBigInt64LE(seconds, place * 400 + 344);
    writeFileSync(join(at, 'btmp'), wider);
    expect(failedLogins(200_600_000, join(at, 'btmp'), 'arm64')).toEqual([
      { finding: 'failed logins', what: 'last day', count: 2 },
    ]);
    expect(failedLogins(0, join(at, 'none'))).toEqual([]);
  });
});
