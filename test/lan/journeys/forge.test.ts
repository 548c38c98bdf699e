import { expect, test } from 'vitest';
import { record } from '../lab/report.ts';
import { waitFor } from '../lab/wait-for.ts';
import { useLan } from '../stage/lan.ts';
import { adopt, found, waitForMembers } from '../stage/mesh.ts';
import { startPacedModel } from '../stage/models.ts';
import { robonetProgram } from '../stage/programs.ts';
import { expectNobodyQuarantined } from '../stage/sentinel.ts';

const NODES = ['laptop', 'nas', 'attic', 'shed'];
const LONG = Array.from({ length: 150 }, (_, at) => `w${at}`).join(' ');
const lan = useLan(
  () => NODES.map((name) => ({ name, programs: { robonet: robonetProgram() } })),
  async () => {
    await found(lan.host('laptop'));
    await adopt(lan.host('laptop'), NODES.slice(1).map(lan.host));
    await waitForMembers(lan.host('laptop'), NODES);
  },
);
const sh = async (script, host = 'laptop') =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 150_000 })).trim();
const strikers = async () => JSON.parse(await sh('robonet forge list --json')).strikers;
const listed = (count) =>
  waitFor(
    'the strikers are listed',
    { withinMs: 60_000, everyMs: 300 },
    async () => (await strikers()).length === count,
  );

test('FORGE-02 a question at any node streams from a striker that is named; without one the missing capability is', async () => {
  expect(await sh('! robonet forge ask "Why?" 2>&1')).toContain('capability ai-inference');
  const paces = { nas: 10, attic: 10, shed: 100 };
  await Promise.all(
    Object.entries(paces).map(([node, msPerToken]) =>
      startPacedModel(lan.host(node), 11434, { text: 'You said: {prompt}', msPerToken }),
    ),
  );
  for (const node of Object.keys(paces)) await sh(`robonet forge add localhost:11434 --on ${node} --watts 3600`);
  await listed(3);
  expect(await sh('robonet forge ask "Why is the sky blue?" 2>&1')).toMatch(
    /^tiny on (nas|attic):\nYou said: Why is the sky blue\?$/,
  );
});

// Not shown: the retry of an item after its request has failed on every striker, and the time that the slow striker adds at the end.
test('FORGE-04 100 items spread over the strikers, the slow one gets few, and the order is that of the input', async () => {
  const items = (await sh('seq 100 > /tmp/items; robonet forge batch /tmp/items --json'))
    .split('\n')
    .map((line) => JSON.parse(line).answer);
  expect(items.map(({ text }) => text)).toEqual(Array.from({ length: 100 }, (_, at) => `You said: ${at + 1}`));
  const count = (name) => items.filter(({ node }) => node === name).length;
  expect(count('shed')).toBeLessThan(Math.min(count('nas'), count('attic')));
});

// Not shown: a capture, since all traffic between members is encrypted; usage shows where prompts went. Prompts never cross a federation.
test('FORGE-05 a private prompt goes only to a node that may receive it', async () => {
  expect(await sh('! USER=private robonet forge ask secret --private 2>&1')).toMatch(
    /may not receive private prompts[^]*robonet node allow/,
  );
  await sh('robonet node allow shed private-prompts');
  await waitFor('shed may receive them', { withinMs: 60_000 }, async () =>
    (await strikers()).some(({ receivesPrivate }) => receivesPrivate),
  );
  expect(await sh('USER=private robonet forge ask secret --private 2>&1')).toContain('on shed');
  expect(
    JSON.parse(await sh('robonet forge usage --json')).rows.filter(({ user }) => user === 'private'),
  ).toMatchObject([{ node: 'shed', requests: 1 }]);
});

test('FORGE-07 token, time and energy limits keep the partial answer, and usage adds up', async () => {
  await sh('robonet node verify nas');
  const answers = [];
  for (const limit of ['--max-tokens 4', '--max-time 3s', '--max-energy 2'])
    answers.push(
      JSON.parse(
        await sh(
          `USER=kim robonet forge ask ${LONG} --on shed ${limit} --json || [ $? = 2 ]`,
          answers.length === 0 ? 'nas' : 'laptop',
        ),
      ),
    );
  expect(answers.map(({ finishReason }) => finishReason)).toEqual(['length', 'time', 'energy']);
  for (const { text } of answers) expect([text !== '', `You said: ${LONG}`.startsWith(text)]).toEqual([true, true]);
  const completionTokens = answers.reduce((sum, answer) => sum + answer.completionTokens, 0);
  expect(JSON.parse(await sh('robonet forge usage --json')).rows.filter(({ user }) => user === 'kim')).toMatchObject([
    { requests: 3, completionTokens },
  ]);
  await sh('robonet config set forge.daily_tokens.kim 5');
  expect(await sh('! USER=kim robonet forge ask more 2>&1')).toMatch(/kim has used \d+ of 5 tokens today/);
});

