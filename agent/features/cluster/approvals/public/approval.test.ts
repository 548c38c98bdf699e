import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { Fault } from '#core/errors/fault.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import { commandOf } from '#test/kit/commands.ts';
import { type FakeAgent, startFakeAgent } from '#test/kit/fake-agent.ts';
import { TestLedger } from '#test/kit/ledgers.ts';
import { aidOf } from '#test/kit/meshes.ts';

const ledger = new TestLedger(['ada', 'bob', 'cy']);
const bar = {
  kind: 'bar',
  aid: aidOf('dee'),
  cause: 'owner',
  evidence: null,
  binding: null,
  reason: 'stolen',
  by: aidOf('ada'),
  certificate: null,
} as const;
ledger.certify('ada', bar, ['bob', 'ada']);

let agent: FakeAgent;
/** What the agent says of the request, once for each time that it is asked; the last for ever. */
let course: CommandView[] = [];
const state = {
  nodes: [],
  requests: [],
  approvals: [commandOf()],
  pending: [],
  problems: [],
} as unknown as StatusAnswer;
const noon = Date.now() + 300_000;

beforeAll(async () => {
  agent = await startFakeAgent({
    status: () => state,
    'set-admission': () => ({ request: commandOf().id, value: null }),
    'set-quorum': () => ({ request: commandOf().id, value: null }),
    request: ({ request }) => {
      const view = course.length > 1 ? course.shift() : course[0];
      if (view === undefined || !view.id.startsWith(request))
        throw new Fault('RN-MESH-073', `no request begins with "${request}"`);
      return view;
    },
    answer: ({ approves }) =>
      commandOf({ given: approves ? 2 : 1, phase: approves ? 'open' : 'vetoed', expiresAt: noon }),
    'approvals.cancel': () => {
      throw new Fault('RN-MESH-110', 'this mesh is at version 1');
    },
    log: () => ledger.records.map((record) => Buffer.from(record).toString('base64url')),
  });
});
afterAll(() => agent.stop());
beforeEach(() => {
  agent.calls.length = 0;
  course = [commandOf({ expiresAt: noon })];
});

describe('what takes approval', () => {
  it('tells how to get it, then what became of it', async () => {
    course = [...Array.from({ length: 10 }, () => commandOf({ expiresAt: noon })), commandOf({ phase: 'done' })];
    const { code, out, err } = await agent.robonet(['policy', 'admission', 'closed']);
    expect([code, out]).toEqual([0, 'Admission is now closed.\n']);
    expect(err).toContain('Waiting for approval (1 of 2 voters). Run `robonet approve 3fa9c2d1`');
  });

  it('asks for no more votes when it has enough', async () => {
    course = [
      ...Array.from({ length: 10 }, () => commandOf({ operation: 'reboot', voters: 3, given: 3, expiresAt: noon })),
      commandOf({ phase: 'done' }),
    ];
    expect((await agent.robonet(['policy', 'admission', 'closed'])).err).toContain('Enough voters agree.');
  });

  it.each([
    [
      'vetoed',
      77,
      { decisions: [{ aid: 'x', name: 'cellar', approves: false, person: true, why: 'not now' }] },
      'denied by cellar (not now): nothing ran',
    ],
    ['expired', 77, {}, 'timed out with 1 of 2 approvals: nothing ran'],
    [
      'stopped',
      1,
      { outcomes: [{ aid: 'x', name: 'cellar', result: 'failed', why: 'no power' }] },
      'cellar failed: no power',
    ],
  ] as const)('that is %s ends with %i and says why', async (phase, exit, more, words) => {
    course = [commandOf({ phase, ...more })];
    const { code, err } = await agent.robonet(['policy', 'admission', 'closed']);
    expect(code).toBe(exit);
    expect(err).toContain(words);
  });

  it('is denied on Ctrl-C in a mesh of version 1', async () => {
    const stop = new AbortController();
    const running = agent.robonet(['policy', 'quorum', 'membership', '2'], stop.signal);
    setTimeout(() => stop.abort('SIGINT'), 400);
    const { code, err } = await running;
    expect(code).toBe(130);
    expect(err).toContain('is not in the log yet');
    expect(agent.calls).toContainEqual(['answer', { request: commandOf().id, approves: false, reason: 'cancelled' }]);
  });
});

