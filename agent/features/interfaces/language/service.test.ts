import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { features } from '#agent/features.ts';
import { intent } from '#agent/platform/contract/vocabulary.ts';
import { startAgents, type TestAgents } from '#test/kit/agents.ts';
import type { SentencePlan } from './contract.ts';
import { asSchedule } from './wait.ts';

const calls: unknown[] = [];
const intents = [
  intent({
    method: 'kv.put',
    phrases: ['note {text} as {key}'],
    slots: { text: 'text', key: 'word' },
    input: ({ text = '', key = '' }) => ({ key, value: text }),
    answer: (_, { key }) => ({ text: `Noted as ${key}.` }),
  }),
  intent({
    method: 'kv.get',
    phrases: ['note {key}'],
    slots: { key: async () => (calls.push('keys'), ['shopping-list']) },
    input: ({ key = '' }) => ({ key }),
    answer: (output) => ({ text: 'Here it is.', rows: [{ note: JSON.stringify(output) }] }),
  }),
];

let mesh: TestAgents;
beforeAll(async () => {
  const withNotes = features.map((feature) =>
    feature.name === 'kv' ? { ...feature, vocabulary: async () => ({ vocabulary: { intents } }) } : feature,
  );
  mesh = await startAgents(['attic', 'shed'], { features: withNotes });
});
afterAll(() => mesh.stop());

const attic = () => mesh.agents[0]!;
const plan = (sentence: string) => attic().client.call('language.plan', { sentence });
const run = (sentence: string, confirm?: string) => attic().client.call('language.run', { sentence, confirm });
const idOf = async (sentence: string) => ((await plan(sentence)) as SentencePlan).id;

describe('the sentence API', () => {
  it('finds the drain of a node by its name', async () => {
    expect((await run('can I safely unplug shed')).answer).toMatch(/^shed is in service/);
  });

  it('gives a plan, choices or a refusal', async () => {
    expect(await plan('reboot all nodes except attic')).toMatchObject({
      summary: 'Reboot shed.',
      targets: ['shed'],
      risk: 'service',
      needsConfirmation: true,
    });
    expect(await plan('update all nodes and then reboot them')).toMatchObject({
      summary: expect.stringMatching(
        /^Update the packages on and then reboot 2 nodes: attic and shed. Stops: while attic is off/,
      ),
    });
    expect(await plan('how hot is shed')).toMatchObject({ kind: 'plan', risk: 'none', needsConfirmation: false });
    expect(await plan('reboot shde')).toMatchObject({ kind: 'choices', choices: ['reboot shed'] });
    expect(await plan('can I reboot shed?')).toMatchObject({ kind: 'refusal', reason: 'not-an-order' });
    expect(await plan('fetch /etc/motd from shed')).toMatchObject({ kind: 'refusal', reason: 'unsupported' });
  });

  it('starts no unused feature to look for a name', async () => {
    const { client } = mesh.agents[1]!;
    const before = await client.call('status.features', {});
    for (const sentence of ['status of xyzzy', 'restart xyzzy', 'logs of xyzzy', 'set xyzzy to 3'])
      await client.call('language.plan', { sentence });
    await client.call('language.grammar', {});
    expect((await client.call('status.features', {})).filter((name) => !before.includes(name))).toEqual(['language']);
    calls.length = 0;
  });

  it('answers with one sentence and rows', async () => {
    expect(await run('how long has shed been up?')).toMatchObject({
      answer: expect.stringMatching(/^shed has been up for \d.*CPU use of \d+ %\.$/),
      rows: [{ node: 'shed' }],
    });
    expect((await run('which nodes are online')).answer).toBe('2 nodes are online: attic and shed.');
    expect((await run('security scan on all nodes with AI capability')).answer).toBe(
      'No node matches: none has ai-inference.',
    );
  });

  it("changes nothing without the plan's id, or beyond the caller's role", async () => {
    const sentence = 'restart xyzzy on shed';
    await expect(run(sentence)).rejects.toThrow('needs confirmation');
    await expect(run(sentence, await idOf('restart xyzzy on attic'))).rejects.toThrow('the plan ID is');
    const asViewer = attic()
      .platform('language')
      .as({ kind: 'operator', name: 'guest', role: 'viewer', node: '' })
      .api.call('language.run', { sentence, confirm: await idOf(sentence) });
    await expect(asViewer).rejects.toThrow(/admin/);
    await expect(run(sentence, await idOf(sentence))).rejects.toThrow(/shed: .*xyzzy\S* is not installed/);
  });

  it('schedules a single time under the id of the relative one', async () => {
    const sentence = 'in 90 minutes check the memory';
    expect((await run(sentence, await idOf(sentence))).answer).toMatch(/^Scheduled once/);
    const [schedule] = await attic().client.call('schedules', {});
    expect(Math.round((schedule!.nextAt - Date.now()) / 600_000)).toBe(9);
  });
});

