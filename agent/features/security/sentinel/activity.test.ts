import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import * as z from 'zod';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { runRobonet } from '#test/kit/command-line.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

let mesh, laptop, attic, shed;
async function robonet(at, line) {
  const { code, out, err } = await at.robonet(line.split(' '));
  expect(code, err).toBe(0);
  return out;
}
const withoutKey = (at, line) => runRobonet(at.client.path, line.split(' '), undefined, { HOME: at.directory });
const problems = (at) =>
  at
    .platform('sentinel')
    .problems()
    .filter(({ code }) => code.startsWith('SENTINEL'))
    .map(({ text }) => text);

beforeAll(async () => {
  mesh = await startAgents(['laptop', 'attic', 'shed']);
  [laptop, attic, shed] = mesh.agents;
});
afterAll(() => mesh.stop());

test('a first task without a key raises a notice, and explain lists it', async () => {
  for (const node of ['laptop', 'attic'])
    expect(await withoutKey(shed, `run --no-input --on ${node} -- true`)).toMatchObject({ code: 0 });
  expect(await robonet(laptop, 'sentinel explain shed')).toMatch(/tasks started: 1 \(seen by attic, laptop\)/);
  await eventually(() => expect(problems(laptop)).toEqual(['shed started tasks on 2 nodes; it never has before']));
  expect((await laptop.robonet(['status'])).out).toContain('shed started tasks on 2 nodes; it never has before');
});

test("a task with an operator's key is accounted to the operator", async () => {
  await robonet(attic, 'run --no-input --on shed -- true');
  expect(await robonet(laptop, 'sentinel explain attic')).toMatch(
    /tasks started: 1, for operator \S+ \(seen by shed\)/,
  );
  expect(problems(shed).join()).not.toContain('attic started');
});

test("an admin's undo is not a change by the node that it went through", async () => {
  await robonet(laptop, 'alerts silence --on laptop --for 1h');
  const [{ key: id }] = laptop.platform('alerts').store.at('trusted/silences/', z.unknown()).local.list('').entries;
  const files = {
    alerts: 'rules: [{ name: busy, when: cpu > 99 }]',
    workflow: 'name: nightly\nsteps: { one: { run: echo one } }',
  };
  const file = join(laptop.directory, 'input.yaml');
  const empty = join(laptop.directory, 'empty.yaml');
  for (const [command, text] of Object.entries(files)) {
    writeFileSync(file, text);
    await robonet(laptop, `${command} apply ${file}`);
  }
  writeFileSync(empty, 'rules: []');
  for (const line of [`alerts apply ${empty}`, `alerts unsilence ${id}`, 'workflow remove nightly'])
    expect(await withoutKey(shed, line)).toMatchObject({ code: 0 });
  expect(await robonet(attic, 'sentinel undo shed --since 1h --yes')).toContain(
    'Reverted alert rules: 2, workflows: 1.',
  );
  await robonet(attic, `alerts unsilence ${id}`);
  expect(await robonet(laptop, 'sentinel undo attic --since 1h --dry-run')).toContain('would revert no change');
  expect(problems(laptop).join()).not.toContain('attic changed');
});

test("a banned node's changes are listed, and reverted only with confirmation", async () => {
  await robonet(laptop, 'kv put pump on');
  expect(await withoutKey(shed, 'kv delete pump')).toMatchObject({ code: 0 });
  expect((await laptop.robonet(['node', 'bar', 'shed', '--reason', 'stolen'])).err).toContain(
    'robonet sentinel undo shed',
  );
  expect(await laptop.robonet(['sentinel', 'undo', 'shed', '--since', '1h'])).toMatchObject({
    code: 64,
    err: expect.stringContaining('Add --yes.'),
  });
  expect(await robonet(laptop, 'sentinel undo shed --since 1h --yes')).toContain('Reverted kv values: 1.');
  expect(await robonet(laptop, 'kv get pump')).toBe('on');
  await eventually(async () =>
    expect(await robonet(laptop, 'timeline')).toMatch(
      /the changes of shed \(kv values: 1\) were reverted by \S+ on laptop/,
    ),
  );
});
