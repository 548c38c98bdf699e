import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { addOperator } from '#test/kit/operators.ts';
import { runRobonet } from '#test/kit/command-line.ts';

let mesh, voter, member;
beforeAll(async () => {
  mesh = await startAgents(['voter', 'member']);
  [voter, member] = mesh.agents;
});
afterAll(() => mesh.stop());

const kv = (...words) => member.robonet(['kv', ...words]);
const json = async (...words) => JSON.parse((await kv(...words, '--json')).out);

test('the examples of the guide print what it shows, on either node', async () => {
  const guide = readFileSync(join(import.meta.dirname, '../../../../docs/guides/kv.md'), 'utf8');
  const examples = [...guide.matchAll(/^\$ robonet kv (.+)\n((?:[^$`].*\n)*)/gm)];
  expect(examples.length).toBeGreaterThan(7);
  for (const [index, [, command, shown]] of examples.entries()) {
    const { code, out, err } = await mesh.agents[index % 2].robonet(['kv', ...command.split(' ')]);
    expect({ code, out: out.trim(), err }, command).toEqual({ code: 0, out: shown.trim(), err: '' });
  }
});

test('one of several contenders gets a lock, and a key with a time to live expires', async () => {
  const tries = await Promise.all(
    [voter, member, member].map((agent) =>
      agent.robonet(['kv', 'put', 'lock', 'x', '--if-revision', '0', '--ttl', '1h']),
    ),
  );
  expect(tries.map(({ code }) => code).sort((a, b) => a - b)).toEqual([0, 1, 1]);
  expect(tries.find(({ code }) => code === 1).err).toContain('"lock" already exists at revision');
  const beganAt = performance.now();
  const { revision } = await json('put', 'lock', 'x', '--ttl', '1s');
  await eventually(async () => expect((await kv('get', 'lock')).err).toContain('there is no key "lock"'));
  expect(performance.now() - beganAt).toBeGreaterThanOrEqual(1_000);
  expect((await json('put', 'lock', 'y', '--if-revision', '0')).revision).toBeGreaterThan(revision);
  await kv('delete', 'lock');
});

test('a watch marks a change that is not the last of its revision', async () => {
  await kv('put', 'pair/a', '1');
  const { revision } = await json('put', 'pair/b', '1');
  await kv('delete', 'pair/', '--prefix');
  const watch = (count) => kv('watch', 'pair/', '--after', String(revision), '--count', count, '--json');
  const changes = (await watch('2')).out.trim().split('\n');
  expect(changes.map((line) => JSON.parse(line).hasMore)).toEqual([true, undefined]);
  expect((await kv('watch', 'pair/', '--after', String(revision), '--count', '1')).err).toContain('has more changes');
});

test('values come back byte for byte, up to the limit', async () => {
  const path = join(mesh.folder, 'value');
  for (const bytes of [Buffer.alloc(0), Buffer.from('\uFEFFgrüße\r\n'), Buffer.alloc(65_536, 0xff)]) {
    writeFileSync(path, bytes);
    await kv('put', 'approved/ü x', '--file', path);
    const { value, encoding } = await json('get', 'approved/ü x');
    expect(Buffer.from(value, encoding).equals(bytes)).toBe(true);
  }
  writeFileSync(path, Buffer.alloc(65_537));
  expect(await kv('put', 'big', '--file', path)).toMatchObject({
    code: 65,
    err: expect.stringContaining('more than 65536 bytes'),
  });
});

test.each([
  [['put', '', 'x'], 'it is empty'],
  [['delete', '', '--prefix'], 'it is empty'],
  [['get', 'a\r'], 'control character'],
  [['put', 'k'.repeat(501), 'x'], 'at most 500 bytes'],
  [['put', 'a', 'x'.repeat(70_000), '--dry-run'], 'the value has 70000 bytes'],
  [['put', 'a', 'x', '--if-revision', '9', '--dry-run'], '"a" does not exist'],
  [['put', 'a', '--file', 'no-such-file'], 'cannot be read'],
  [['put', 'a', 'x', '--ttl', '2d'], 'between 1s and 24h'],
])('bad input %# is refused with its cause', async (words, cause) => {
  expect((await kv(...words)).err).toContain(cause);
});

test('a dry run changes nothing', async () => {
  await kv('put', 'dry/a', '1');
  const before = await json('list', 'dry/');
  expect((await kv('put', 'dry/b', '2')).code).toBe(0);
  expect((await kv('delete', 'dry/', '--prefix', '--dry-run')).out).toBe('would delete 2 keys\n');
  expect((await kv('put', 'dry/a', '2', '--dry-run')).out).toBe('would set dry/a to 2\n');
  expect((await json('list', 'dry/a')).entries).toEqual(before.entries);
});

test("undo brings back what a member deleted or replaced, and leaves others' later changes, an admin's and locks alone", async () => {
  const at = (agent, line) => agent.robonet(line.split(' '));
  for (const key of ['a', 'b', 'c']) await at(voter, `kv put mine/${key} ${key}`);
  const request = { node: member.node.status().self.aid, since: Date.now() };
  for (const line of [
    'put mine/a bad',
    'delete mine/ --prefix',
    'put mine/b bad',
    'put mine/new bad',
    'put mine/lock x --ttl 1h',
  ])
    await runRobonet(member.client.path, ['kv', ...line.split(' ')], undefined, { HOME: member.directory });
  await at(member, 'kv put signed by-the-admin');
  await at(voter, 'kv put mine/c later');
  expect(member.node.recentEvents(20).map(({ text }) => text)).toContainEqual(
    expect.stringContaining('the kv keys under "mine/" (3) were deleted by'),
  );
  for (const [dryRun, reverted] of [
    [true, 3],
    [false, 3],
    [false, 0],
  ])
    expect(await voter.client.call('kv.revert-node', { ...request, dryRun })).toMatchObject({
      reverted,
      skips: [{ name: 'mine/c' }],
    });
  expect((await json('list', 'mine/')).entries.map(({ key, value }) => `${key}=${value}`)).toEqual([
    'mine/a=a',
    'mine/b=b',
    'mine/c=later',
    'mine/lock=x',
  ]);
  expect((await kv('get', 'signed')).out).toBe('by-the-admin');
});

test('an admin brings back what a user has overwritten, deleted or let expire', async () => {
  const kim = await addOperator(mesh, 'kim', 'user');
  const asKim = (index) => mesh.agents[index].platform('kv').as(kim.principalOn(index)).api;
  for (const name of ['a', 'b', 'c', 'd']) await kv('put', `admins/${name}`, name);
  await asKim(0).call('kv.put', { key: 'admins/a', value: 'first' });
  await asKim(1).call('kv.put', { key: 'admins/a', value: 'second' });
  await asKim(1).call('kv.delete', { key: 'admins/b' });
  await asKim(0).call('kv.put', { key: 'admins/c', value: 'brief', ttlMs: 1_000 });
  await asKim(0).call('kv.delete', { key: 'admins/d' });
  await kv('put', 'admins/d', 'later');
  await eventually(async () => expect((await kv('get', 'admins/c')).code).toBe(1));
  await expect(asKim(0).call('kv.undo', { operator: 'kim', sinceMs: 1 })).rejects.toThrow('admin');
  expect((await kv('undo', 'kim', '--dry-run')).out).toContain('admins/b: restore the earlier value');
  expect(await json('undo', 'kim')).toMatchObject({ reverted: 3, skips: [{ name: 'admins/d' }] });
  expect((await json('list', 'admins/')).entries.map(({ value }) => value)).toEqual(['a', 'b', 'c', 'later']);
});

test('without a quorum only local reads work', async () => {
  await json('put', 'kept', 'yes');
  await voter.stop();
  for (const refused of await Promise.all([kv('get', 'kept'), kv('put', 'kept', 'no')]))
    expect(refused).toMatchObject({ code: 75, err: expect.stringContaining('too few voters are reachable') });
  expect((await kv('get', 'kept', '--local')).out).toBe('yes');
});
