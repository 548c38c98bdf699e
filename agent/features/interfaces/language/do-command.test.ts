import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text as textOf } from 'node:stream/consumers';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { FORGE_LIMITS } from '#agent/features/work/forge/public/limits.ts';
import type { Row } from '#agent/features/work/queries/public/question.ts';
import type { Outcome } from '#agent/features/work/queries/public/outcome.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { Fault } from '#core/errors/fault.ts';
import { type FakeAgent, startFakeAgent } from '#test/kit/fake-agent.ts';

const NAMES = ['attic', 'cellar', 'shed'];
const values: Record<string, readonly (readonly Row[])[]> = {
  temperature: [[{ temperature: 45 }], [{ temperature: 83.2 }], [{ temperature: 71 }]],
  disk: [
    [{ mount: '/', size: 9, free: 1, used: 97 }],
    [{ mount: '/', size: 9, free: 1, used: 91 }],
    [{ mount: '/', size: 9, free: 8, used: 20 }],
  ],
  health: [[], [], []],
  load: [
    [{ busy: 80, uptime: 60, cpu: 70 }],
    [{ busy: null, uptime: 7_200, cpu: null }],
    [{ busy: 5, uptime: 864_000, cpu: 2 }],
  ],
  services: [
    [{ service: 'nginx', state: 'running' }],
    [
      { service: 'nginx', state: 'failed' },
      { service: 'cron', state: 'running' },
    ],
    [{ service: null, state: null }],
  ],
  security: [[{ finding: 'outdated packages', what: 'all', count: 12 }], [], []],
  addresses: [[{ interface: 'eth0', address: '10.0.0.7', mac: 'dc:a6:32:00:00:01' }], [], []],
};

let problems: readonly object[] = [];
let agent: FakeAgent;
afterEach(() => agent.stop());

/** An unknown word may be a name, so the names are listed before it is refused. */
const LISTS_NAMES = /^(status\.features|\w+\.list|plugins\.manifests|alerts\.rules|services\.history|pools\.status)$/;
const callsBesideNames = (): readonly string[] =>
  agent.calls.map(([method]) => method).filter((method) => !LISTS_NAMES.test(method));

async function said(
  ...words: readonly string[]
): Promise<{ readonly code: number; readonly out: string; readonly err: string }> {
  agent = await startFakeAgent({
    'status.checked': () => ({ problems }) as StatusAnswer,
    status: () =>
      ({
        nodes: NAMES.map((name) => ({
          name,
          aid: `rn1${name}`,
          fingerprint: name,
          conditions: [],
          liveness: 'up',
          capabilities: { cpu: {}, storage: {}, skills: ['ai-inference', 'code-execution', `skill=${name}-work`] },
        })),
      }) as unknown as StatusAnswer, // as much as sentences look at
    policy: () => ({}),
    'operations.start': () => {
      throw new Fault('RN-ACT-001', 'the mesh was asked');
    },
    act: ({ action, dryRun, on }) => {
      const targets = on.map((aid) => ({ aid, name: aid.replace('rn1', ''), voter: false, text: 'ready' }));
      if (!dryRun) throw new Fault('RN-ACT-001', 'the mesh was asked');
      return {
        action,
        what: action,
        risk: 'service',
        targets,
        left: [],
        needed: 2,
        voters: 3,
        person: false,
        request: null,
      };
    },
    'run-all': () => ({ tasks: [], refused: [] }),
    ask: ({ question, on }) =>
      NAMES.map((name, at): Outcome => ({
        kind: 'answered',
        aid: `rn1${name}`,
        name,
        left: 0,
        rows: values[question]![at]!,
      })).filter(({ aid, name }) => on.length === 0 || on.includes(aid) || on.includes(name)),
  });
  return agent.robonet(['do', ...words]);
}

