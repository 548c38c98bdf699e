import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text as textOf } from 'node:stream/consumers';
import { afterEach, describe, expect, it } from 'vitest';
import type { Outcome } from '#agent/features/queries/questions.ts';
import type { StatusAnswer } from '#agent/features/status/contract.ts';
import { Fault } from '#core/errors/fault.ts';
import { type FakeAgent, startFakeAgent } from '#test/kit/fake-agent.ts';

const NAMES = ['attic', 'cellar', 'shed'];
const values = {
  temperature: [[{ temperature: 45 }], [{ temperature: 83.2 }], [{ temperature: 71 }]],
  disk: [[{ mount: '/', size: 9, free: 1, used: 97 }], [{ mount: '/', size: 9, free: 1, used: 91 }], [{ mount: '/', size: 9, free: 8, used: 20 }]],
  health: [[], [], []],
} as const;

let agent: FakeAgent;
afterEach(() => agent.stop());

async function said(...words: readonly string[]): Promise<{ readonly code: number; readonly out: string; readonly err: string }> {
  agent = await startFakeAgent({
    status: () =>
      ({
        nodes: NAMES.map((name) => ({
          name,
          aid: `rn1${name}`,
          fingerprint: name,
          conditions: [],
          capabilities: { cpu: {}, storage: {}, skills: ['ai-inference', 'code-execution', `skill=${name}-work`] },
        })),
      }) as unknown as StatusAnswer, // as much as sentences look at
    act: ({ action, dryRun }) => {
      if (!dryRun) throw new Fault('RN-ACT-001', 'the mesh was asked');
      return { action, what: action, risk: 'service', targets: [], left: [], needed: 2, voters: 3, person: false, request: null };
    },
    'run-all': () => ({ tasks: [], refused: [] }),
    ask: ({ question }) => NAMES.map((name, at): Outcome => ({ kind: 'answered', aid: `rn1${name}`, name, left: 0, rows: values[question as 'disk'][at]! })),
  });
  return agent.robonet(['do', ...words]);
}

describe('robonet do', () => {
  it('shows the plan, carries it out, and names who fits with the values that speak for it (K-14)', async () => {
    const { code, out, err } = await said('which nodes are hot and low on disk?');
    expect([code, out]).toEqual([0, 'NODE    BECAUSE\ncellar  temperature 83.2 °C; disk / used 91 %\n']);
    expect(err).toContain('reads only, changes nothing');
    expect(err).toContain('filter      temperature: temperature >= 70 and disk: used >= 85');
  });

  it('shows what was asked of the nodes that something else has chosen', async () => {
    expect((await said('show the disk usage of the hottest node')).out).toMatch(/cellar +temperature 83.2 °C\nNODES.*\ncellar .* 91 %\n$/);
  });

  it('only shows the plan where that is asked for', async () => {
    const { out } = await said('--plan', 'the', '2', 'hottest', 'nodes');
    expect(out).toContain('rank        top 2 by temperature: temperature');
    expect(agent.calls.map(([method]) => method)).toEqual(['status']);
  });

  it.each([
    [
      'which nodes are hot and low on disk?',
      /targets +attic, cellar, shed, of these those that fit\n +cost +6 questions, which take up to 2.*s\n +risk +none\n/,
      { questionCount: 6 },
    ],
    ['reboot the hottest node', /cost +3 questions.*; work for up to 1 machine\n +risk +service\n/, { turnCountMax: 1, risk: 'service' }],
    ['show the load of nodes with skill shed-work', /targets +shed\n/, { targets: ['shed'] }],
  ])('shows targets, cost and risk, and asks nobody for them: %s (K-14)', async (sentence, shown, outlook) => {
    expect((await said('--plan', sentence)).out).toMatch(shown);
    expect(JSON.parse((await agent.robonet(['do', '--plan', sentence, '--json'])).out)).toMatchObject({ outlook });
    expect(agent.calls.map(([method]) => method)).toEqual(['status', 'status']);
  });

  it.each([
    ['how many nodes are hot?', '2 of 3 nodes: cellar, shed\n'],
    ['the 2 hottest nodes', 'NODE    BECAUSE\ncellar  temperature 83.2 °C\nshed    temperature 71 °C\n'],
    ['which nodes have problems?', '0 of 3 nodes\n'],
    ['report anomalies in the disk usage of nodes with AI capability', 'shed: /, used 20 %: usual is 91 %\n'],
  ])('%s', async (sentence, answer) => {
    expect((await said(sentence)).out).toBe(answer);
    expect(JSON.parse((await agent.robonet(['do', sentence, '--json'])).out)).toMatchObject({ type: 'sentence', sentence });
  });

  it.each([
    ['wipe the old ones', 77, '"wipe" changes something (class: irreversible), and no sentence does that'],
    ['wipe the old ones', 77, 'Which nodes do you mean? None was chosen, and nothing was done'],
    ['show the temprature', 65, 'did you mean "temperature"?'],
    ['attic', 65, 'what do you want to know of attic?'],
  ])('%s: nothing is asked and nothing is done (K-15)', async (sentence, exit, words) => {
    const { code, err } = await said(sentence);
    expect([code, err]).toEqual([exit, expect.stringContaining(words)]);
    expect(agent.calls.map(([method]) => method)).toEqual(['status']);
  });
});

