/** What an owner types for other nodes stays off a remote device's card, and what is meant for the device works there. */
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { Fault } from '#core/errors/fault.ts';
import { IMAGE } from '../app.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import { inFeature, joinAsRemote, revealedBy } from '../remote-device.ts';
import type { Scenario } from '../world.ts';

const textsOf = (name, release = 'first') =>
  Object.fromEntries(
    ['variable', 'command', 'config'].map((part) => [`${part} of ${name}`, `${release}-${part}-${name}`]),
  );

async function deploy(world, name, node, release = 'first', hasData = false) {
  const folder = `${SHARED_FOLDER}/${name}`;
  mkdirSync(folder, { recursive: true });
  writeFileSync(
    `${folder}/compose.yaml`,
    `services:
  web:
    image: ${IMAGE}
    restart: unless-stopped
    command: [serve, ${release}-command-${name}]
    environment: {PASSWORD: ${release}-variable-${name}}
    healthcheck: {test: [CMD, 'true'], interval: 3s}
    configs: [settings]
${hasData ? '    volumes: [data:/data]\nvolumes: {data: {}}' : ''}
configs: {settings: {content: ${release}-config-${name}}}
x-robonet: {on: [${node}]}
`,
  );
  await world.must(`app up ${folder} --yes`);
  return textsOf(name, release);
}

const passwordOn = (machine, app) => machine.programs(app)[0]?.context.environment.PASSWORD;
const requestOn = (machine, request) => inFeature(machine, 'approvals', ({ node }) => node.highRiskRequest(request));

/** Requests a feature's operation with the text in its input. The voter's own request counts as its approval. */
async function requestRun(machine, node, text) {
  const operation = { name: 'tasks.revoke-skill', input: { skill: text }, nodes: [node], reason: `reason-${text}` };
  return inFeature(machine, 'tasks', ({ approvals }) => approvals.request(operation));
}

async function plantAtHome(world) {
  const [a] = world.machines;
  writeFileSync(
    `${SHARED_FOLDER}/alerts.yaml`,
    `receivers: [{webhook: 'https://hooks.example/address-of-hook'}]
rules: [{name: busy, when: cpu > 90, for: 10m, summary: summary-of-rule}]`,
  );
  await world.must(`alerts apply ${SHARED_FOLDER}/alerts.yaml`);
  await world.must('kv put door value-of-door');
  await world.must('config set tasks_per_user 3 --reason reason-of-setting --yes');
  await world.must(`backup run ${BACKUP}-target --on a --every 1d --system-disk`);
  await requestRun(a, 'a', 'approved-command');
  const texts = ['address-of-hook', 'summary-of-rule', 'value-of-door', 'reason-of-setting', 'backup-target'];
  const commands = ['approved-command', 'cancelled-command', 'denied-command', 'reason-of-denial'];
  return {
    ...(await deploy(world, 'vault', 'a')),
    ...Object.fromEntries([...texts, ...commands].map((text) => [text, text])),
  };
}

