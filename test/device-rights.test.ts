/** What paired devices may do with apps, as a mesh grows from one voter to three and then loses one. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { deployAction } from '#agent/features/deploy/services/public/panel-parts.ts';
import { packSpec } from '#agent/features/deploy/services/public/stored-spec.ts';
import { perform } from '#agent/features/interfaces/ui/actions.ts';
import { revokeAction } from '#agent/features/interfaces/ui/device-actions.ts';
import { DeviceSession } from '#agent/features/interfaces/ui/device-session.ts';
import { Devices } from '#agent/features/interfaces/ui/devices.ts';
import { approveForManagers } from '#agent/features/interfaces/ui/manager-requests.ts';
import { planSentence } from '#agent/features/interfaces/ui/sentences.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { addOperator, growVoters } from '#test/kit/operators.ts';
import { tinyImage } from '#test/lan/stage/container-image.ts';
import { features } from '#agent/features.ts';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 120_000 });
const GRANTED = { command: ['true'], replicas: 0, grant: { write: ['/srv'] } };
let mesh, a, phone, old, tablet, lost, user;

/** Its page is served by b, which at first has no vote. */
async function pair(name, role, isConfirmed = true) {
  const operator = await addOperator(mesh, name, role === 'admin' ? role : 'user');
  await a.client.call('ui.add-device', { key: operator.key, role, isConfirmed });
  const on = async (index) => {
    const platform = mesh.agents[index].platform('ui');
    const session = new DeviceSession(platform, new Devices(platform), operator.key);
    session.token = (await operator.signedOn(index)).proof;
    await eventually(() => session.operator);
    return session;
  };
  const session = await on(1);
  return { ...operator, on, session, api: session.client, browser: { progress() {}, sign: operator.signer.sign } };
}

const composeFile = (greeting) =>
  `services: {web: {image: "localhost/tiny:1", environment: {GREETING: ${greeting}, KEY: "\${KEY}"}}}\nx-robonet: {replicas: 0}\n`;
const install = {
  kind: 'compose',
  source: { on: ['a'], files: { 'compose.yaml': composeFile('hello'), '.env': 'KEY=Quince2031x$Tail' } },
};
const edit = (greeting) => ({ kind: 'edit', files: { 'compose.yaml': composeFile(greeting) } });
const viewOf = (request) => a.client.call('request', { request });
const ends = (request, phase) => eventually(async () => expect((await viewOf(request)).phase).toBe(phase));
const openRequest = () => eventually(() => a.node.status().approvals.find(({ phase }) => phase === 'open').id);

async function deploy(api, name, target) {
  const { id } = await api.call('services.deploy', { name, target });
  const view = await eventually(async () => {
    const view = await api.call('services.deployment', { name, id });
    expect(view.phase).not.toMatch(/preparing|approval/);
    return view;
  });
  expect(view.error).toBeNull();
}

/** No voter approves it. It is then cancelled. */
async function expectToWait(request) {
  for (const agent of mesh.agents) {
    await eventually(async () =>
      expect((await agent.platform('ui').store.list('nodes/')).entries.map(({ key }) => key).join()).toContain(request),
    );
    await approveForManagers(agent.platform('ui'));
    expect(agent.node.highRiskRequest(request)).toMatchObject({ phase: 'open', given: 0 });
  }
  await tablet.session.answer({ request, approves: false }, tablet.browser);
  await ends(request, 'vetoed');
}

/** As a modified agent on b would, which has seen the operator's token. */
async function forge(operator, feature, write, changed = {}) {
  const principal = { ...(await operator.signedOn(1)), isManager: true, ...changed };
  return (
    await mesh.agents[1]
      .platform(feature)
      .store.as(principal)
      .requestApproval({ writes: [write] }, '')
  ).request;
}

beforeAll(async () => {
  mesh = await startAgents(['a', 'b'], { outsiders: ['c'] });
  [a] = mesh.agents;
  for (const { client } of mesh.agents) await client.call('ui.status', {});
  a.platform('apps').announce({ skills: [CONTAINERS_SKILL] });
  const archive = join(mesh.folder, 'image.tar');
  writeFileSync(archive, await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }));
  await a.robonet(['image', 'push', archive]);
  phone = await pair('phone', 'manager');
  old = await pair('old', 'manager', false);
  tablet = await pair('tablet', 'admin');
  lost = await pair('lost', 'admin');
  user = await addOperator(mesh, 'kim', 'user');
  await (await lost.on(0)).client.call('services.apply', { name: 'granted', spec: GRANTED });
});
afterAll(() => mesh.stop());

