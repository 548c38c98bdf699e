import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { commandOf } from '#test/kit/commands.ts';
import { type FakeAgent, startFakeAgent } from '#test/kit/fake-agent.ts';
import type { AskedAnswer, FederationAnswer } from './contract.ts';

const fingerprint = 'BBBB-BBBB-BBBB-BBBB';
const capability = { cores: 12, memoryBytes: 24 * 2 ** 30, storageBytes: 2 ** 40, gpus: 1, skills: [] };
const behind = [{ aid: 'rn1cccc', name: 'harbour', hops: 2, capability: null }];
const live = { up: true, why: null, sinceMs: 90_000, rttMs: 12.4, score: 0.31, level: 1, capability, behind };
const workshop = {
  aid: `rn1${'b'.repeat(52)}`,
  fingerprint,
  name: 'workshop',
  doors: ['198.51.100.7:7412'],
  exports: ['capability'],
  waiting: 2,
  live,
};
const down = {
  ...workshop,
  aid: 'rn1dddd',
  name: 'attic',
  fingerprint: 'DDDD-DDDD-DDDD-DDDD',
  exports: [],
  waiting: 0,
  live: { ...live, up: false, why: 'no answer (ETIMEDOUT)', capability: null, behind: [] },
};
const applicant = {
  aid: 'rn1eeee',
  fingerprint: 'EEEE-EEEE-EEEE-EEEE',
  name: 'garden',
  address: '203.0.113.9:51234',
  at: 0,
};
const view: FederationAnswer = {
  self: { aid: 'rn1aaaa', fingerprint: 'AAAA-AAAA-AAAA-AAAA', seats: 1 },
  gateway: 'kitchen',
  sites: [workshop, down],
  applicants: [applicant],
  asked: [],
};
const asked: AskedAnswer = {
  id: '3fa9c2d1',
  to: { aid: workshop.aid, name: 'workshop' },
  job: 'drill',
  by: 'kitchen',
  at: 0,
  state: 'waiting',
  why: null,
  answeredAt: null,
  result: null,
  command: null,
};

let agent: FakeAgent;
let course: AskedAnswer[] = [];

beforeAll(async () => {
  agent = await startFakeAgent({
    federation: () => view,
    'federation-card': () => ({ card: 'rnsite1-abc', fingerprint }),
    'federation-read': () => ({ aid: workshop.aid, fingerprint, name: 'workshop', doors: [] }),
    'federation-add': () => ({ request: null, value: null }),
    'federation-remove': () => ({ request: commandOf().id, value: null }),
    'federation-run': () => ({ id: asked.id }),
    'federation-result': () => (course.length > 1 ? course.shift() : course[0]) ?? asked,
    request: () => commandOf({ phase: 'done' }),
  });
});
afterAll(() => agent.stop());
beforeEach(() => {
  agent.calls.length = 0;
  course = [asked];
});

