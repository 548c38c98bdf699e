import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { robonetProgram } from '#agent/program.ts';
import { features } from '#agent/features.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { hex } from '#core/bytes/bytes.ts';
import { parsePublicKey } from '#mesh/driver/operator-key.ts';
import { runProgram } from '#core/node/command-line/run.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { tinyImage } from '#test/lan/stage/container-image.ts';
import { DeviceSession } from './device-session.ts';
import { Devices } from './devices.ts';
import { UI_LIMITS } from './limits.ts';
import { createKey, keyOfCode, loginHeaders, offerOf } from './page/device.ts';
import { problemNotices } from './panels/problems.ts';
import { formatCode, lettersOf } from './codes.ts';
import { pageAddress, pairingSteps, recoveryKeyOf } from './pairing.ts';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 120_000 });
let mesh, attic, server, origin, published, manager, admin;

// The real proxy would open ports 80 and 443 of this machine. test/lan/phone.test.ts covers it.
const withoutProxy = features.map((feature) =>
  feature.name === 'ingress'
    ? {
        ...feature,
        service: async () => ({
          start: () => ({
            api: { 'ingress.list': () => [], 'ingress.dependants': () => [] },
            provides: { setPage, setServices() {}, pageHosts: () => ['home.local'], pageNodes: () => [] },
          }),
        }),
      }
    : feature,
);

function setPage(page) {
  published = page;
}

beforeAll(async () => {
  mesh = await startAgents(['attic'], { features: withoutProxy });
  [attic] = mesh.agents;
  expect(await attic.client.call('status.features', {})).not.toContain('ui');
  await attic.client.call('ui.enable', { name: 'home' });
  await eventually(() => expect(published.handle).toBeDefined());
  server = createServer(published.handle).listen(0, '127.0.0.1');
  await once(server, 'listening');
  origin = `http://127.0.0.1:${server.address().port}`;
  manager = await pair();
  admin = await pair('tablet', '--role', 'admin', '--yes');
});

afterAll(async () => {
  server.close().closeAllConnections();
  await mesh.stop();
});

const send = (path, input, headers = {}) =>
  fetch(`${origin}/api/${path}`, {
    method: 'POST',
    headers,
    body: Buffer.isBuffer(input) ? input : JSON.stringify(input),
  });
const challenge = async () => (await (await fetch(`${origin}/api/hello`)).json()).challenge;
const statusWith = async (headers) => (await send('page', { panel: 'more' }, headers)).status;

