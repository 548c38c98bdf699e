import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';

const files = { c: { labels: { shelf: 'top' } } };
let mesh, a, b, c, d, e;

beforeAll(async () => {
  mesh = await startAgents(['a', 'b', 'c', 'd', 'e'], { settings: (name) => files[name] ?? {} });
  [a, b, c, d, e] = mesh.agents;
  await eventually(() => expect(a.node.status().mesh.voters).toBeGreaterThanOrEqual(3));
}, 120_000);
afterAll(() => mesh.stop());

const run = (line, ...words) => a.robonet([...line.split(' '), ...words]);
async function ok(line, ...words) {
  const { code, out, err } = await run(line, ...words);
  expect(code, out + err).toBe(0);
  return out;
}
const json = async (line) => JSON.parse(await ok(line, '--json'));
const settings = (agent) => agent.platform('config').settings;
const everywhere = (key) => mesh.agents.map((agent) => settings(agent)[key]);
const versionsSeen = (agent) =>
  agent.node
    .recentEvents(500)
    .filter(({ code }) => code.startsWith('CONFIG_'))
    .map(({ data }) => data.version)
    .reverse();
const latest = async () => (await json('config history')).changes[0];

// Not shown: the 2 s bound, which the config benchmark measures.
test('CONF-01 a setting changed on any node shows on all five, with who, when and the difference', async () => {
  const began = Date.now();
  expect(await d.robonet(['config', 'set', 'tasks_per_user', '8'])).toMatchObject({
    code: 0,
    out: expect.stringContaining('Every node has the change'),
  });
  expect(everywhere('tasks_per_user')).toEqual([8, 8, 8, 8, 8]);
  expect((await json('config get tasks_per_user')).nodes.map(({ settings: [{ value }] }) => value)).toEqual([
    8, 8, 8, 8, 8,
  ]);
  const [admin] = await a.client.call('approvals.operators', {});
  expect(await latest()).toMatchObject({
    by: `${admin.name} via d`,
    edits: [{ layer: 'mesh', key: 'tasks_per_user', from: null, to: 8 }],
  });
  expect((await latest()).at).toBeGreaterThanOrEqual(began);
  expect(await ok('config set tasks_per_user 8')).toBe('Nothing to change.\n');
  expect(await ok('config get')).toMatch(/port +7411 +default/);
});

test('CONF-02 an invalid value or key is refused with path, form and nearest key, and nothing changes', async () => {
  const before = await latest();
  for (const [line, message] of [
    ['config set log_levle debug', /'log_levle'; did you mean log_level .*debug/],
    ['config set port 70000', /port: 70000 is not allowed; expected .*1 to 65535/],
    ['config set folders.clips srv', /folders.clips: "srv" is not allowed; expected an absolute path/],
    ['config set name pi', /only for a single node/],
    ['config set tasks off --label attic', /expected KEY=VALUE/],
    ['node rename b C', /is taken/],
    ['config rollback 99', /no version 99/],
  ])
    expect(await run(line)).toMatchObject({ code: 65, err: expect.stringMatching(message) });
  expect(await ok('config set tasks off --dry-run')).toContain('would set tasks to false for the whole mesh');
  expect(await latest()).toEqual(before);
});

test('CONF-06 explain lists the layers with the winner, and unset falls back to the next', async () => {
  await ok('node label b room=attic');
  await ok('config set tasks_per_user 6 --label room=attic');
  await ok('config set tasks_per_user 4 --node b');
  expect(await ok('config explain tasks_per_user --node b')).toMatch(
    /default +64\n +mesh +8 .*\n +label room=attic +6 .*\n +node b +4 .*in effect/,
  );
  expect(await ok('config unset tasks_per_user --node b')).toMatch(/b +tasks_per_user +6 +label room=attic/);
  await json('config rollback');
  expect(everywhere('tasks_per_user')).toEqual([8, 4, 8, 8, 8]);
  await ok('config rollback 1');
  expect([everywhere('tasks_per_user'), settings(b).labels]).toEqual([[8, 8, 8, 8, 8], {}]);
});

test('names, labels, skills and `tasks` take effect without a restart', async () => {
  await ok('run --no-input --on c -- true');
  await ok('node rename c cellar');
  await ok('node label cellar shelf- floor=0');
  await ok('config set skills.greet echo,hello --label floor=0');
  await eventually(async () => expect(await ok('run --no-input --skill greet')).toBe('hello\n'));
  expect(a.node.status().nodes.find(({ name }) => name === 'cellar').capabilities.labels).toEqual({ floor: '0' });
  await ok('node rename cellar c');
  await ok('config set tasks off --node c');
  expect((await run('run --no-input --on c -- true')).err).toContain('tasks: false');
  await ok('config rollback');
});