describe('robonet do', () => {
  it('answers first, gives the plan in one line, and names who fits with the values that speak for it (K-14)', async () => {
    const { code, out, err } = await said('which nodes are hot and low on disk?');
    expect([code, out.split('\n')[0]]).toEqual([
      0,
      '1 of 3 nodes is hot and is low on disk space: cellar (83.2 °C and 91 %).',
    ]);
    expect(err).toMatch(/^plan \w+: reads only, changes nothing \(check the temperature and disk of 3 nodes: .*\)\n$/);
  });

  it('shows what was asked of the nodes that something else has chosen', async () => {
    expect((await said('show the disk usage of the hottest node')).out).toMatch(
      /^cellar \(83.2 °C\) has the highest temperature; cellar has .*91 % used\)\.\nNODES.*\ncellar .* 91 %\n/,
    );
  });

  it('only shows the plan where that is asked for', async () => {
    const { out } = await said('--plan', 'the', '2', 'hottest', 'nodes');
    expect(out).toContain('rank        top 2 by temperature: temperature');
    expect(agent.calls.map(([method]) => method)).toEqual(['status']);
  });

  it.each([
    [
      'which nodes are hot and low on disk?',
      /targets +attic, cellar, shed, if they match\n +cost +6 queries, which take up to 2.*s\n +risk +none\n/,
      { questionCount: 6 },
    ],
    [
      'reboot the hottest node',
      /cost +3 queries.*; work for up to 1 machine\n +risk +service\n/,
      { turnCountMax: 1, risk: 'service' },
    ],
    ['show the load of nodes with skill shed-work', /targets +shed\n/, { targets: ['shed'] }],
  ])('shows targets, cost and risk, and asks nobody for them: %s (K-14)', async (sentence, shown, outlook) => {
    expect((await said('--plan', sentence)).out).toMatch(shown);
    expect(JSON.parse((await agent.robonet(['do', '--plan', sentence, '--json'])).out)).toMatchObject({ outlook });
    expect(agent.calls.map(([method]) => method)).toEqual(['status', 'status']);
  });

  it.each([
    ['how many nodes are hot?', '2 of 3 nodes are hot: cellar (83.2 °C) and shed (71 °C).'],
    ['the 2 hottest nodes', 'cellar (83.2 °C) and shed (71 °C) have the highest temperature.'],
    ['which nodes have problems?', 'None of 3 nodes has problems.'],
    ['report anomalies in the disk usage of nodes with AI capability', 'shed stands out among 3 nodes.'],
    ['is everything ok?', 'All 3 nodes are healthy.'],
    ['is attic no hotter than 45 degrees?', 'attic has temperature of at most 45 °C (45 °C).'],
    ['is attic hot?', 'attic is not hot (45 °C).'],
    ['temperatures', 'Temperature ranges from 45 °C on attic to 83.2 °C on cellar.'],
    ['temperature everywhere except cellar', 'attic is at 45 °C; shed is at 71 °C.'],
    ['which nodes are not busy?', '1 of 2 nodes is not busy: shed (5 %); load is unknown for cellar.'],
    ['is cellar busy?', 'Load is unknown for cellar.'],
    [
      'which nodes are hot or busy?',
      '3 of 3 nodes are hot or are busy: attic (80 %), cellar (83.2 °C) and shed (71 °C).',
    ],
    ['is nginx running on attic?', 'attic is running nginx.'],
    ['is nginx running on cellar?', 'cellar is not running nginx.'],
    ['which services failed?', '1 of 2 nodes has failed services: cellar (nginx); services are unknown for shed.'],
    ['any updates?', '1 of 3 nodes has pending updates: attic (12).'],
    ['is attic up to date?', 'attic has pending updates.'],
    ["what is attic's IP address?", 'attic has the address 10.0.0.7.'],
  ])('%s', async (sentence, answer) => {
    expect((await said(sentence)).out.split('\n')[0]).toBe(answer);
    expect(JSON.parse((await agent.robonet(['do', sentence, '--json'])).out)).toMatchObject({
      type: 'sentence',
      sentence,
      answer,
    });
  });

  it.each([
    [[20, 20, 20], 'No node is low on disk space; temperature is unknown for attic, cellar and shed.'],
    [
      [97, 20, 20],
      'attic is hot or is low on disk space (97 %); no other node is low on disk space; temperature is unknown for cellar and shed.',
    ],
    [[20, 20, null], 'Temperature is unknown for attic and cellar; temperature and disk are unknown for shed.'],
  ])('without temperature sensors, answers the other half of an "or": %j', async (disks, answer) => {
    const saved = { ...values };
    onTestFinished(() => void Object.assign(values, saved));
    values['temperature'] = NAMES.map(() => [{ temperature: null }]);
    values['disk'] = disks.map((used) => [{ mount: '/', size: 9, free: 1, used }]);
    expect((await said('which nodes are hot or low on disk?')).out.split('\n')[0]).toBe(answer);
  });

  it('does not call a node without package lists up to date', async () => {
    const saved = { ...values };
    onTestFinished(() => void Object.assign(values, saved));
    values['security'] = [
      [{ finding: 'outdated packages', what: 'unknown without package lists', count: null }],
      [],
      [],
    ];
    expect((await said('is attic up to date?')).out).toBe('Pending updates are unknown for attic.\n');
  });

  it('names problems from the checked status, without a total', async () => {
    onTestFinished(() => {
      problems = [];
    });
    problems = [
      { code: 'SERVICE_DEGRADED', severity: 'critical', text: 'web has no replica', nodes: [] },
      { code: 'DISK_FULL', severity: 'critical', text: 'the disk is full', nodes: ['shed'] },
    ];
    expect((await said('are all the nodes online?')).out).toContain(
      "; the mesh's problems include: web has no replica.",
    );
  });

  it('does not call fetching a file a change of nodes', async () => {
    expect((await said('--plan', 'fetch /etc/motd from shed')).out).toMatch(
      /^plan \w+: writes files to this folder, changes no node\n/,
    );
  });

  it('prints no table of empty rows, and says how it read a typo', async () => {
    expect(await said('is everythng ok?')).toMatchObject({
      out: 'All 3 nodes are healthy.\n',
      err: expect.stringContaining('reading "everythng" as "everything"'),
    });
  });

  it('shows the plan and says so when no node has a capability', async () => {
    expect(await said('scan all nodes with a camera')).toMatchObject({
      code: 69,
      err: expect.stringMatching(/scatter[^]*no node matches[^]*camera/),
    });
  });

  it('leaves a node with an unknown value out of an order, and says so', async () => {
    expect((await said('--dry-run', 'reboot all nodes that are not busy')).err).toContain(
      'skipped cellar: no value for load',
    );
    expect(agent.calls.findLast(([method]) => method === 'act')).toMatchObject(['act', { on: ['rn1shed'] }]);
  });

  it('sends an order with "except" to the others only, and stops at a step that fails', async () => {
    const sentence = 'update everything except cellar, then reboot them';
    const { id } = JSON.parse((await said('--plan', '--json', sentence)).out);
    expect((await agent.robonet(['do', sentence, '--confirm', id])).err).toContain('the mesh was asked');
    const orders = agent.calls.filter(([method]) => method === 'act' || method === 'operations.start');
    expect(orders.map(([, request]) => request)).toMatchObject([
      { action: 'update-packages', on: ['rn1attic', 'rn1shed'], dryRun: true },
      { kind: 'actions.update-packages', input: { nodes: [{ aid: 'rn1attic' }, { aid: 'rn1shed' }] } },
    ]);
  });

  it('does not say that nothing was changed when a later step fails', async () => {
    const sentence = 'run the skill shed-work on shed, then reboot attic';
    const { id } = JSON.parse((await said('--plan', '--json', sentence)).out);
    expect((await agent.robonet(['do', sentence, '--confirm', id])).err).toMatch(
      /effect +The earlier steps of this command stay in effect. In the step that failed, nothing was changed.\n +next +Check the names in the sentence.*\n +code +RN-ACT-001/,
    );
  });

  it.each([
    ['wipe the old ones', 77, '"wipe" changes something, and no sentence does that'],
    ['wipe the old ones', 77, 'Which nodes do you mean? None was chosen, and nothing was done'],
    ['rebot attic', 65, 'Did you mean: 1. "reboot attic"'],
    ['can I reboot attic?', 77, 'is not an order'],
    ["don't reboot attic", 77, 'this says not to reboot'],
    ['attic', 65, 'what do you want to know of attic?'],
  ])('%s: nothing is asked and nothing is done (K-15)', async (sentence, exit, words) => {
    const { code, err } = await said(sentence);
    expect([code, err]).toEqual([exit, expect.stringContaining(words)]);
    expect(callsBesideNames()).toEqual(['status']);
  });
});