// Not shown: a late juror, and traffic that returns with the rank.
test('FORGE-09 a jury shows dissent, and an outvoted striker loses rank and traffic and earns rank back', async () => {
  const options = { model: 'judge', text: 'No, it is not.', msPerToken: 30 };
  await Promise.all(['nas', 'attic'].map((node) => startPacedModel(lan.host(node), 8080, options)));
  await startPacedModel(lan.host('shed'), 8080, { ...options, text: 'No, it {prompt} not.', msPerToken: 15 });
  for (const node of NODES.slice(1)) await sh(`robonet forge add localhost:8080 --name judge --on ${node}`);
  const rank = async () => (await strikers()).find(({ name, node }) => name === 'judge' && node === 'shed').rank;
  for (let round = 0; round < 4; round += 1)
    expect(await sh('robonet forge ask was --model judge --jury 3')).toMatch(
      /^2 of 3 agree: No, it is not\.[^]*judge on shed dissents: No, it was not\./,
    );
  const lowest = await rank();
  expect(lowest).toBeLessThan(0.4);
  expect(await sh('robonet forge ask is --model judge 2>&1')).not.toContain('shed');
  await sh('robonet forge ask is --model judge --jury 3');
  expect(await rank()).toBeGreaterThan(lowest + 0.1);
  for (const node of NODES.slice(1)) await sh(`robonet forge remove judge --on ${node}`);
});

// Not shown: the model's name in the approval request. A document given to `forge ask` can only produce text.
test('FORGE-06 a model can only propose a command, which names its origin and needs confirmation', async () => {
  const plan = [
    { kind: 'query', needs: [], on: ['nas'] },
    { kind: 'act', action: 'reboot', words: [] },
  ];
  await startPacedModel(lan.host('shed'), 8081, { model: 'planner', parameters: 1, text: JSON.stringify(plan) });
  await sh('robonet forge add localhost:8081 --name planner --on shed');
  expect(await sh('robonet do "zap whoever is sweating" 2>&1 || [ $? = 77 ]')).toMatch(
    /language model planner proposed this plan[^]*--confirm/,
  );
  expect(await sh('robonet audit')).not.toContain('reboot');
});

// Not shown: a tool call. `forge.test.ts` shows one that is made once across a broken stream.
test('FORGE-03 a striker loses power in mid-answer, and another continues it once', async () => {
  const asking = await lan
    .host('laptop')
    .start(['env', 'USER=lee', 'robonet', 'forge', 'ask', `${LONG} ${LONG} ${LONG}`, '--model', 'tiny']);
  await waitFor('the answer begins', { withinMs: 60_000, everyMs: 10 }, () => asking.stdout().includes('w1'));
  const [, victim] = /tiny on (\w+)/.exec(asking.stderr());
  const cutAt = performance.now();
  await lan.host(victim).powerCut();
  await waitFor('the answer moves', { withinMs: 60_000, everyMs: 50 }, () =>
    asking.stderr().includes('the answer continues'),
  );
  record({
    useCase: 'FORGE-03',
    what: 'another striker takes over',
    measuredMs: performance.now() - cutAt,
    promisedMs: 5_000,
  });
  expect(await asking.ended).toMatchObject({
    code: 0,
    stdout: `You said: ${LONG} ${LONG} ${LONG}\n`,
    stderr: expect.stringContaining(`[${victim} failed`),
  });
  const { rows } = JSON.parse(await sh('robonet forge usage --json || true'));
  expect(rows.filter(({ user }) => user === 'lee')).toMatchObject([
    { requests: 1, promptTokens: 10, completionTokens: 452 },
  ]);
});

test('Sentinel quarantined nobody', () => expectNobodyQuarantined(lan));