describe('federation', () => {
  it('shows each mesh as one line: what it can do in all, and why it cannot be reached', async () => {
    const { out } = await agent.robonet(['federation']);
    expect(out).toContain('this mesh is AAAA-AAAA-AAAA-AAAA');
    expect(out).toMatch(/workshop +up, 12 ms +0\.31 \(T1\) +12 cores, 24 GiB, 1 GPU +capability +2/);
    expect(out).toMatch(/via workshop: harbour/);
    expect(out).toMatch(/attic +down for 90 s: no answer \(ETIMEDOUT\).* - +nothing +0/);
    expect(out).not.toContain(applicant.address);
    expect(out).toContain('robonet federation add EEEE-EEEE-EEEE-EEEE');
    expect((await agent.robonet(['federation', '--json'])).code).toBe(0);
  });

  it('prints a card, and says when nobody can call with it', async () => {
    const { out, err } = await agent.robonet(['federation', 'card']);
    expect(out).toBe('rnsite1-abc\n');
    expect(err).toContain('The card has no address');
    await agent.robonet(['federation', 'card', '--door', 'home.example.net', '--door', '198.51.100.7:9000']);
    expect(agent.calls.at(-1)).toEqual(['federation-card', { doors: ['home.example.net:7412', '198.51.100.7:9000'] }]);
    expect((await agent.robonet(['federation', 'card', '--door', 'not a place'])).code).toBe(64);
  });

  it('adds a mesh with exactly the rights that are named', async () => {
    const { out, err } = await agent.robonet(['federation', 'add', 'rnsite1-abc', '--allow', 'drill,capability']);
    expect(agent.calls).toContainEqual([
      'federation-add',
      { aid: workshop.aid, name: 'workshop', doors: [], exports: ['capability', 'drill'] },
    ]);
    expect(out).toBe(`The mesh "workshop" (${fingerprint}) has these rights in this mesh: capability, drill.\n`);
    expect(err).toContain("the other owner adds this mesh's card");
    expect((await agent.robonet(['federation', 'add', fingerprint])).err).toBe('');
    const dry = await agent.robonet(['federation', 'add', 'rnsite1-abc', '--dry-run']);
    expect(dry.out).toBe(
      `would federate with "workshop" (${fingerprint}) and give it no rights in this mesh\nNo further approval is needed.\n`,
    );
  });

  it('refuses rights that do not exist, and meshes that nobody knows, with the nearest', async () => {
    const right = await agent.robonet(['federation', 'allow', 'workshop', 'dril']);
    expect([right.code, right.err]).toEqual([64, expect.stringContaining('did you mean drill?')]);
    const mesh = await agent.robonet(['federation', 'remove', 'workshpo']);
    expect([mesh.code, mesh.err]).toEqual([65, expect.stringContaining('did you mean workshop?')]);
    expect(agent.calls.map(([method]) => method)).not.toContain('federation-remove');
  });

  it('says what is dropped when a federation ends', async () => {
    const { out } = await agent.robonet(['federation', 'remove', 'workshop']);
    expect(out).toBe('The federation with "workshop" has ended; 2 queued messages are dropped.\n');
  });

  it('waits for the answer of another mesh, or prints where to look for it', async () => {
    course = [asked, asked, { ...asked, state: 'done', answeredAt: 1, result: 'a drill, 3 ms' }];
    expect(await agent.robonet(['federation', 'run', 'workshop', 'drill'])).toMatchObject({
      code: 0,
      out: 'Done on workshop: a drill, 3 ms\n',
    });
    course = [asked];
    expect((await agent.robonet(['federation', 'run', 'workshop', 'drill', '--detach'])).out).toBe(
      '3fa9c2d1 is waiting for workshop.\n',
    );
    const ended = await agent.robonet(['federation', 'run', 'workshop', 'drill'], AbortSignal.timeout(300));
    expect([ended.code, ended.err]).toEqual([130, expect.stringContaining('robonet federation result 3fa9c2d1')]);
  });

  it('gives the output and the exit code of a command as if it had run here', async () => {
    course = [
      {
        ...asked,
        job: 'command',
        state: 'done',
        answeredAt: 1,
        result: 'Linux\n',
        command: { exitCode: 3, stderr: 'oh\n', moreBytes: 12 },
      },
    ];
    const { code, out, err } = await agent.robonet(['federation', 'run', 'workshop', 'command', '--', 'uname', '-s']);
    expect(agent.calls[0]).toEqual(['federation-run', { site: 'workshop', job: 'command', command: ['uname', '-s'] }]);
    expect([code, out, err]).toEqual([3, 'Linux\n', 'oh\noutput truncated: 12 more bytes were not returned\n']);
    course = [{ ...asked, state: 'done', answeredAt: 1, command: { exitCode: 0, stderr: '', moreBytes: 12 } }];
    expect((await agent.robonet(['federation', 'run', 'workshop', 'command', '--', 'ls'])).code).toBe(1);
    for (const words of [['command'], ['drill', 'now']])
      expect((await agent.robonet(['federation', 'run', 'workshop', ...words])).code).toBe(64);
  });

  it('passes on why the other mesh has not done it', async () => {
    course = [{ ...asked, state: 'refused', why: 'not-exported', answeredAt: 1 }];
    const { code, err } = await agent.robonet(['federation', 'result', '3fa9c2d1']);
    expect([code, err]).toEqual([77, expect.stringContaining('the mesh "workshop" does not allow the job "drill"')]);
  });
});