test('an unconfirmed manager keeps what it could do through the only voter', async () => {
  await deploy((await old.on(0)).client, 'early', install);
});

describe.each([1, 2, 3])('with %i voters', (voters) => {
  const name = `notes${voters}`;
  beforeAll(() => growVoters(mesh, voters));

  test('a manager installs and edits an app with a password, through a node that cannot read it', async () => {
    await deploy(phone.api, name, install);
    const plan = await phone.api.call('services.plan', { name, target: edit('welcome') });
    expect((await phone.api.call('services.source', { name })).variables).toEqual(['KEY']);
    expect(plan.needsApproval).toBe(false);
    expect(JSON.stringify(plan)).not.toContain('Quince');
    await deploy(phone.api, name, edit('welcome'));
    expect(JSON.stringify(await phone.api.call('services.list', { name }))).toContain('welcome');
  });

  test('adding a grant, or changing an app that has one, waits for an admin', async () => {
    for (const [service, spec] of [
      ['new', GRANTED],
      ['granted', { ...GRANTED, failover: 'manual' }],
      ['granted', { ...GRANTED, grant: undefined }],
    ]) {
      await phone.api.call('services.deploy', { name: service, target: { kind: 'spec', spec } });
      await expectToWait(await openRequest());
    }
  });

  test('an unconfirmed manager gains nothing', async () => {
    await expect(old.api.call('services.plan', { name, target: edit('hi') })).rejects.toThrow('only an admin');
    await expectToWait((await old.api.call('services.restart', { name })).request);
  });
});

test("Q-34: a node gets nothing else with a manager's token, and nothing without one", async () => {
  const own = { kind: 'delete', key: 'approved/app.notes1.0123456789ab' };
  await ends(await forge(phone, 'secrets', own), 'done');
  await expectToWait(await forge(user, 'secrets', own));
  await expectToWait(await forge(tablet, 'secrets', own));
  await expectToWait(await forge(phone, 'secrets', own, { name: 'tablet' }));
  await expectToWait(await forge(phone, 'secrets', own, { proof: (await phone.signedOn(0)).proof }));
  await expectToWait(await forge(phone, 'secrets', { kind: 'delete', key: 'approved/shared' }));
  await expectToWait(await forge(phone, 'ui', { kind: 'delete', key: 'approved/reserved/vault' }));
  const value = { spec: packSpec({ command: ['true'] }), previous: null };
  await expectToWait(await forge(phone, 'services', { kind: 'put', key: 'trusted/definitions/_updaters', value }));
});

test('a reserved app is closed to managers, also at the voters', async () => {
  const name = 'notes1';
  expect((await a.robonet(['ui', 'reserve', name])).out).toContain('notes1 is reserved');
  await expectToWait(await forge(phone, 'secrets', { kind: 'delete', key: 'approved/app.notes1.0123456789ab' }));
  for (const [method, input] of [
    ['services.deploy', { name, target: { kind: 'stop' } }],
    ['services.stop', { name }],
    ['services.restart-container', { name, container: 'web' }],
    ['volumes.restore', { volume: `${name}/data`, at: 1 }],
    ['backups.restore-app', { name }],
    ['backups.restore-app', { name: `${name}@a` }],
  ])
    await expect(phone.api.call(method, input), method).rejects.toThrow('an admin has reserved');
  const { streams } = mesh.agents[1].platform('services').as(await phone.signedOn(1));
  const source = streams.open('a', 'services.private-source', { name, digest: `sha256:${'0'.repeat(64)}` });
  await expect(Array.fromAsync(source)).rejects.toThrow('only an admin');
});

test("a rule of two admins also holds a manager's change", async () => {
  const spies = mesh.agents.map(({ node }) =>
    vi.spyOn(node, 'policy').mockReturnValue({ ...a.node.policy(), admins: 2 }),
  );
  await expectToWait((await phone.api.call('services.restart', { name: 'notes2' })).request);
  for (const spy of spies) spy.mockRestore();
});

test("a manager's change waits if its node may not start work", async () => {
  const spies = mesh.agents.map((agent) => {
    const { members } = agent.platform('ui');
    const get = members.get.bind(members);
    const restricted = (node) => (node?.name === 'b' ? { ...node, access: { rights: { work: false } } } : node);
    return vi.spyOn(members, 'get').mockImplementation((aid) => restricted(get(aid)));
  });
  await expectToWait(await forge(phone, 'secrets', { kind: 'delete', key: 'approved/app.notes2.0123456789ab' }));
  for (const spy of spies) spy.mockRestore();
});