async function startPairing(...words) {
  let printed = '';
  const sink = {
    write(text) {
      printed += text;
    },
  };
  const argv = ['--socket', attic.client.path, 'ui', 'pair', ...words];
  const env = { HOME: join(mesh.folder, 'home') };
  const ended = runProgram(robonetProgram, {
    argv,
    env,
    stdout: sink,
    stderr: sink,
    signal: new AbortController().signal,
  });
  return { code: await eventually(() => /#pair=(\S+)/.exec(printed)[1]), ended: ended.then(() => printed) };
}

async function pair(...words) {
  const { code, ended } = await startPairing(...words);
  const keys = await createKey();
  const offer = await offerOf(keys, code);
  await send('pair', offer);
  expect(await ended).toContain('Paired');
  return signIn(keys, offer, code);
}

async function signIn(keys, offer, code) {
  const headers = await loginHeaders(keys, await challenge());
  const post = async (path, input) => (await send(path, input, headers)).json();
  const buttons = async (route) =>
    (await post('page', route)).blocks
      .flatMap((block) => block.rows ?? block.cards ?? block.notices ?? [block])
      .flatMap(({ actions = [] }) => actions);
  const press = async (route, label, values = {}, onPlan = vi.fn()) => {
    const { id } = (await buttons(route)).find((button) => button.label === label);
    const preview = await post('preview', { route, id, values });
    await onPlan(preview);
    return follow(await post('action', { route, id, values, plan: preview.id }));
  };
  const follow = async (state) => {
    while (state.job) {
      const signed =
        state.sign && (await crypto.subtle.sign('Ed25519', keys.privateKey, Buffer.from(state.sign, 'base64url')));
      state = await post('job', { job: state.job, signature: signed && Buffer.from(signed).toString('base64url') });
    }
    return state;
  };
  const platform = attic.platform('ui');
  return {
    code,
    keys,
    key: hex(parsePublicKey(offer.key)),
    headers,
    post,
    buttons,
    press,
    follow,
    api: new DeviceSession(platform, new Devices(platform), offer.key).client,
  };
}

test('a code pairs one device, and only one that has seen it', async () => {
  const keys = await createKey();
  expect((await send('pair', await offerOf(keys, manager.code))).status).toBe(422);
  const { code, ended } = await startPairing('other');
  await send('pair', {
    ...(await offerOf(keys, 'another code')),
    id: createHash('sha256').update(code).digest('base64url'),
  });
  expect(await ended).toContain('has not seen the code');
  expect(await statusWith(await loginHeaders(keys, await challenge()))).toBe(401);
  expect((await attic.robonet(['ui', 'devices'])).out).toMatch(/phone +manager/);
});

test("a login needs the device's signature of a fresh challenge of this node, from the page's origin", async () => {
  const issued = await challenge();
  expect(await statusWith(manager.headers)).toBe(200);
  expect(await statusWith({ 'robonet-session': manager.headers['robonet-session'] })).toBe(401);
  expect(await statusWith(await loginHeaders({ ...manager.keys, privateKey: admin.keys.privateKey }, issued))).toBe(
    401,
  );
  expect(await statusWith(await loginHeaders(manager.keys, { ...issued, text: `9${issued.text}` }))).toBe(401);
  expect(await statusWith({ ...manager.headers, origin: 'https://notes.local' })).toBe(403);
  const lifetime = vi.spyOn(UI_LIMITS, 'loginMs', 'get').mockReturnValue(0);
  expect(await statusWith(manager.headers)).toBe(401);
  lifetime.mockRestore();
});

test("an admin's phone pairs a device by a typed code", async () => {
  const keys = await createKey();
  const type = async ({ code }) =>
    send('pair', await offerOf(keys, formatCode(lettersOf(code.toLowerCase().replaceAll('-', ' ')))));
  const outcome = await admin.press(
    { panel: 'devices' },
    'Pair a device',
    { name: "Kim's phone", role: 'viewer' },
    type,
  );
  expect(outcome).toEqual({ message: 'Kims-phone is paired.' });
  expect(await statusWith(await loginHeaders(keys, await challenge()))).toBe(200);
  expect(await manager.buttons({ panel: 'devices' })).toEqual([]);
  expect((await attic.robonet(['operator', 'revoke', 'tablet', '--dry-run'])).out).toContain('revoke Kims-phone');
  await attic.robonet(['operator', 'revoke', 'Kims-phone']);
});

test('a printed code pairs a new admin until it is revoked', async () => {
  const onPlan = vi.fn();
  await admin.press({ panel: 'devices' }, 'Print a sign-in code', {}, onPlan);
  const [[{ code }]] = onPlan.mock.calls;
  const keysOf = async (typed) => keyOfCode(typed, await (await send('recovery-keys', {})).json());
  expect(await keysOf(`${code}0`)).toBeUndefined();
  const printed = await signIn(await keysOf(code), { key: recoveryKeyOf(code) });
  await printed.post('sign-out', {});

  const { key } = await offerOf(await createKey(), code);
  expect((await manager.post('recover', { key })).error.message).toContain('needs the role admin');
  expect(await printed.follow(await printed.post('recover', { key }))).toEqual({
    message: 'recovered-phone is paired.',
  });
  for (const name of ['printed-code', 'recovered-phone']) await attic.robonet(['operator', 'revoke', name]);
  expect(await statusWith(printed.headers)).toBe(401);
});

test('with a domain, pairing uses it and needs no certificate', async () => {
  const links = ['https://home.example.org', 'https://home.local'];
  const url = await pageAddress({ call: async (method) => (method === 'ui.status' ? { url: links[1] } : [{ links }]) });
  expect(pairingSteps(url)).toEqual([expect.stringContaining(`open ${links[0]} and type`)]);
});

test.each([
  ['https://home.local', 401],
  ['https://192.168.1.5', 401],
  ['http://home.local', 403],
  ['https://notes.local', 403],
  ['https://192.168.1.5:8443', 403],
  ['https://192.0.2.1', 403],
])('a page from %s that is not signed in gets status %i', async (from, status) => {
  const response = await send('page', { panel: 'more' }, { origin: from });
  expect(response.status).toBe(status);
  expect(response.headers.get('access-control-allow-origin')).toBe(status === 403 ? null : from);
});

test("a device's key cannot be exported", async () => {
  await expect(crypto.subtle.exportKey('pkcs8', manager.keys.privateKey)).rejects.toThrow('not extractable');
});

test("a button's id is of no use to a lesser role, or after the app has changed", async () => {
  const route = { panel: 'nodes' };
  const { id } = (await admin.buttons(route)).find(({ label }) => label === 'Create an invitation');
  expect((await manager.post('preview', { route, id })).error.message).toContain('has changed');

  const apply = (word) =>
    attic.client.call('services.apply', { name: 'raced', spec: { command: [word], replicas: 0 } });
  await apply('true');
  const start = { route: { panel: 'apps', item: 'raced' } };
  start.id = (await manager.buttons(start.route)).find(({ label }) => label === 'Start').id;
  const { id: plan } = await manager.post('preview', start);
  await apply('false');
  expect((await manager.post('action', { ...start, plan })).message).toContain('changed');
});

test('a new comment is saved, and a dialog that was opened earlier cannot overwrite it', async () => {
  const archive = join(mesh.folder, 'image.tar');
  writeFileSync(archive, await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }));
  attic.platform('apps').announce({ skills: [CONTAINERS_SKILL] });
  await attic.robonet(['image', 'push', archive]);
  const compose = 'services: {web: {image: "localhost/tiny:1"}}\nx-robonet: {replicas: 0}\n';
  await admin.press({ panel: 'apps' }, 'Paste a Compose file', { 'app name': 'notes', 'compose.yaml': compose });
  const route = { panel: 'apps', item: 'notes', section: 'settings' };
  const { id } = (await manager.buttons(route)).find(({ label }) => label === 'Compose file');
  const preview = (text) => manager.post('preview', { route, id, values: { 'compose.yaml': text } });
  expect((await preview(compose)).steps).toEqual([]);
  expect((await preview(`${compose}# one`)).steps).toEqual(['This will save compose.yaml, and restart nothing.']);
  expect((await preview(`${compose}# one`)).differences[0].lines.at(-1)).toBe('+# one');

  const files = { 'compose.yaml': `${compose}# two` };
  await manager.press(route, 'Compose file', files);
  expect((await attic.client.call('services.source', { name: 'notes' })).source.files).toEqual(files);
  expect((await preview(`${compose}# one`)).error.message).toContain('has changed');
});

