import { execFileSync, spawn } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createConnection, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { createClient } from '#agent/api/client.ts';
import { remoteEndpoint } from '#agent/api/remote.ts';
import { features } from '#agent/features.ts';
import { settingsSchema } from '#agent/platform/config/settings.ts';
import { startAgent } from '#agent/runtime/runtime.ts';
import { encodeOperator } from '#mesh/approvals/operators.ts';
import { createMeshNode } from '#mesh/driver/create-mesh-node.ts';
import { readContexts, updateContexts } from '#mesh/driver/operator/contexts.ts';
import { OPERATOR_LIMITS } from '#mesh/driver/operator/limits.ts';
import { eventually } from '#test/kit/agents.ts';
import { runRobonet } from '#test/kit/command-line.ts';

vi.setConfig({ testTimeout: 90_000 });
const folder = mkdtempSync(join(tmpdir(), 'remote-'));
const agents = [];
const envOf = (user) => ({ HOME: join(folder, user) });
const as = (user, words, env = {}) =>
  runRobonet(join(folder, 'none.sock'), ['--context', 'home', ...words], undefined, { ...envOf(user), ...env });
const addressOf = ({ node }) => `127.0.0.1:${node.port}`;
const connect = (user, agent = agents[0]) =>
  as(user, ['context', 'add', addressOf(agent), '--fingerprint', agent.node.status().self.fingerprint, '--json']);
const clientOf = (user) => createClient('', () => remoteEndpoint(readContexts(envOf(user)).contexts[0], envOf(user)));

async function ok(running) {
  const { code, out, err } = await running;
  expect(code, out + err).toBe(0);
  return out;
}

async function enroll(user, role) {
  await ok(as('owner', ['operator', 'add', user, (await ok(as(user, ['operator', 'key']))).trim(), '--role', role]));
  await ok(connect(user));
}

beforeAll(async () => {
  for (const name of ['a', 'b', 'c', 'other', 'invited'])
    agents.push(
      await startAgent({
        features,
        settings: { ...settingsSchema.parse({}), discovery: false, port: 0, name, source: null },
        stateDirectory: join(folder, name, 'state'),
        runDirectory: join(folder, name),
        createNode: (options) => createMeshNode({ ...options, listenHosts: ['127.0.0.1'] }),
        log: () => undefined,
        fatal: (error) => expect.unreachable(String(error)),
      }),
    );
  const [a, b, c, other] = agents;
  await ok(runRobonet(a.socketPath, ['init', 'home'], undefined, envOf('owner')));
  await ok(runRobonet(other.socketPath, ['init', 'workshop'], undefined, envOf('owner')));
  for (const { node } of [b, c]) {
    await node.join({ mode: 'request', mesh: null, expect: null, peers: [addressOf(a)] });
    await eventually(() => a.node.approve(node.status().self.fingerprint));
  }
  await eventually(() => expect([a, b, c].map(({ node }) => node.status().mesh.voters)).toEqual([3, 3, 3]));
}, 120_000);
afterAll(async () => {
  await Promise.all(agents.map((agent) => agent.stop()));
  rmSync(folder, { recursive: true });
});

test('a context needs the fingerprint of a member, and several meshes are kept', async () => {
  const add = ['context', 'add', addressOf(agents[0])];
  expect(await as('owner', add)).toMatchObject({ code: 77, err: expect.stringContaining('has not seen before') });
  expect((await as('owner', [...add, '--fingerprint', 'AAAA-AAAA-AAAA-AAAA'])).err).toContain('unexpected fingerprint');
  await ok(connect('owner'));
  await ok(connect('owner', agents[3]));
  await ok(as('owner', ['context', 'use', 'home', '--json']));
  expect(JSON.parse(await ok(as('owner', ['context', '--json']))).contexts.map(({ name }) => name)).toEqual([
    'home',
    'workshop',
  ]);
  expect(await ok(as('owner', ['nodes', '--context', 'workshop']))).toContain('other');
  expect((await as('owner', ['nodes', '--context', 'hom'])).err).toContain('local, home, workshop');
});