test('CONF-04 an unhealthy canary stops the rollout and reverts, and the others are never touched', async () => {
  const seen = [];
  const stops = mesh.agents.map((agent) =>
    agent.platform('config').liveSettings.onChange(/./, () => seen.push([agent.name, settings(agent).tasks_per_user])),
  );
  expect(await run('config set tasks_per_user 1 --canary d --soak 1s --check', 'exit 3')).toMatchObject({
    code: 1,
    err: expect.stringMatching(/d: the check failed \(exit code 3/),
  });
  expect(seen).toEqual([
    ['d', 1],
    ['d', 8],
  ]);
  expect(await latest()).toMatchObject({ state: 'reverted' });
  for (const stop of stops) stop();
  expect(await ok('status')).toContain('d reverted configuration version');
  await ok('config set folders.clips /srv/clips --node d --soak 1s --check true');
  expect(await ok('status')).not.toContain('reverted configuration version');
  expect((await run('config set tasks_per_user 8 --label floor=0 --canary d')).err).toContain(
    'its tasks_per_user stays 8, from the mesh layer',
  );
  expect((await run('config set log_level debug --node b --canary d')).err).toContain('the change is for other nodes');
  const { change } = await json('config set tasks_per_user 9 --soak 1s');
  expect([change.stages.map(({ length }) => length), everywhere('tasks_per_user')]).toEqual([
    [1, 2, 2],
    [9, 9, 9, 9, 9],
  ]);
});

test('a rollback cancels a running rollout, which blocks changes to its keys', async () => {
  const rollout = run('config set tasks_per_user 2 --canary d --soak 30m');
  await eventually(() => expect(settings(d).tasks_per_user).toBe(2));
  expect((await run('config set tasks_per_user 3')).err).toContain('still being rolled out');
  await ok('config rollback');
  expect((await rollout).err).toContain('cancelled');
  expect(everywhere('tasks_per_user')).toEqual([9, 9, 9, 9, 9]);
});

// Not shown: a port that a firewall blocks; changes of the system's address or firewall.
test('CONF-03 a port that works is confirmed; a port in use or a missing interface is reverted', async () => {
  await ok('config set port 7500 --node e');
  await mesh.network.machine(e.host).listen({ host: e.host, port: 7600 }, () => undefined);
  expect((await run('config set port 7600 --node e')).err).toContain('EADDRINUSE');
  expect((await run('config set interfaces nosuch0 --node e')).err).toContain('no usable network interface');
  expect([e.node.port, settings(e).interfaces]).toEqual([7500, []]);
  for (const edit of [`peers ${a.host}`, 'discovery false'])
    expect((await json(`config set ${edit} --node e`)).change.stages, edit).toHaveLength(1);
});

test('CONF-05 a returning node applies missed changes in order and shows a local edit as a conflict', async () => {
  await e.stop();
  const missed = [];
  for (const edit of ['tasks_per_user 11', 'log_level notice', 'tasks_per_user 12']) {
    const { change, pending } = await json(`config set ${edit}`);
    expect(pending).toEqual(['e']);
    missed.push(change.version);
  }
  files.e = { log_level: 'warning' };
  await e.start();
  expect(e.node.port).toBe(7500);
  await eventually(() => expect(versionsSeen(e).slice(-3)).toEqual(missed));
  expect(settings(e)).toMatchObject({ tasks_per_user: 12, log_level: 'warning' });
  const conflict = /log_level stays warning from config.yaml, although the mesh layer says notice/;
  expect((await e.robonet(['status'])).out).toMatch(conflict);
  await eventually(async () => expect((await run('config get log_level')).err).toMatch(conflict));
  expect(await ok('config set log_level notice --node e')).toContain('overrides warning');
  expect(settings(e).log_level).toBe('notice');
});

// Not shown: the process list and a packet capture.
test('CONF-07 a secret is stored nowhere in clear, only its nodes read it, and revoking it names the dependants', async () => {
  const secret = 'quince-and-medlar-2031';
  const file = join(mesh.folder, 'password');
  writeFileSync(file, `${secret}\r\n`);
  const read = async (agent) => (await agent.platform('secrets').use('secrets')).read('db', 'service web');
  expect((await run(`secret set db ${secret}`)).err).not.toContain(secret);
  expect((await run('secret set db --all --file', file)).err).toContain('not trusted with secrets');
  await json(`secret set db --on b --file ${file}`);
  expect(await read(b)).toBe(secret);
  await expect(read(c)).rejects.toThrow('not set for c');
  b.platform('secrets').log('error', `login with ${secret} failed`);
  expect(b.logged.at(-1)).toBe('error login with *** failed');
  await eventually(async () =>
    expect((await json('secret list')).secrets).toMatchObject([{ nodes: ['b'], dependants: ['service web on b'] }]),
  );
  for (const line of ['secret list', 'secret list --json', 'config history --json'])
    expect(await ok(line)).not.toContain(secret);
  for (const { directory } of mesh.agents)
    for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true }).filter((each) =>
      each.isFile(),
    ))
      expect(readFileSync(join(entry.parentPath, entry.name)).includes(secret), entry.name).toBe(false);
  expect(await ok('secret revoke db')).toContain('service web on b');
  await expect(read(b)).rejects.toThrow('revoked');
});