test('a manager calls only the admin methods that can be undone', async () => {
  await expect(manager.api.call('services.restart', { name: 'none' })).rejects.toThrow(/no service/);
  for (const method of ['invite', 'objects.key', 'volumes.remove', 'services.exec', 'approvals.endorse', 'catalog.add'])
    await expect(manager.api.call(method, {}), method).rejects.toThrow('needs the role admin');
  expect(await attic.client.call('approvals.operators', {})).toContainEqual(
    expect.objectContaining({ name: 'phone', role: 'user' }),
  );
});

test('a file goes up in parts, comes down as an attachment, and is undeleted', async () => {
  const content = randomBytes(300_000);
  const target = { name: 'a "b" ü.html', upload: 'a'.repeat(32) };
  const step = (query, body) => manager.post(`upload?${new URLSearchParams({ ...target, ...query })}`, body);
  await step({ step: 'begin' }, Buffer.alloc(0));
  await manager.post('upload-complete', { ...target, parts: [await step({ step: 'part', number: 1 }, content)] });
  await manager.press({ panel: 'files' }, 'Delete');
  await manager.press({ panel: 'deleted' }, 'Undelete');
  const response = await fetch(`${origin}/${(await manager.press({ panel: 'files' }, 'Download')).url}`);
  expect(decodeURIComponent(response.headers.get('content-disposition'))).toBe(
    `attachment; filename*=UTF-8''${target.name}`,
  );
  expect(content.equals(await response.bytes())).toBe(true);
  expect((await fetch(`${origin}/download/unknown`)).status).toBe(404);
});

