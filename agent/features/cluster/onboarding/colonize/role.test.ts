/** The colonize role with real agents. A stand-in replaces the provisioner, so nothing scans this machine's LAN. */
import childProcess from 'node:child_process';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { hideFromAgents, replaceBuiltins } from '#test/kit/builtins.ts';
import { runRobonet } from '#test/kit/command-line.ts';
import { addOperator } from '#test/kit/operators.ts';
import { startUi } from '#test/kit/ui.ts';
import { isConfirmedByRole } from '../public/confirmation.ts';

const HOST_KEY = `SHA256:${'k+/'.repeat(14)}A`;
const ROUTE = { panel: 'new-machines' };
let mesh, a, b, card, ui, line;
/** The command lines with which the provisioner was started. */
const starts = [];
const events = () => join(mesh.folder, 'events');

hideFromAgents('systemd');
replaceBuiltins(childProcess, (real) => ({
  spawn(program, words, options) {
    const at = words.indexOf('ROBONET_COLONIZE_ROLE=1');
    if (at < 0) return real.spawn(program, words, options);
    starts.push(words);
    writeFileSync(events(), '');
    return real.spawn(program, [...words.slice(0, at), 'tail', '-n+1', '-f', events()], options);
  },
}));

const viewOf = ({ name }) => a.node.status().nodes.find((node) => node.name === name);
const isConfirmed = (agent) => isConfirmedByRole(a.platform('onboarding'), viewOf(agent));
const fileOf = (option) => readFileSync(starts.at(-1)[starts.at(-1).indexOf(option) + 1], 'utf8');
const problemsOf = async (code) => (await a.client.call('status', {})).problems.filter((each) => each.code === code);
const page = async () => (await ui.post('page', ROUTE)).blocks;

function report(name, event, more) {
  const machine = {
    event,
    name,
    address: `192.0.2.${name.length}`,
    mac: name,
    maker: null,
    text: event,
    outcome: null,
  };
  appendFileSync(events(), `${JSON.stringify({ ...machine, ...more })}\n`);
}

async function press(label, values = {}) {
  const buttons = (await page()).flatMap((block) =>
    [block, ...(block.cards ?? [])].flatMap(({ actions = [] }) => actions),
  );
  const { id } = buttons.find((button) => button.label === label);
  const { id: plan } = await ui.post('preview', { route: ROUTE, id, values });
  let state = await ui.post('action', { route: ROUTE, id, values, plan });
  while (state.job) state = await ui.post('job', { job: state.job });
  expect(state.error).toBeUndefined();
  return state;
}

beforeAll(async () => {
  mesh = await startAgents(['a', 'b', 'card']);
  [a, b, card] = mesh.agents;
  ui = await startUi(['--socket', a.client.path], { HOME: join(mesh.folder, 'home') });
});
afterAll(async () => {
  await ui.stop();
  await mesh.stop();
});

test('the page turns the role on, and shows a key line whose secret is in no view, log or stored key', async () => {
  ({ code: line } = await press('Turn on', { user: ' owner ', password: 'pass word' }));
  expect(line).toMatch(/^ssh-ed25519 \S+ [a-z0-9-]{45}$/);
  await eventually(() => expect(fileOf('--card-key')).toBe(line));
  expect(starts.at(-1).join(' ')).toContain('--policy prepared --accept-new --user owner --sudo-password-file -');
  expect(await (await a.platform('onboarding').use('secrets')).read('colonize.sudo', 'test')).toBe('pass word');
  expect((await press('Show the key line')).code).toBe(line);
  expect((await a.robonet(['colonize'])).out).toContain(`\n${line}\n`);
  const stored = a.node.store.local.list('').entries.map(({ value }) => Buffer.from(value).toString('latin1'));
  const visible = [await page(), await a.client.call('onboarding.role', {}), a.logged, stored, starts];
  expect(JSON.stringify(visible)).not.toMatch(new RegExp(`${line.slice(-32)}|pass word`));
});