export const scenarios: Record<string, Scenario> = {
  async "a device that joins later reads its own apps and commands, and not another node's"(world) {
    await Owner.setUp(world, 2, 0);
    const [a, member] = world.machines;
    const atHome = await plantAtHome(world);
    const cancelled = await requestRun(member, 'a', 'cancelled-command');
    await inFeature(member, 'tasks', ({ node }) => node.approvals.cancel(cancelled));
    const denied = await requestRun(member, 'a', 'denied-command');
    await sleep(1_000);
    await a.api('answer', { request: denied, approves: false, reason: 'reason-of-denial' });
    const cabin = await joinAsRemote(world, await world.addMachine());
    const shed = await joinAsRemote(world, await world.addMachine());
    const ofCabin = await deploy(world, 'meter', 'c');
    const request = await requestRun(a, 'c', 'command-for-cabin');
    await sleep(5_000);
    assert.equal(passwordOn(cabin, 'meter'), 'first-variable-meter');
    assert.match((await requestOn(cabin, request)).what, /command-for-cabin on c/);
    assert.equal((await requestOn(a, request)).phase, 'done');
    assert.match((await requestOn(shed, request)).what, /encrypted for other nodes/);
    assert.match(await world.must('audit --json'), /cancelled-command on a.*reason-of-denial/s);

    assert.match((await world.robonet('kv get door', cabin)).err, /needs a grant.*read-kv=yes/s);
    for (const name of ['c', 'd']) await world.must(`node label ${name} read-kv=yes --yes`);
    assert.equal((await world.must('kv get door', cabin)).trim(), 'value-of-door');
    await world.must('kv put door second-value');
    assert.match(await world.must('kv watch door --after 0 --count 2', shed), /second-value/);
    await sleep(60_000);
    const { rules } = await inFeature(
      cabin,
      'alerts',
      ({ store }) => store.local.get('trusted/settings/current').value,
    );
    assert.equal(rules[0].when.threshold, 90);
    assert.match(await world.must('alerts rules', cabin), /Receivers: not readable on this node/);
    assert.doesNotMatch((await world.robonet('status --json', cabin)).out, /ALERT_RECEIVER_MISSING|STORE_KEY_MISSING/);
    const planted = { ...atHome, ...ofCabin, command: 'command-for-cabin', kv: 'second-value' };
    assert.deepEqual(await revealedBy(shed, planted), []);
    assert.deepEqual(await revealedBy(cabin, { ...atHome, ...ofCabin, kv: planted.kv }), Object.keys(ofCabin));

    const ofOthers = ['services/trusted/definitions/meter', 'alerts/trusted/settings/current'];
    await inFeature(shed, 'services', async ({ rpc, node }) => {
      const responses = [await rpc.call('a', 'services.app-keys', { revision: 0, held: [], wasMember: false })];
      for (const key of ofOthers) responses.push(await rpc.call('a', 'members.lend-keys', { key, revision: 0 }));
      for (const { keys } of responses) await node.keys.change({ added: keys, lifetime: 'lent' });
      assert.equal(node.store.withheld('services/trusted/definitions/').length, 2);
      assert.doesNotMatch(Buffer.from(node.store.local.get(ofOthers[1]).value).toString(), /address-of-hook/);
    });
  },

  async 'a marked member reads nothing new, and a device keeps its app while the new key is on its way'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, marked] = world.machines;
    const device = await joinAsRemote(world, await world.addMachine());
    await deploy(world, 'meter', 'c');
    const [program] = device.programs('meter');
    await world.must('node remote b --yes');
    const planted = await plantAtHome(world);
    assert.deepEqual(await revealedBy(marked, planted), []);

    // The same records, written under the key that follows the mark. The voter then gives the device no keys.
    await inFeature(a, 'services', async ({ node, store }) => {
      const { export: exportKeys } = node.keys;
      node.keys.export = () => {
        throw new Fault('RN-MESH-023', 'not now');
      };
      for (const key of ['trusted/definitions/meter', 'trusted/placements/meter'])
        await store.put(key, store.local.get(key).value);
      await sleep(20_000);
      node.keys.export = exportKeys;
    });
    assert.equal(device.programs('meter')[0], program);
    await deploy(world, 'meter', 'c', 'second');
    assert.equal(passwordOn(device, 'meter'), 'second-variable-meter');

    await deploy(world, 'meter', 'a', 'second');
    const keptScopes = () => inFeature(device, 'services', ({ node }) => node.keys.keptScopes());
    assert(await world.until(async () => device.programs('meter').length + (await keptScopes()).length === 0));
    await world.must('node remote b --undo --yes');
    assert(await world.until(async () => (await world.must('app list', marked)).includes('vault')));
  },

  async 'a device runs the check of a staged change, and reads shared values without the main site'(world) {
    await Owner.setUp(world, 1, 0);
    const [a] = world.machines;
    const device = await joinAsRemote(world, await world.addMachine());
    await world.robonet('config set tasks_per_user 2 --canary b --check /no/such-check --yes');
    const { value } = await inFeature(
      device,
      'config',
      ({ store }) => store.local.list('approved/changes/').entries[0],
    );
    assert.equal(value.rollout.check, '/no/such-check');

    await deploy(world, 'meter', 'b');
    await world.must('node label b read-kv=yes --yes');
    await world.must('kv put remote/pump on');
    await world.must('kv put door shut');
    await sleep(5_000);
    a.powerCut();
    await sleep(90_000);
    assert.equal((await world.must('kv get door --local', device)).trim(), 'shut');

    device.powerCut();
    device.powerOn();
    assert(await world.until(async () => passwordOn(device, 'meter') === 'first-variable-meter'));
    await sleep(120_000);
    assert.equal(passwordOn(device, 'meter'), 'first-variable-meter');
    assert.equal((await world.must('kv get remote/pump --local', device)).trim(), 'on');
    for (const command of ['kv get door --local', 'kv list --local'])
      assert.match((await world.robonet(command, device)).err, /"door" exists, but is encrypted.*remote\//s);
    assert.doesNotMatch((await world.robonet('status', device)).out, /voters repair` on b/);
    assert.match((await world.robonet('kv get do --local', device)).err, /there is no key/);
  },

  async 'a device neither stores the target of a failed backup nor says that none is set up'(world) {
    await Owner.setUp(world, 1, 0);
    const [a] = world.machines;
    const device = await joinAsRemote(world, await world.addMachine());
    await deploy(world, 'meter', 'b', 'first', true);
    await world.must(`backup run ${BACKUP} --on a --every 1d --system-disk`);
    await world.robonet('backup run /mnt/unmounted-target --on a --every 1d');
    assert(
      await world.until(async () => (await world.robonet('alerts')).out.includes('backup-failed'), 600_000, 20_000),
    );
    await sleep(60_000);
    assert.deepEqual(await revealedBy(device, { target: 'unmounted-target' }), []);

    a.powerCut();
    device.powerCut();
    device.powerOn();
    await sleep(120_000);
    assert.doesNotMatch((await world.robonet('status --json', device)).out, /BACKUP_MISSING/);
    const { out } = await world.robonet('status --verbose', device);
    assert.doesNotMatch(out, /no backup/);
    assert.match(out, /this node cannot read the records of backups/);
    const list = await world.robonet('backup list', device);
    assert.equal(list.code, 75, list.out + list.err);
    await assert.rejects(device.api('backups.apps'), /needs a voter/);
    a.powerOn();
    await sleep(120_000);
    assert.match((await world.robonet('backup list', device)).err, /may not read the records of backups/);
    assert.match((await world.robonet('status --verbose')).out, /meter: backed up/);
    await world.must('node label b read-backups=yes --yes');
    await sleep(120_000);
    assert.match((await world.robonet('status --verbose', device)).out, /meter: backed up/);
  },

  async 'a voter that has lost its keys says so, deletes nothing, and gets them back from a member'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, member] = world.machines;
    await deploy(world, 'vault', 'a');
    await world.must('kv put door shut');
    await sleep(5_000);
    member.powerCut();
    await inFeature(a, 'kv', ({ stateDirectory }) => {
      for (const name of ['log-keys', 'log-keys.copy']) rmSync(`${stateDirectory}/${name}`);
    });
    await a.stopAgent();
    a.startAgent();
    await sleep(120_000);
    const isReported = async () => (await world.robonet('status --json')).out.includes('STORE_KEY_MISSING');
    assert(await isReported());
    for (const command of ['kv get door', 'image prune --yes'])
      assert.match((await world.robonet(command)).err, /lacks the key to decrypt/, command);
    const backup = await world.robonet(`backup run ${BACKUP}`, a);
    assert.notEqual(backup.code, 0);
    assert.match(backup.out + backup.err, /lacks the key to decrypt/);
    assert.equal(passwordOn(a, 'vault'), 'first-variable-vault');

    member.powerOn();
    assert(await world.until(async () => !(await isReported()), 300_000, 20_000));
    assert.equal((await world.must('kv get door')).trim(), 'shut');
  },
};