test('a viewer gets no buttons, cannot upload, and has no access after signing out', async () => {
  const viewer = await pair('hall', '--role', 'viewer');
  for (const panel of ['apps', 'catalog', 'files', 'nodes', 'devices'])
    expect(await viewer.buttons({ panel })).toEqual([]);
  expect((await viewer.post('upload?step=put&name=x', Buffer.from('x'))).error.message).toContain('hall is a viewer');
  await viewer.post('sign-out', {});
  expect(await statusWith(viewer.headers)).toBe(401);
});

test("a manager's grant waits even on the only voter, until an admin device signs it", async () => {
  const spec = { command: ['true'], replicas: 0, grant: { write: ['/srv'] } };
  await manager.api.call('services.deploy', { name: 'reader', target: { kind: 'spec', spec } });
  await eventually(async () => expect((await attic.robonet(['events'])).out).toContain('manual approval is needed'));
  const [{ id: request }] = attic.node.status().approvals;
  expect((await manager.post('page', { panel: 'approvals' })).blocks[0].notices).toMatchObject([
    {
      text: 'phone (via attic) wants to install the service reader.',
      effects: [expect.stringContaining('/srv')],
      actions: [{ label: 'Withdraw' }],
    },
  ]);
  await admin.press({ panel: 'approvals' }, 'Approve');
  await eventually(async () =>
    expect(await attic.client.call('request', { request })).toMatchObject({ phase: 'done', operators: ['tablet'] }),
  );
});

test("a manager reads the reason of an admin device's denial", async () => {
  const spec = { command: ['true'], replicas: 0, grant: { write: ['/etc'] } };
  await manager.api.call('services.deploy', { name: 'writer', target: { kind: 'spec', spec } });
  await eventually(() => admin.press({ panel: 'approvals' }, 'Deny', { reason: 'not /etc' }));
  const textOn = async (device) => JSON.stringify((await device.post('page', { panel: 'approvals' })).blocks);
  await eventually(async () =>
    expect(await textOn(manager)).toMatch(/request to install the service writer was denied by tablet.*not \/etc/),
  );
  expect(await textOn(admin)).not.toContain('was denied');
});

test('an invalid app name is refused without advice for the terminal', async () => {
  const { error } = await manager.press({ panel: 'apps' }, 'Paste a Compose file', { 'app name': 'Fotos für Oma' });
  expect(error.next).toContain('letters a to z');
});

test('a manager rolls a service back, removes it and reinstalls it', async () => {
  for (const seconds of ['1', '2'])
    await attic.client.call('services.apply', { name: 'nap', spec: { command: ['sleep', seconds], replicas: 0 } });
  expect(await manager.press({ panel: 'apps', item: 'nap', section: 'settings' }, 'Roll back')).toEqual({
    message: 'nap is stopped.',
  });
  expect(await manager.press({ panel: 'apps', item: 'nap' }, 'Remove')).toMatchObject({ message: 'Removed nap.' });
  await manager.press({ panel: 'catalog' }, 'Reinstall');
  expect(await attic.client.call('services.list', { name: 'nap' })).toMatchObject([
    { spec: { command: ['sleep', '1'] } },
  ]);
});