describe('requests', () => {
  it('are shown with who asks for what, on how many nodes, and what is missing', async () => {
    const { out, err } = await agent.robonet(['requests']);
    expect(out).toMatch(/3fa9c2d1 +attic wants to run a drill, which changes nothing: attic, cellar\.\n.*1 of 2/);
    expect(err).toContain('`robonet approve REQUEST`');
    expect(JSON.parse((await agent.robonet(['requests', '--json'])).out)).toMatchObject({
      requests: [],
      approvals: [{ id: commandOf().id }],
    });
  });

  it('are answered by their first digits; what is neither a number nor a fingerprint is not sent', async () => {
    expect(await agent.robonet(['approve', '3fa9c2d1'])).toMatchObject({ code: 0, err: '2 of 2 approvals so far\n' });
    expect((await agent.robonet(['deny', '3fa9c2d1', '--reason', 'no', '--json'])).out).toContain('"phase":"vetoed"');
    expect(agent.calls.filter(([method]) => method === 'answer').map(([, request]) => request)).toEqual([
      { request: commandOf().id, approves: true, reason: '' },
      { request: commandOf().id, approves: false, reason: 'no' },
    ]);
    expect((await agent.robonet(['approve', '77777777'])).code).toBe(65);
    agent.calls.length = 0;
    expect((await agent.robonet(['approve', '3fa9'])).err).toContain('is neither a 16-character fingerprint');
    expect(agent.calls).toEqual([]);
  });
});

describe('policy quorum', () => {
  it.each([
    [['membershp', '3'], 'did you mean membership?'],
    [['membership', 'many'], 'neither a number of voters nor "default"'],
  ])('%s is refused before anybody is asked', async (words, text) => {
    const { code, err } = await agent.robonet(['policy', 'quorum', ...words]);
    expect(code).toBe(64);
    expect(err).toContain(text);
    expect(agent.calls).toEqual([]);
  });
});

describe('audit', () => {
  it('shows the path of every command, and the same from an exported file without an agent', async () => {
    const file = join(agent.folder, 'log.json');
    const { out } = await agent.robonet(['audit', '--export', file]);
    expect(out).toMatch(/ada +ban members permanently: [A-Z2-7-]{19} \(stolen\) +done/);
    const [id] = JSON.parse((await agent.robonet(['audit', '--json'])).out).commands.map(
      (command: CommandView) => command.id,
    );
    agent.calls.length = 0;
    const offline = await agent.robonet(['audit', id.slice(0, 8), '--verify', file]);
    expect(agent.calls).toEqual([]);
    expect(offline.out).toMatch(
      /requested by +ada, .*log entry 2\n +approved by +bob: manually\n +approved by +ada: .*\n +ended +done, decided by entry 3/,
    );
  });

  it('has what an only voter decided by itself, too', async () => {
    const alone = new TestLedger(['ada']);
    alone.decide(bar);
    const file = join(agent.folder, 'alone.json');
    writeFileSync(
      file,
      JSON.stringify({
        v: 1,
        type: 'robonet-log',
        entries: alone.records.map((record) => Buffer.from(record).toString('base64url')),
      }),
    );
    const { commands } = JSON.parse((await agent.robonet(['audit', '--verify', file, '--json'])).out) as {
      readonly commands: readonly CommandView[];
    };
    expect(commands).toMatchObject([
      { operation: 'member-bar', by: { name: 'ada' }, phase: 'done', entries: { request: 2, decision: 2 } },
    ]);
  });

  it('names the first entry that was edited, cut out or put in', async () => {
    const file = join(agent.folder, 'edited.json');
    const entries = ledger.records.map((record) => Buffer.from(record));
    const write = (changed: readonly Buffer[]): void =>
      writeFileSync(
        file,
        JSON.stringify({ v: 1, type: 'robonet-log', entries: changed.map((entry) => entry.toString('base64url')) }),
      );
    const edited = Buffer.from(entries[1]!);
    edited[200] = edited[200]! ^ 1;
    for (const [changed, words] of [
      [[entries[0]!, edited, entries[2]!], 'entry 2 is invalid'],
      [
        [entries[0]!, entries[2]!],
        'entry 2 is invalid: it does not follow the previous entry: entries were removed or inserted',
      ],
      [entries.slice(1), 'entry 1 is invalid: a log begins with its genesis'],
    ] as const) {
      write(changed);
      const { code, err } = await agent.robonet(['audit', '--verify', file]);
      expect(code).toBe(65);
      expect(err).toContain(words);
    }
    writeFileSync(file, '{}');
    expect((await agent.robonet(['audit', '--verify', file])).err).toContain('is not an exported log');
    expect(readFileSync(file, 'utf8')).toBe('{}');
  });
});