test('only an admin sees the key line, also through a node that lacks the key', async () => {
  const { out } = await runRobonet(b.client.path, ['colonize'], undefined, { HOME: join(mesh.folder, 'keyless') });
  expect(out).toContain('only an admin may see the key line');
  expect(out).not.toContain('ssh-ed25519');
  const asked = b.platform('onboarding').rpc.call(viewOf(a).aid, 'onboarding.own-key-line', {});
  await expect(asked).rejects.toThrow('only an admin');
  const keyLineFor = async (role) => {
    const operator = await addOperator(mesh, role, role);
    return b
      .platform('onboarding')
      .as(await operator.signedOn(1))
      .api.call('onboarding.key-line', {});
  };
  await expect(keyLineFor('user')).rejects.toThrow('admin');
  expect(await keyLineFor('admin')).toEqual({ line });
});

test('a machine is confirmed only if it has proved itself, and the page shows its progress', async () => {
  report('card', 'step', { step: 'join-mesh', progress: 0.5 });
  await eventually(async () => expect(JSON.stringify(await page())).toContain('joining the mesh'));
  report('b', 'adopted', { outcome: { fingerprint: viewOf(b).fingerprint, isProven: false } });
  report('card', 'adopted', { outcome: { fingerprint: viewOf(card).fingerprint, isProven: true } });
  await eventually(async () => expect(JSON.stringify(await page())).toContain('it has joined, and is confirmed'));
  expect([card, b].map(isConfirmed)).toEqual([true, false]);
});

test('an obstacle is reported with its cause, and a machine that refuses the login raises nothing', async () => {
  const failed = (code, message, isProven) => ({ outcome: { error: { code, message }, isProven } });
  report('router', 'refused', failed('RN-PROV-006', 'refused', false));
  report('porch', 'refused', failed('RN-PROV-021', 'installing Podman failed: no route to deb.debian.org', true));
  await eventually(async () =>
    expect(await problemsOf('COLONIZE_FAILED')).toMatchObject([
      { severity: 'warning', text: expect.stringContaining('no route to deb.debian.org') },
    ]),
  );
});

test('a machine without a proof is listed, and one button hands its host key to the provisioner', async () => {
  report('kitchen', 'refused', { outcome: { error: { code: 'RN-PROV-059', message: '' }, hostKey: HOST_KEY } });
  await eventually(async () => expect((await problemsOf('NEWCOMER_UNCONFIRMED'))[0].next).toContain(HOST_KEY));
  expect(fileOf('--confirmed-hosts')).toBe('');
  expect((await a.robonet(['colonize', 'confirm', `SHA256:${'A'.repeat(43)}`])).err).toContain('no listed machine');
  await press('Confirm');
  await eventually(() => expect(fileOf('--confirmed-hosts')).toBe(`${HOST_KEY}\n`));
});

test('replacing the key line and ending the role keep the confirmed nodes, and the replaced line never returns', async () => {
  const { code: next } = await press('Replace the key line');
  expect(
    next
      .split(' ')
      .slice(1)
      .filter((part) => line.includes(part)),
  ).toEqual([]);
  await eventually(() => expect([fileOf('--card-key'), fileOf('--confirmed-hosts')]).toEqual([next, '']));
  await press('Turn off');
  expect([card, b].map(isConfirmed)).toEqual([true, false]);
  expect(await a.client.call('secrets.list', {})).toEqual([]);
  expect((await press('Turn on', { user: 'pi' })).code).toBe(next);
});

test('a key line that a removed node knew proves nothing until it is replaced', async () => {
  const lineProblems = () => problemsOf('KEY_LINE_EXPOSED');
  const { code: known } = await press('Show the key line');
  await a.robonet(['voters', 'add', 'b', '--yes']);
  await eventually(async () => expect((await a.client.call('onboarding.role', {})).standbys).toContain('b'));
  await a.robonet(['voters', 'remove', 'b', '--yes']);
  await eventually(() => expect(viewOf(b).voter).toBe(false));
  expect(await lineProblems()).toEqual([]);
  await b.stop();
  const { code, out, err } = await a.robonet(['node', 'forget', 'b', '--yes']);
  expect(code, err).toBe(0);
  expect(out + err).toContain('b knows the key line');
  await eventually(() => expect(starts.at(-1)).not.toContain('--card-key'));
  await eventually(async () => expect((await lineProblems())[0].text).toContain('b knew the key line'));
  expect((await a.robonet(['colonize'])).out).not.toContain(known);
  const { code: next } = await press('Replace the key line');
  await eventually(() => expect(fileOf('--card-key')).toBe(next));
  expect(isConfirmed(card)).toBe(true);
  await eventually(async () => expect(await lineProblems()).toEqual([]));
});