test('a node of another mesh at a saved address is refused', async () => {
  updateContexts(envOf('owner'), ({ contexts: [home, workshop] }) => ({
    contexts: [home, { ...workshop, members: [{ ...workshop.members[0], address: addressOf(agents[0]) }] }],
  }));
  expect(await as('owner', ['nodes', '--context', 'workshop'])).toMatchObject({
    code: 69,
    err: expect.stringContaining('unexpected fingerprint'),
  });
  await ok(as('owner', ['context', 'remove', 'workshop']));
});

test('large uploads and parallel calls share the connections', async () => {
  const client = clientOf('owner');
  const data = randomBytes(3_000_000);
  const file = { node: 'a', digest: createHash('sha256').update(data).digest('hex'), size: data.length, offset: 0 };
  const [uploaded] = await Promise.all([
    client.call('files.upload', file, { body: [data] }),
    client.call('status', {}),
    client.call('policy', {}),
  ]);
  expect(uploaded).toEqual({ length: data.length });
});

test('each method needs its role', async () => {
  await enroll('viewer', 'viewer');
  await enroll('user', 'user');
  await ok(as('user', ['kv', 'put', 'door', 'open']));
  expect(await ok(as('viewer', ['kv', 'get', 'door']))).toContain('open');
  const removal = { change: 'apps.down', input: { name: 'shop' } };
  await expect(clientOf('viewer').call('changes.plan', removal)).rejects.toThrow('needs the role');
  for (const command of ['secret revoke db', 'store rm photo'])
    expect(await as('viewer', [...command.split(' '), '--dry-run'])).toMatchObject({
      code: 77,
      err: expect.stringContaining('needs the role'),
    });
  expect(await as('viewer', ['kv', 'put', 'door', 'shut'])).toMatchObject({
    code: 77,
    err: expect.stringContaining('needs the role user'),
  });
  expect(await as('user', ['drill'])).toMatchObject({ code: 77, err: expect.stringContaining('needs the role admin') });
  await expect(clientOf('owner').call('export-next-key', {})).rejects.toThrow('only on the node itself');
  expect((await as('owner', ['leave'])).err).toContain('only on the node itself');
});

test('revocation ends open streams, and every node refuses the key', async () => {
  const seen = [];
  const following = clientOf('viewer')
    .follow(1, (event) => seen.push(event), new AbortController().signal)
    .catch((error) => error.message);
  await eventually(() => expect(seen).not.toEqual([]));
  await ok(as('owner', ['operator', 'revoke', 'viewer']));
  expect(await following).toContain('was lost');
  await eventually(async () =>
    expect(await as('viewer', ['nodes'])).toMatchObject({ code: 77, err: expect.stringContaining('revoked') }),
  );
});

test('a key with a passphrase signs through the SSH agent', async () => {
  await enroll('careful', 'admin');
  const key = join(folder, 'careful/.config/robonet/operator.key');
  const env = { SSH_AUTH_SOCK: join(folder, 'ssh.sock') };
  const agent = spawn('ssh-agent', ['-D', '-a', env.SSH_AUTH_SOCK]);
  onTestFinished(() => void agent.kill());
  await eventually(() => expect(existsSync(env.SSH_AUTH_SOCK)).toBe(true));
  execFileSync('ssh-add', ['-q', key], { env: { ...process.env, ...env } });
  execFileSync('ssh-keygen', ['-p', '-a', '1', '-N', 'correct horse', '-f', key]);
  expect((await as('careful', ['nodes'])).err).toContain('ssh-add');
  await ok(as('careful', ['drill'], env));
  expect(await ok(as('owner', ['audit']))).toMatch(/careful \(.\) +run a drill/);
  await ok(as('careful', ['operator', 'revoke', 'careful'], env));
});