it('robonet schedule remove accepts the ID that robonet do prints', async () => {
  const sentence = 'tomorrow at 6 am check the disks';
  const { out } = await attic().robonet(['do', sentence, '--confirm', await idOf(sentence)]);
  const [, id] = /^Scheduled as (\w+):/.exec(out)!;
  expect((await attic().robonet(['schedule'])).out).toContain(id);
  expect((await attic().robonet(['schedule', 'remove', id!])).code).toBe(0);
  expect((await attic().robonet(['schedule'])).out).not.toContain(sentence);
});

describe("a feature's vocabulary", () => {
  it('confirms a change, keeps text as it was typed, and loads a list only when it may match', async () => {
    const sentence = 'please note Milk, please, and 2 eggs as shopping-list';
    await expect(run(sentence)).rejects.toThrow('needs confirmation');
    expect((await run(sentence, await idOf(sentence))).answer).toBe('Noted as shopping-list.');
    expect(calls).toEqual([]);
    expect((await run('could you show me the note shopping list?')).rows[0]?.['note']).toContain(
      'Milk, please, and 2 eggs',
    );
    expect(calls).toEqual(['keys']);
  });

  it.each([
    "don't note milk as list",
    'note milk as list?',
    'can I note milk as list',
    'noet milk as list',
    'note milk as everything',
  ])('makes no change of: %s', async (sentence) => {
    expect((await plan(sentence)).kind).not.toBe('plan');
  });

  it('works in the command too', async () => {
    expect(await attic().robonet(['do', 'list the workflows'])).toMatchObject({
      code: 0,
      out: expect.stringMatching(/^Saved workflows: \d/),
    });
    expect((await attic().robonet(['do', '--plan', 'list the workflows'])).out).toMatch(/call +workflows list\n/);
  });
});

it('a sentence that stands for a command runs it in a terminal, and names it elsewhere', async () => {
  expect(await plan('create an invitation')).toMatchObject({
    kind: 'refusal',
    message: expect.stringContaining('`robonet invite`'),
  });
  const count = async () => (await attic().client.call('invitations', {})).length;
  const before = await count();
  expect((await attic().robonet(['do', '--json', 'create an invitation'])).code).toBe(77);
  expect((await attic().robonet(['do', '--json', '--yes', 'create an invitation'])).code).toBe(0);
  expect(await count()).toBe(before + 1);
});

it('an order that depends on the present state runs as the sentence that was shown', async () => {
  const { client } = attic();
  await client.call('services.apply', {
    name: 'web',
    spec: { command: ['true'], replicas: 0, needs: 'room=nowhere' },
    skipPlacement: true,
  });
  const id = await idOf('add a replica to web');
  await run('add a replica to web', id);
  await expect(run('add a replica to web', id)).rejects.toThrow();
  expect(await client.call('services.list', { name: 'web' })).toMatchObject([{ spec: { replicas: 1 } }]);
  await client.call('alerts.silence', { node: 'shed', forMs: 60_000 });
  expect((await attic().robonet(['do', '--yes', 'unmute the alerts on shed'])).code).toBe(0);
  expect((await client.call('alerts.list', {})).silences).toEqual([]);
});

it('robonet do --save writes a workflow and runs nothing', async () => {
  const path = join(mkdtempSync(join(tmpdir(), 'save-')), 'nightly.yaml');
  expect((await attic().robonet(['do', 'every night reboot shed if it is hot', '--save', path])).code).toBe(0);
  expect(readFileSync(path, 'utf8')).toMatch(/cron: 0 3 \* \* \*[^]*action: reboot/);
});

it.each([
  ['next', '06:00', '2026-05-02T06:00'],
  ['next', '23:00', '2026-05-01T23:00'],
  ['tomorrow', '23:00', '2026-05-02T23:00'],
  ['tomorrow', '00:00', '2026-05-02T00:00'],
  ['monday', '06:00', '2026-05-04T06:00'],
] as const)('on a Friday at noon, %s at %s is %s', (day, at, local) => {
  const steps = asSchedule([{ kind: 'wait', day, at }], Date.parse('2026-05-01T12:00+02:00'), 'Europe/Berlin');
  expect(steps).toEqual([{ kind: 'schedule', timing: { kind: 'once', at: Date.parse(`${local}+02:00`) } }]);
});