describe('robonet verbs', () => {
  it('tells input, output, needs and risk of each (K-32)', async () => {
    agent = await startFakeAgent({});
    expect((await agent.robonet(['verbs'])).out).toMatch(
      /^push-file: .*\n +takes +<from> <path>.*\n +gives .*checksum\n +needs +the target folder\n +risk +service; the mesh approves it as file-put$/m,
    );
    expect(JSON.parse((await agent.robonet(['verbs', '--json'])).out).verbs).toContainEqual(
      expect.objectContaining({
        name: 'load',
        input: null,
        output: 'busy (percent), uptime (seconds), cpu (percent)',
        needs: '/proc/loadavg',
        risk: 'none',
      }),
    );
  });
});

describe('an errand in a sentence (K-15)', () => {
  const done = (): readonly unknown[] =>
    agent.calls.filter(
      ([method, request]) =>
        !['status', 'ask', 'approvals.preview'].includes(method) && !(request as { readonly dryRun?: boolean }).dryRun,
    );

  it.each([
    ['run the script package.json on attic', 'would run sh ./package.json on attic'],
    ['run the skill shed-work on all nodes', 'would run shed-work on shed'],
    ['fetch /etc/motd from attic', 'would fetch /etc/motd from attic into attic-motd'],
    ['push package.json to /srv/a on attic', 'Would put-file on attic.'],
  ])('is not done before it is confirmed: %s', async (sentence, preview) => {
    expect(await said(sentence)).toMatchObject({ code: 77, err: expect.stringContaining('--confirm') });
    expect(await agent.robonet(['do', sentence, '--dry-run'])).toMatchObject({
      code: 0,
      out: expect.stringContaining(preview),
    });
    expect(done()).toEqual([]);
  });

  it.each([
    ['run the script gone.sh on attic', 'gone.sh cannot be sent with the command'],
    ['run the skill shed-wrok on all nodes', 'did you mean skill=shed-work?'],
    ['run the skill shed-work on attic and shed', 'attic: no skill=shed-work'],
  ])('that cannot be done says why: %s', async (sentence, why) => {
    expect((await said(sentence)).err).toContain(why);
    expect(done()).toEqual([]);
  });

  it('goes to those that fit, and does not pass them off as named by a person (K-3)', async () => {
    const sentence = 'run the script package.json on all hot nodes';
    const { id } = JSON.parse((await said('--plan', '--json', sentence)).out);
    await agent.robonet(['do', sentence, '--confirm', id]);
    expect(done()).toMatchObject([
      ['run-all', { command: ['sh', './package.json'], on: [], among: ['rn1cellar', 'rn1shed'] }],
    ]);
  });
});

