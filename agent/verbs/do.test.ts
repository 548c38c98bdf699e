import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import type { StatusAnswer } from '#agent/api/protocol.ts';
import type { Outcome } from '#agent/questions/questions.ts';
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
          capabilities: { cpu: {}, storage: {}, skills: ['ai-inference', `skill=${name}-work`] },
        })),
      }) as unknown as StatusAnswer, // as much as sentences look at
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

describe('a language model', () => {
  const content =
    (text: unknown): RequestListener =>
    (_, response) =>
      response.end(JSON.stringify({ choices: [{ message: { content: text } }] }));

  /** A real server that answers as it is told to. */
  async function withModel(
    answer: RequestListener,
    sentence: string,
  ): Promise<{ readonly code: number; readonly out: string; readonly err: string; readonly asked: number }> {
    let asked = 0;
    const server = createServer((request, response) => {
      asked += 1;
      request.resume().on('end', () => answer(request, response));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as AddressInfo; // a TCP server has one
    try {
      return { ...(await said(sentence, '--model', `http://127.0.0.1:${String(port)}/v1#small`)), asked };
    } finally {
      server.closeAllConnections();
      server.close();
    }
  }

  it('proposes a sentence, which is read, shown and carried out like any other', async () => {
    const { code, out, err } = await withModel(content(' "which nodes are hot?" '), 'who is sweating?');
    expect([code, out]).toEqual([0, 'NODE    BECAUSE\ncellar  temperature 83.2 °C\nshed    temperature 71 °C\n']);
    expect(err).toContain('understood by a language model as "which nodes are hot?"');
  });

  it('is not asked where a sentence is understood, or refused', async () => {
    for (const sentence of ['which nodes are hot?', 'wipe the old ones', 'do not reboot attic'])
      expect((await withModel(content('reboot attic'), sentence)).asked).toBe(0);
  });

  it.each<readonly [string, RequestListener]>([
    ['orders something', content('reboot all nodes')],
    ['wants to wipe', content('wipe all nodes')],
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