test("a manager's Stop button waits for the app, and reports its success", async () => {
  const action = deployAction(phone.api, 'notes2', { kind: 'stop' }, { label: 'Stop' });
  const { id } = await action.preview({});
  const { message } = await perform(phone.session, action, { values: {}, plan: id }, phone.browser);
  expect(message).toBe('notes2 is stopped.');
});

test('the sentence box plans what a button would do', async () => {
  expect(await planSentence(phone.session, 'start the app notes2', features)).toMatchObject({
    kind: 'plan',
    summary: expect.stringContaining('This will start notes2.'),
  });
});

test('Q-33: a request names its device, which alone may withdraw it, through any node', async () => {
  const { request } = await phone.api.call('services.restart', { name: 'granted' });
  await expect(old.api.call('ui.withdraw', { request })).rejects.toThrow('only its requester');
  await (await phone.on(0)).client.call('ui.withdraw', { request: await openRequest() });
  await ends(request, 'vetoed');
  expect((await a.robonet(['audit', request])).out).toMatch(/requested by +phone \(via b\)/);

  const keyless = await a.node.drill(['a'], '[operator phone] hello');
  expect((await viewOf(keyless.request)).requester).toBeUndefined();
  await ends(keyless.request, 'done');
});

test("an admin confirms an old device, and a device's requests end with it", async () => {
  expect((await a.robonet(['ui', 'confirm', 'old'])).code).toBe(0);
  expect((await a.robonet(['ui', 'devices'])).out).not.toContain('unconfirmed');
  await ends((await old.api.call('services.restart', { name: 'notes2' })).request, 'done');
  const { request } = await old.api.call('services.restart', { name: 'granted' });
  const { out } = await a.robonet(['operator', 'revoke', 'old', '--keep', '--json']);
  expect(JSON.parse(out).dependants).toEqual([]);
  await ends(request, 'vetoed');
});

test("with a dead voter, a manager edits, and an admin's phone revokes a device and keeps its app and backup", async () => {
  await mesh.agents[2].stop();
  const input = { node: 'c', path: '/media/usb/backup', everyMs: 86_400_000, keep: 3, systemDisk: false };
  await perform(lost.session, { label: '', method: 'backups.schedule', input }, { values: {} }, lost.browser);
  await deploy(phone.api, 'notes3', { kind: 'edit', variables: { KEY: 'another' } });

  const action = revokeAction({ api: tablet.api, formatDate: String }, { name: 'lost', role: 'admin', key: lost.key });
  const values = { keep: 'yes' };
  const { id, steps, details, warnings } = await action.preview(values);
  const versions = await a.client.call('services.versions', { name: 'granted' });
  expect(warnings.at(-1)).toMatch(/keep their access: .*tablet/);
  expect(steps).toContain('You take over service granted.');
  expect(details.join()).toContain('lost asked to schedule a backup');
  await lost.api.call('services.apply', { name: 'late', spec: { command: ['true'], replicas: 0 } });
  const { newPlan } = await perform(tablet.session, action, { values, plan: id }, tablet.browser);
  expect(newPlan.steps).toContain('You take over the authorship of late, which keeps running.');
  const { message } = await perform(tablet.session, action, { values, plan: newPlan.id }, tablet.browser);
  expect(message).toBe('lost is revoked.');
  expect(await a.client.call('backups.list', {})).toMatchObject([{ schedule: { author: 'tablet', ended: null } }]);
  expect(await a.client.call('services.versions', { name: 'granted' })).toEqual(versions);
  const { key } = tablet.principalOn(0);
  expect(await a.client.call('services.dependants', { key })).toMatchObject([
    { what: 'service granted' },
    { what: 'the authorship of late, which keeps running' },
  ]);
});

test('every node looks for a host path for a manager, and a node without a key must choose the node', async () => {
  const b = mesh.agents[1];
  b.platform('apps').announce({ skills: [CONTAINERS_SKILL] });
  const compose = `services: {web: {image: "localhost/tiny:1", volumes: ["${mesh.folder}/absent:/films"]}}`;
  const request = (on) => ({
    name: 'films',
    target: { kind: 'compose', source: { on, files: { 'compose.yaml': compose } } },
  });
  await eventually(() => expect(b.client.call('services.plan', request([]))).rejects.toThrow('a did not answer'));
  expect((await b.client.call('services.plan', request(['a']))).needsApproval).toBe(true);
  expect(JSON.stringify(await phone.api.call('services.plan', request([])))).toContain('the nodes that were asked');
});