test("another node restarts a protected app's container for a manager, but for no other user and no workflow", async () => {
  const phone = { kind: 'operator', name: 'phone', node: 'another', role: 'user', key: manager.key };
  const restartAs = (principal) =>
    attic
      .platform('services')
      .as(principal)
      .rpc.call(attic.node.status().self.aid, 'services.restart-here', { name: 'reader' });
  for (const other of [{ key: '0'.repeat(64) }, { via: 'workflow nightly' }])
    await expect(restartAs({ ...phone, ...other })).rejects.toThrow('only an admin');
  await expect(restartAs({ ...phone, role: 'viewer' })).rejects.toThrow('may only view');
  // The handler runs, and finds no replica.
  await expect(restartAs(phone)).rejects.toMatchObject({ code: 'RN-SERVICE-002' });
});

test('a revoked device loses its login and its download links', async () => {
  const { url } = await manager.press({ panel: 'files' }, 'Download');
  expect(await attic.robonet(['operator', 'revoke', 'phone'])).toMatchObject({ code: 0 });
  expect(await statusWith(manager.headers)).toBe(401);
  expect((await fetch(`${origin}/${url}`)).ok).toBe(false);
});

test("a revoked device's apps may still run and are reported, except for a grant that it approved itself", async () => {
  const lost = await pair('lost', '--role', 'admin', '--yes');
  const spec = { command: ['true'], replicas: 0 };
  await lost.api.call('services.apply', { name: 'plain', spec });
  await lost.api.call('services.apply', { name: 'granted', spec: { ...spec, grant: { write: ['/srv'] } } });
  await eventually(() => attic.client.call('services.list', { name: 'granted' }));
  const { out } = await attic.robonet(['operator', 'revoke', 'lost', '--json']);
  expect(JSON.parse(out).dependants.filter(({ ends }) => ends)).toMatchObject([{ what: 'service granted' }]);

  const reported = async () =>
    (await attic.client.call('status', {})).problems
      .flatMap(({ text }) => /^(\w+) was last changed/.exec(text)?.[1] ?? [])
      .sort();
  await eventually(async () => expect(await reported()).toEqual(['nap', 'plain', 'reader']));
  expect(await admin.press({ panel: 'apps', item: 'nap' }, 'Take over')).toEqual({ message: 'nap is stopped.' });
  await eventually(async () => expect(await reported()).toEqual(['plain', 'reader']));
});

test('the name stays reserved while a device holds a key under it', async () => {
  await expect(attic.client.call('ui.enable', { name: 'other' })).rejects.toThrow('devices are paired with home.local');
  await attic.robonet(['ui', 'disable', '--json']);
  await eventually(() => expect(published).toEqual({ name: 'home' }));
  await admin.post('sign-out', {});
  await attic.robonet(['ui', 'disable']);
  await eventually(() => expect(published).toBeUndefined());
});

test.each([
  ['drain', { node: 'a', isOver: false }, null, [{ node: 'a', isOver: true }]],
  ['volumes.dismiss', { volume: 'wiki', more: ['db'] }, null, [{ volume: 'wiki', more: ['db'] }]],
  ['services.deploy', { name: 'wiki', target: { kind: 'stop' } }, null, [{ name: 'wiki', target: { kind: 'stop' } }]],
  ['volumes.take-over-from', { node: 'a' }, 'shed', []],
  ['config.change', { rollBackTo: 3, edits: [{ key: 'tasks' }] }, null, [{ rollBackTo: 3 }]],
  ['config.change', { edits: [{ node: 'a', key: 'tasks', value: 'edge' }] }, null, []],
  ['answer', { request: 'abcd', approves: true }, null, []],
  ['bar', { node: 'a' }, null, []],
  ['constructor', {}, null, []],
])(
  'a reported remedy becomes a button only with a method and fields that the page knows: %s',
  (method, input, node, inputs) => {
    const problems = [{ severity: 'warning', text: '', next: '', remedies: [{ method, input, node }] }];
    const [{ actions }] = problemNotices(attic.client, { problems });
    expect(actions.map((action) => action.input)).toEqual(inputs);
  },
);