describe('a language model (K-33)', () => {
  const content =
    (text: unknown): RequestListener =>
    (_, response) =>
      response.end(JSON.stringify({ choices: [{ message: { content: text } }] }));

  /** A real server that answers as it is told to. */
  async function withModel(
    answer: RequestListener,
    ...words: readonly string[]
  ): Promise<{ readonly code: number; readonly out: string; readonly err: string; readonly asked: string }> {
    let asked = '';
    const server = createServer((request, response) => {
      void textOf(request).then((body) => {
        asked += body;
        answer(request, response);
      });
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as AddressInfo; // a TCP server has one
    try {
      return { ...(await said(...words, '--model', `http://127.0.0.1:${String(port)}/v1#small`)), asked };
    } finally {
      server.closeAllConnections();
      server.close();
    }
  }

  const plan = (...steps: readonly object[]): RequestListener =>
    content(`\`\`\`json\n${JSON.stringify(steps)}\n\`\`\``);
  const all = { on: [], needs: [], kind: 'query' };
  const asking = (question: string): readonly object[] => [
    all,
    { kind: 'scatter', questions: [question] },
    { kind: 'gather' },
  ];
  const over = (question: string, column: string): object => ({
    kind: 'filter',
    conditions: [{ value: 70, is: '>=', question, column }],
  });
  const hot = [...asking('temperature'), over('temperature', 'temperature')];
  const table = { kind: 'synthesize', as: 'table' };
  const act = (action: string, ...words: readonly string[]): object => ({ kind: 'act', action, words });

  it('is told the verbs, and proposes a graph, which has the number, preview and answer of the same graph from the grammar', async () => {
    const { code, out, err, asked } = await withModel(plan(...hot, table), 'who is sweating?');
    const own = await agent.robonet(['do', 'which nodes are hot?']);
    expect([code, out, err.split('\n').slice(2).join('\n')]).toEqual([0, own.out, own.err]);
    expect(err).toMatch(/The language model http.*#small proposed this plan/);
    for (const words of ['question disk', 'action run-script', 'attic, cellar, shed', 'who is sweating?'])
      expect(asked).toContain(words);
  });

  it('gets an order no further than anybody: a person confirms that very plan, and then the mesh is asked', async () => {
    const ordered = (): readonly unknown[] =>
      agent.calls.filter(([method, request]) => method === 'act' && !(request as { readonly dryRun: boolean }).dryRun);
    const sentence = 'zap whoever is sweating';
    const { code, err } = await withModel(plan(...hot, act('reboot')), sentence);
    expect([code, err, ordered()]).toEqual([77, expect.stringMatching(/risk +service/), []]);
    const id = /--confirm (\w{16})/.exec(err)![1]!;
    await agent.stop();
    expect([(await withModel(plan(all, act('reboot')), sentence, '--confirm', id)).code, ordered()]).toEqual([77, []]);
    await agent.stop();
    expect((await withModel(plan(...hot, act('reboot')), sentence, '--confirm', id)).err).toContain(
      'the mesh was asked',
    );
  });

  it.each([
    'which nodes are hot?',
    'wipe the old ones',
    'do not reboot attic',
    'reboot the sweaty ones',
    'run the script a.sh on the old ones',
    'which node has the least disk space',
    'who is $(sweating)',
    'sweat '.repeat(10_000),
  ])('is not asked about what is understood, ambiguous, an order, for a shell, or endless: %#', async (sentence) => {
    expect((await withModel(plan(...hot, table), sentence)).asked).toBe('');
  });

  it.each<readonly [string, readonly object[]]>([
    ['unknown action "wipe"', [all, act('wipe')]],
    ['unknown query "mood"', [...asking('mood'), table]],
    ['are in an invalid order', [all, act('reboot'), act('shutdown')]],
    ['are in an invalid order', [all, over('disk', 'used'), act('reboot')]],
    ['which no step queries', [...asking('load'), over('disk', 'used'), table]],
    ['no such column', [...asking('disk'), over('disk', 'sweat'), table]],
    ['is not a number', [...asking('disk'), over('disk', 'mount'), table]],
    ['has no condition', [...asking('disk'), { kind: 'filter', conditions: [] }, act('reboot')]],
    ['data that outsiders can influence', [...asking('logs'), over('logs', 'count'), act('reboot')]],
    ['is not a systemd unit name', [all, act('restart-service', '--force')]],
    ['needs nodes with skill=sweating', [all, act('run-skill', 'sweating')]],
    ['which is not in the sentence', [all, act('push-file', '/etc/shadow', '/tmp/a')]],
    ['fails the type check', [all, { ...act('reboot'), risk: 'none' }]],
  ])('has its graph refused: %s', async (why, steps) => {
    expect(await withModel(plan(...steps), 'who is sweating?')).toMatchObject({
      code: 65,
      out: '',
      err: expect.stringContaining(why),
    });
    expect(callsBesideNames()).toEqual(['status']);
  });

  it.each<readonly [string, RequestListener]>([
    ['answers with a sentence', content('reboot all nodes')],
    ['is not sure', content('[]')],
    ['says something else', content('Sure! Here is what I would do.')],
    ['writes a page', content('which nodes are hot?\n'.repeat(50))],
    ['moves the cursor', content('\u001b[2Jwhich nodes are hot?')],
    ['answers with a number', content(7)],
    ['answers with nothing', (_, response) => response.end()],
    ['answers with an error', (_, response) => response.writeHead(500).end('{}')],
    ['sends elsewhere', (_, response) => response.writeHead(307, { location: 'http://127.0.0.1:1/' }).end()],
    ['breaks off', (_, response) => response.write('{"choices":', () => response.destroy())],
    ['does not end', (_, response) => response.write(' '.repeat(FORGE_LIMITS.responseBytesMax + 1))],
  ])('that %s changes nothing', async (_, answer) => {
    const { code, out } = await withModel(answer, 'who is sweating?');
    expect([code, out]).toEqual([65, '']);
    expect(callsBesideNames()).toEqual(['status']);
  });
});
