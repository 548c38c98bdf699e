import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { isConfirmedByRole } from '#agent/features/cluster/onboarding/public/confirmation.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { hideFromAgents } from '#test/kit/builtins.ts';

// Nothing is installed on the machine that runs the tests.
hideFromAgents('systemd');

let mesh, a, card, guest, waiting, thief, owner;
const peers = () => [`${a.host}:7411`];
const done = async ({ request }) =>
  expect((await a.platform('services').approvals.settled(request)).phase).toBe('done');
const viewOf = ({ name }) => a.node.status().nodes.find((node) => node.name === name);
const sharedWith = async (name) =>
  (await a.client.call('secrets.list', {})).find((each) => each.name === name).sharedWith ?? [];
const confirm = async (...words) => expect(await a.robonet(['node', 'confirm', ...words])).toMatchObject({ code: 0 });

const PRIVATE_VALUES = 'app.safe.0123456789ab';
/** The secrets are shared one after another, and this event follows the last. */
const prepared = ({ name }) =>
  new Promise((resolve) => {
    a.node.onEvent(({ code, text }) => code === 'NODE_PREPARED' && text.startsWith(`for ${name}:`) && resolve(text));
  });

async function setSecret(name) {
  const readers = await a.client.call('secrets.readers', { name, nodes: ['a'] });
  await done(await a.client.call('secrets.set', { name, envelope: seal(name, 'hunter22', readers) }));
}

beforeAll(async () => {
  mesh = await startAgents(['a'], { outsiders: ['card', 'guest', 'waiting', 'thief', 'owner'] });
  [a] = mesh.agents;
  [card, guest, waiting, thief, owner] = mesh.outsiders;
  for (const name of ['kept', 'changed', 'unused', 'pinned', 'https.local', PRIVATE_VALUES]) await setSecret(name);
  const spec = { command: ['true'], replicas: 0, secrets: { A: 'kept', B: 'changed' } };
  await done(await a.client.call('services.apply', { name: 'web', spec }));
  const safe = { ...spec, on: ['a'], secrets: { A: PRIVATE_VALUES } };
  await done(await a.client.call('services.apply', { name: 'safe', spec: safe }));
});
afterAll(() => mesh.stop());

test('only the machine of a confirmed invitation is verified, and gets only the values that were confirmed', async () => {
  await guest.node.join({ mode: 'token', token: (await a.client.call('invite', {})).token, peers: peers() });
  const { token, tokenId } = await a.client.call('invite', {});
  const spec = { command: ['true'], replicas: 0, on: ['a'], secrets: { A: 'pinned' } };
  await done(await a.client.call('services.apply', { name: 'vault', spec }));
  const { store } = a.platform('services');
  const { value } = await store.get('trusted/definitions/vault');
  await store.put('trusted/definitions/vault', { ...value, spec: { ...value.spec, on: [] } });
  await confirm('--invitation', tokenId);
  await setSecret('changed');
  await Promise.all([prepared(card), card.node.join({ mode: 'token', token, peers: peers() })]);
  expect(await sharedWith('kept')).toEqual(['card']);
  expect(await (await card.platform('services').use('secrets')).read('kept', 'test')).toBe('hunter22');
  expect(await sharedWith('https.local')).toEqual(['card']);
  expect([card, guest].map((each) => viewOf(each).access.admission)).toEqual(['verified', 'invited']);
  for (const name of ['changed', 'unused', 'pinned']) expect.soft(await sharedWith(name), name).toEqual([]);
  expect((await a.robonet(['node', 'confirm', '--invitation', tokenId])).err).toContain('no open invitation');
});

test("the colonize role confirms only its holder's machines, and only if that was approved", async () => {
  const platform = a.platform('onboarding');
  const { aid } = viewOf(a);
  const assign = async (more) => {
    const value = { node: aid, origin: aid, options: ['--verify'], publicKey: 'unknown', ...more };
    await done(
      await platform.store.requestApproval({ writes: [{ kind: 'put', key: 'approved/colonize', value }] }, ''),
    );
  };
  const adoptOn = (agent) =>
    agent.platform('onboarding').store.put(`nodes/${viewOf(agent).aid}/adopted/${viewOf(guest).fingerprint}`, true);
  const isConfirmed = () => isConfirmedByRole(platform, viewOf(guest));
  const proveOn = (agent) =>
    agent.platform('onboarding').store.put(`nodes/${viewOf(agent).aid}/proven/${viewOf(guest).fingerprint}`, true);
  await assign({ confirmsProven: true });
  await proveOn(card);
  expect(isConfirmed(), 'a proof that another member has recorded').toBe(false);
  await assign({ confirms: true });
  await adoptOn(card);
  expect(isConfirmed()).toBe(false);
  const preparing = prepared(guest);
  await assign({});
  await adoptOn(a);
  expect(isConfirmed()).toBe(false);
  await assign({ confirmsProven: true });
  expect(isConfirmed(), 'a machine that 0.7 added without a proof').toBe(false);
  await assign({});
  await proveOn(a);
  expect(isConfirmed(), 'a proof under a role that does not confirm').toBe(false);
  await a.platform('onboarding').store.delete(`nodes/${aid}/proven/${viewOf(guest).fingerprint}`);
  await assign({ confirms: true });
  await a.node.verify('guest');
  await preparing;
  expect(await sharedWith(PRIVATE_VALUES), "a pinned app's values").toEqual(['card']);
});

test('a machine whose invitation was used twice gets nothing, and a waiting one is admitted and prepared', async () => {
  const { token } = await a.client.call('invite', {});
  await thief.node.join({ mode: 'token', token, peers: peers() });
  await expect(owner.node.join({ mode: 'token', token, peers: peers() })).rejects.toThrow(/used/);
  await eventually(() => expect(viewOf(thief).access.suspended).toBeTruthy());
  await sleep(300);
  await confirm('thief');
  await waiting.node.join({ mode: 'request', mesh: null, expect: null, peers: peers() });
  // Every member learns its hardware, to recognise a known board.
  await eventually(() =>
    expect(card.node.status().requests.find(({ name }) => name === 'waiting').capabilities.macs).toEqual(
      viewOf(a).capabilities.macs,
    ),
  );
  await eventually(() => confirm(waiting.node.status().self.fingerprint));
  await eventually(async () => expect(await sharedWith('changed')).toEqual(['waiting']));
  expect(a.logged.join()).not.toContain('verifying confirmed nodes');
});