test('the client does not sign a request that differs from its command', async () => {
  const { approvals } = agents[0].node;
  const { request } = approvals;
  const args = encodeOperator({ name: 'guest', role: 'admin', key: new Uint8Array(32) });
  vi.spyOn(approvals, 'request').mockImplementationOnce((command) => request({ ...command, args }));
  const words = ['operator', 'add', 'guest', `rnop1.${'A'.repeat(43)}`, '--role', 'viewer'];
  expect((await runRobonet(agents[0].socketPath, words, undefined, envOf('owner'))).err).toContain(
    'not what you asked for: add an operator (guest, admin,',
  );
  const [pending] = agents[0].node.status().approvals;
  expect(pending).toMatchObject({ phase: 'open', operators: [] });
  await ok(as('owner', ['deny', pending.id.slice(0, 8)]));
});

test('the policy can require two different admins, also to lift it', async () => {
  expect((await as('owner', ['policy', 'quorum', 'admins', '2'])).err).toContain('only 1 admin');
  await enroll('second', 'admin');
  await ok(as('owner', ['policy', 'quorum', 'admins', '2']));
  expect(await ok(as('owner', ['drill', '--dry-run']))).toContain('2 different admins must sign');
  const lifting = as('owner', ['policy', 'quorum', 'admins', 'default']);
  const pending = () => agents[0].node.status().approvals[0];
  await eventually(() =>
    expect(pending()).toMatchObject({ operators: [expect.any(String)], asksHere: expect.any(Array), given: 0 }),
  );
  const id = pending().id.slice(0, 8);
  expect((await as('owner', ['approve', id])).err).toContain('another admin must approve');
  await ok(as('second', ['approve', id]));
  await ok(lifting);
});

test('a damaged context file is reported and kept', async () => {
  const path = join(folder, 'user/.config/robonet/contexts.json');
  writeFileSync(path, '[]');
  expect(await as('user', ['nodes'])).toMatchObject({ code: 65, err: expect.stringContaining('damaged') });
  expect(readFileSync(path, 'utf8')).toBe('[]');
});

test('a command about the member that answers goes to another one', async () => {
  await ok(connect('owner', agents[2]));
  expect(await ok(as('owner', ['sentinel', 'explain', 'c']))).toMatch(/Node +c\n/);
  await ok(connect('owner', agents[2]));
  expect(await ok(as('owner', ['node', 'bar', 'c', '--dry-run']))).toContain('would ban c');
});

test('an unverified member answers when the verified one is down, not when it is slow', async () => {
  const [founder, invited] = agents.slice(3);
  const { token } = await founder.node.invite({ role: 'member', uses: 1, expiresInMs: 600_000, label: null });
  await invited.node.join({ mode: 'token', token, peers: [addressOf(founder)] });
  await eventually(() => expect(founder.node.status().nodes.map(({ liveness }) => liveness)).toEqual(['up', 'up']));
  await ok(connect('owner', founder));
  const slow = createServer((socket) => {
    setTimeout(() => {
      const member = createConnection(founder.node.port, '127.0.0.1');
      pipeline(socket, member, socket, () => undefined);
    }, 5 * OPERATOR_LIMITS.nextMemberMs);
  });
  onTestFinished(() => void slow.close());
  await once(slow.listen(0, '127.0.0.1'), 'listening');
  const workshop = readContexts(envOf('owner')).contexts.at(-1);
  const members = [
    { ...workshop.members[0], address: `127.0.0.1:${slow.address().port}` },
    { ...workshop.members[1], address: addressOf(invited) },
  ];
  const answering = async () => (await remoteEndpoint({ ...workshop, members }, envOf('owner'))).member;
  expect(await answering()).toBe('other');
  slow.close();
  expect(await answering()).toBe('invited');
});

test('another member answers when the last one used is down', async () => {
  await ok(connect('owner'));
  await agents[0].stop();
  expect(JSON.parse((await as('owner', ['status', '--json'])).out).self.name).toMatch(/^[bc]$/);
});