describe('robonet verbs', () => {
  it('tells input, output, needs and risk of each (K-32)', async () => {
    agent = await startFakeAgent({});
    expect((await agent.robonet(['verbs'])).out).toMatch(
      /^push-file: .*\n +takes +<from> <path>.*\n +gives .*checksum\n +needs +the folder\n +risk +service; the mesh approves it as file-put$/m,
    );
    expect(JSON.parse((await agent.robonet(['verbs', '--json'])).out).verbs).toContainEqual(
      expect.objectContaining({ name: 'load', input: null, output: 'busy (percent), uptime (seconds)', needs: '/proc/loadavg', risk: 'none' }),
    );
  });
});

describe('an errand in a sentence (K-15)', () => {
  const done = (): readonly unknown[] =>
    agent.calls.filter(([method, request]) => !['status', 'ask'].includes(method) && !(request as { readonly dryRun?: boolean }).dryRun);

  it.each([
    'run the script package.json on attic',
    'run the skill shed-work on all nodes',
    'fetch /etc/motd from attic',
    'push package.json to /srv/a on attic',
  ])('is not done before it is confirmed: %s', async (sentence) => {
    expect(await said(sentence)).toMatchObject({ code: 77, err: expect.stringContaining('--confirm') });
    expect(await agent.robonet(['do', sentence, '--dry-run'])).toMatchObject({ code: 0, out: expect.stringMatching(/^would /) });
    expect(done()).toEqual([]);
  });

  it.each([
    ['run the script gone.sh on attic', 'gone.sh cannot be given to a command'],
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
    expect(done()).toMatchObject([['run-all', { command: ['sh', './package.json'], on: [], among: ['rn1cellar', 'rn1shed'] }]]);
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

  const plan = (...steps: readonly object[]): RequestListener => content(`\`\`\`json\n${JSON.stringify(steps)}\n\`\`\``);
  const all = { on: [], needs: [], kind: 'query' };
  const asking = (question: string): readonly object[] => [all, { kind: 'scatter', questions: [question] }, { kind: 'gather' }];
  const over = (question: string, column: string): object => ({ kind: 'filter', conditions: [{ value: 70, is: '>=', question, column }] });
  const hot = [...asking('temperature'), over('temperature', 'temperature')];
  const table = { kind: 'synthesize', as: 'table' };
  const act = (action: string, ...words: readonly string[]): object => ({ kind: 'act', action, words });

  it('is told the verbs, and proposes a graph, which has the number, preview and answer of the same graph from the grammar', async () => {
    const { code, out, err, asked } = await withModel(plan(...hot, table), 'who is sweating?');
    const own = await agent.robonet(['do', 'which nodes are hot?']);
    expect([code, out, err]).toEqual([0, own.out, `this plan is the proposal of a language model: see whether it is what you mean\n${own.err}`]);
    for (const words of ['question disk', 'action run-script', 'attic, cellar, shed', 'who is sweating?']) expect(asked).toContain(words);
  });

  it('gets an order no further than anybody: a person confirms that very plan, and then the mesh is asked', async () => {
    const ordered = (): readonly unknown[] => agent.calls.filter(([method, request]) => method === 'act' && !(request as { readonly dryRun: boolean }).dryRun);
    const sentence = 'bounce whoever is sweating';
    const { code, err } = await withModel(plan(...hot, act('reboot')), sentence);
    expect([code, err, ordered()]).toEqual([77, expect.stringMatching(/risk +service/), []]);
    const id = /--confirm (\w{16})/.exec(err)![1]!;
    await agent.stop();
    expect([(await withModel(plan(all, act('reboot')), sentence, '--confirm', id)).code, ordered()]).toEqual([77, []]);
    await agent.stop();
    expect((await withModel(plan(...hot, act('reboot')), sentence, '--confirm', id)).err).toContain('the mesh was asked');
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
    ['there is no action "wipe"', [all, act('wipe')]],
    ['there is no question "mood"', [...asking('mood'), table]],
    ['do not follow from each other', [all, act('reboot'), act('shutdown')]],
    ['do not follow from each other', [all, over('disk', 'used'), act('reboot')]],
    ['which nobody is asked', [...asking('load'), over('disk', 'used'), table]],
    ['no such column', [...asking('disk'), over('disk', 'sweat'), table]],
    ['is no number', [...asking('disk'), over('disk', 'mount'), table]],
    ['has no condition', [...asking('disk'), { kind: 'filter', conditions: [] }, act('reboot')]],
    ['what strangers can bring about', [...asking('logs'), over('logs', 'count'), act('reboot')]],
    ['is not as systemd calls it', [all, act('restart-service', '--force')]],
    ['needs nodes with skill=sweating', [all, act('run-skill', 'sweating')]],
    ['which nobody has said', [all, act('push-file', '/etc/shadow', '/tmp/a')]],
    ['fails the type check', [all, { ...act('reboot'), risk: 'none' }]],
  ])('has its graph refused: %s', async (why, steps) => {
    expect(await withModel(plan(...steps), 'who is sweating?')).toMatchObject({ code: 65, out: '', err: expect.stringContaining(why) });
    expect(agent.calls.map(([method]) => method)).toEqual(['status']);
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
    [
      'does not end',
      (_, response) => {
        for (let piece = 0; piece < 100; piece += 1) response.write(' '.repeat(1_024));
      },
    ],
  ])('that %s changes nothing', async (_, answer) => {
    const { code, out } = await withModel(answer, 'who is sweating?');
    expect([code, out]).toEqual([65, '']);
    expect(agent.calls.map(([method]) => method)).toEqual(['status']);
  });
});