it('answers about failures from the records of other features, and not for a time before the log', async () => {
  const { client } = attic();
  await client.call('workflows.apply', {
    definition: { name: 'nightly', steps: { read: { call: 'kv.get', with: { key: 'missing' } } } },
  });
  expect((await run('did the nightly workflow fail')).answer).toBe('No run of nightly is recorded.');
  await client.call('workflows.run', { workflow: 'nightly' });
  await expect
    .poll(async () => (await run('did anything fail')).answer, { timeout: 30_000, interval: 500 })
    .toContain('The workflow nightly failed 1 time.');
  expect((await run('was shed up 3 days ago')).answer).toMatch(/^It is unknown/);
});

it('runs a later step only after a workflow has succeeded, and reports the failure of a scheduled one', async () => {
  const { client, robonet } = attic();
  await client.call('workflows.apply', { definition: { name: 'tidy', steps: { read: { call: 'kv.list' } } } });
  const silences = async () => (await client.call('alerts.list', {})).silences.map(({ node }) => String(node)).sort();
  expect(await robonet(['do', '--yes', 'run the nightly workflow, then silence the alerts on shed'])).toMatchObject({
    err: expect.stringContaining('later steps'),
  });
  expect(await silences()).toEqual([]);
  expect((await robonet(['do', '--yes', 'run the tidy workflow, then run the nightly workflow'])).err).toContain(
    'of nightly failed',
  );
  const sentence = 'run the tidy workflow, then silence the alerts on attic and shed';
  expect((await run(sentence, await idOf(sentence))).answer).toBe(
    'tidy has started. The later steps follow when that is done.',
  );
  await expect.poll(silences, { timeout: 30_000 }).toEqual(['attic', 'shed']);

  await client.call('workflows.apply', {
    definition: { name: 'sweep', steps: { read: { call: 'kv.get', with: { key: 'missing' } } } },
  });
  const [, name] = /^Saved as the workflow (\S+), next at .* 02:00/.exec(
    (await robonet(['do', '--yes', 'run the sweep workflow every night at 2'])).out,
  )!;
  const { id } = await client.call('workflows.run', { workflow: name! });
  const [ended] = await Array.fromAsync(client.stream('workflows.watch', { run: id, endOnly: true }));
  expect(ended).toMatchObject({
    state: 'failed',
    steps: [{ state: 'failed', note: expect.stringContaining('of sweep failed') }, { note: 'call did not succeed' }],
  });
  expect((await robonet(['schedule'])).out).toContain(`${name!} ("run the sweep workflow every night at 2") on `);
  expect((await robonet(['do', '--yes', `remove the schedule ${name!}`])).out).toContain(`${name!} is removed`);
});

it('runs the steps of a sentence in a terminal, each once the one before it is done', async () => {
  const { client, robonet } = attic();
  const sentence = 'set the log level to debug on attic and shed, then scale web to 0, then show the memory of shed';
  expect((await robonet(['do', sentence])).code).toBe(77);
  expect((await robonet(['do', '--dry-run', sentence])).out).toMatch(
    /log level to debug on attic[^]*would scale web to 0/,
  );
  expect(await client.call('config.history', {})).toEqual([]);
  expect(await robonet(['do', sentence, '--confirm', await idOf(sentence)])).toMatchObject({
    code: 0,
    out: expect.stringMatching(/0 replicas[^]*shed has/),
  });
  expect(await client.call('config.history', {})).toMatchObject([{ state: 'applied' }, { state: 'applied' }]);
  expect(await plan('silence the alerts on all nodes with less than 101 % memory usage except attic')).toMatchObject({
    sentence: 'silence the alerts on shed',
  });
  expect(await robonet(['do', '--plan', 'every night drain shed'])).toMatchObject({
    code: 77,
    err: expect.stringContaining('cannot be scheduled'),
  });
});

it('a scheduled change that needs approval succeeds only once it is made', async () => {
  const { client, robonet } = attic();
  expect((await robonet('service run cam --replicas 0 --user root --yes -- record'.split(' '))).code).toBe(0);
  const [, name] = /^Saved as the workflow (\S+),/.exec(
    (await robonet(['do', '--yes', 'every night restart cam'])).out,
  )!;
  const { id } = await client.call('workflows.run', { workflow: name! });
  const [{ state }] = await Array.fromAsync(client.stream('workflows.watch', { run: id, endOnly: true }));
  expect([state, (await client.call('services.list', { name: 'cam' }))[0].spec.generation]).toEqual([
    'succeeded',
    expect.any(Number),
  ]);
});
