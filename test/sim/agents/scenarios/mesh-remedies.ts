/** The first remedies of the problems of nodes, voters, rights and automation. Each world has several in turn. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { pack } from '#agent/platform/codec/payload.ts';
import { DAY, MINUTE } from '#core/time/time.ts';
import { inject } from '../faults.ts';
import { awaitProblem, followFirstRemedy, problemsOf, solve, solveInTurn } from '../first-remedy.ts';
import type { SimMachine } from '../machine.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import { inFeature } from '../remote-device.ts';
import type { Scenario, World } from '../world.ts';
import { changeKey } from './revocation.ts';

const STATE = '/var/lib/robonet';
const WEBHOOK = 'http://10.77.0.10:8080/';
/** A workflow with an admin step. */
const TIDY = { name: 'tidy', triggers: [{ cron: '0 3 * * *' }], steps: { one: { call: 'images.prune' } } };

/** Writes a file of the owner, and returns its path. */
function file(name: string, text: string): string {
  mkdirSync(join(SHARED_FOLDER, name, '..'), { recursive: true });
  writeFileSync(join(SHARED_FOLDER, name), text);
  return join(SHARED_FOLDER, name);
}

/** Makes a record look as a release without authors has stored it. */
function removeAuthor(machine: SimMachine, feature: string, key: string): Promise<unknown> {
  return inFeature(machine, feature, ({ store }) => {
    const { author: _author, ...value } = store.local.get(key).value;
    return store.put(key, value);
  });
}

async function invite(world: World, ...flags: string[]): Promise<void> {
  const token = (await world.must(['invite', ...flags])).trim().split('\n').at(-1);
  await (await world.addMachine()).api('join', { mode: 'token', token });
}

/** Stands for a cause that the scenario has brought about already. */
const present = () => Promise.resolve();

export const scenarios: Record<string, Scenario> = {
  async 'the first remedies work for the problems of one node'(world) {
    await Owner.setUp(world, 1, 0);
    const [a] = world.machines;
    await solveInTurn(world, {
      ALERT_SILENCE: () => world.must('alerts silence --for 30d --yes'),
      ALERT_FIRING: () =>
        world.must(
          `alerts apply ${file('alerts.yaml', 'rules: [{name: busy, when: nodes_up > 0, for: 1s, severity: warning}]')}`,
        ),
      BACKEND_UNREACHABLE: () => world.must('name add printer --port 631 --on a --yes'),
      WORKFLOW_APPROVAL: () =>
        world.must(`workflow run ${file('ask.yaml', 'name: ask\nsteps: {wait: {approval: "Go on?"}}')} --detach`),
      async SCHEDULE_TELLS() {
        await world.must(['do', 'every minute tell me if any disk is more than 1% full', '--yes']);
      },
      async WORKFLOW_NO_AUTHOR() {
        await world.must(`workflow apply ${file('tidy.yaml', JSON.stringify(TIDY))} --yes`);
        await removeAuthor(a, 'workflows', 'trusted/saved/tidy');
      },
      async ALERT_RULES_NO_AUTHOR() {
        createServer((_, response) => response.end()).listen(8080);
        await world.must(`secret set hook --on a --file ${file('token', 'quince')}`);
        await world.must(`alerts apply ${file('alerts.yaml', `receivers: [{webhook: "${WEBHOOK}", secret: hook}]`)}`);
        await removeAuthor(a, 'alerts', 'trusted/settings/current');
        await a.stopAgent();
        rmSync(join(a.root, STATE, 'features/alerts/inherited-settings.json'));
        a.startAgent();
      },
      async SERVICE_UNADOPTED() {
        await world.must('service run web --secret TOKEN=hook --yes -- serve');
        await removeAuthor(a, 'services', 'trusted/definitions/web');
      },
      // The simulator has no sandbox for plugins, so this one is stored directly, and runs on no node.
      PLUGIN_DISABLED: () =>
        inFeature(a, 'plugins', async ({ store }) => {
          const queries = { greeting: { columns: { text: 'text' } } };
          const manifest = { name: 'greet', version: '0.1.0', tier: 3, main: 'main.js', queries };
          const releases = [{ digest: '0'.repeat(64), manifest, signer: null }];
          await store.put('trusted/greet', { id: '0'.repeat(16), releases, nodes: [] });
          const { revision } = await store.get('trusted/greet');
          await store.put('disabled/greet', { revision, reason: 'it kept crashing' });
        }),
      async STRIKER_DOWN() {
        const server = createServer((_, response) =>
          response.end(JSON.stringify({ data: [{ id: 'small' }], choices: [{ message: { content: 'ok' } }] })),
        ).listen(8081);
        await world.must(`forge add ${world.main.host.address}:8081 --on a`);
        server.close();
        server.closeAllConnections();
      },
      async CARD_SILENT() {
        await world.must(['invite', '--label', 'Raspberry Pi card for shed', '--expires', '1d']);
        await sleep(10 * MINUTE);
      },
      async STATE_DEGRADED() {
        const cut = inject(world, 'power-cut', a, 1_000);
        writeFileSync(join(a.root, STATE, 'incarnation.a'), 'damaged');
        await cut;
        await sleep(30_000);
        world.faults.begin([a]);
      },
      async PACKAGE_UPDATE_FAILED() {
        Object.assign(a.system, { protection: 'full', repository: [{ name: 'sample', breaks: 'dpkg' }] });
        await world.robonet('update-packages --on a');
        return () => Object.assign(a.system, { repository: [{ name: 'corrected' }] });
      },
      async AUTOUPDATE_FAILED() {
        a.system.repository = [{ name: 'other', breaks: 'dpkg' }];
        await world.robonet('auto-update nodes --now --yes');
        return () => Object.assign(a.system, { repository: [{ name: 'corrected again' }] });
      },
    });
  },

  async 'the first remedies work after the key of an admin is revoked'(world) {
    await Owner.setUp(world, 1, 0);
    createServer((_, response) => response.end()).listen(8080);
    await world.must(`alerts apply ${file('alerts.yaml', `receivers: [{webhook: "${WEBHOOK}"}]`)}`);
    await world.must('store s3');
    await world.must('worker start primes --all --yes -- ./factor {}');
    await world.must(`operator revoke ${await changeKey(world)} --yes`);
    await solveInTurn(world, {
      ALERT_RECEIVERS_SUSPENDED: present,
      S3_CREDENTIALS_ENDED: present,
      POOL_WORKERS_SUSPENDED: present,
    });
  },

  async 'the first remedies work for the problems of a second node'(world) {
    await Owner.setUp(world, 2, 0);
    const [, b] = world.machines;
    await solveInTurn(world, {
      async WORKFLOW_TIED_TO_NODE() {
        await b.apiWithoutKey('workflows.apply', { definition: TIDY });
        await world.must('config set class edge --node b --yes');
      },
      async CONFIG_ROLLOUT() {
        await world.must('config set class server --node b --yes');
        void world.robonet('config set log_level debug --node b --soak 10m --yes');
      },
      async TRUST_FROZEN() {
        const folder = join(b.root, STATE);
        world.faults.begin([b]);
        await b.shutDown();
        cpSync(folder, `${folder}.copy`, { recursive: true });
        b.powerOn();
        await sleep(10_000);
        await b.shutDown();
        rmSync(folder, { recursive: true });
        renameSync(`${folder}.copy`, folder);
        const outage = inject(world, 'unplug', b, 90_000);
        b.powerOn();
        await outage;
      },
    });
    await b.apiWithoutKey('status.accept', { code: 'ALERT_RECEIVER_MISSING' });
    await solve(world, 'COMMAND_PENDING', b);
    await invite(world, '--unattended');
    await solve(world, 'NEWCOMER_UNCONFIRMED');
  },

  async 'the first remedies work for an invited node and a banned one'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    await world.must('https local');
    await world.must('store s3');
    await solveInTurn(world, {
      PROXY_LIMITED: () => invite(world),
      async S3_CREDENTIALS() {
        // It gets the certificate's key from a proxy, and none of the secrets.
        const c = await world.addMachine();
        assert(await owner.join(c));
        await sleep(20_000);
        owner.discard(c);
        await sleep(30_000);
        await world.must('node bar c --reason stolen --yes');
      },
      CERTIFICATE_EXPOSED: present,
      async CERTIFICATE_EXPIRING() {
        world.machines[0].wallOffsetMs += 3_640 * DAY;
      },
    });
  },

  async 'the first remedy works when Sentinel has restricted a node'(world) {
    await Owner.setUp(world, 3, 0);
    const [, , c] = world.machines;
    world.faults.begin([c]);
    const callUnknownMethods = ({ node }) => {
      for (const name of ['a', 'b'])
        for (let count = 0; count < 30; count++)
          node
            .request(name, 'rpc.member', pack(['id', `unknown.${count}`, {}, 5_000, 'id']), 5_000)
            .catch(() => undefined);
    };
    const isRestricted = async () => (await problemsOf(world, c)).some(({ code }) => code === 'SENTINEL_RESTRICTED');
    await world.until(() => c.inAgent(callUnknownMethods).then(isRestricted), MINUTE, 2_000);
    const problem = await awaitProblem(world, 'SENTINEL_RESTRICTED', c);
    // The advice sends the owner to another node.
    await followFirstRemedy(world, problem);
    assert(await world.until(async () => !(await isRestricted()), MINUTE, 2_000));
  },

  async 'the first remedy works when one voter is dead and another is damaged'(world) {
    const owner = await Owner.setUp(world, 3, 0);
    const [a, b, c] = world.machines;
    world.faults.begin(world.machines);
    owner.discard(c);
    for (const machine of [a, b]) machine.powerCut();
    const ledger = join(b.root, STATE, 'ledger.journal');
    const bytes = readFileSync(ledger);
    writeFileSync(ledger, bytes.fill(0, bytes.length >> 1, (bytes.length >> 1) + 8));
    for (const machine of [a, b]) machine.powerOn();
    await sleep(MINUTE);
    await solve(world, 'QUORUM_STALLED', a);
  },

  async 'the first remedy works when the logs of two nodes have diverged'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    const ledger = join(a.root, STATE, 'ledger.journal');
    const writeUntilSnapshot = (value: string) =>
      inFeature(a, 'kv', async ({ store }) => {
        for (let count = 0; count < 1_000; count++) await store.put('key', value);
      });
    world.faults.begin(world.machines);
    cpSync(ledger, `${ledger}.copy`);
    await writeUntilSnapshot('first');
    await sleep(5_000);
    for (const machine of [a, b]) await machine.shutDown();
    renameSync(`${ledger}.copy`, ledger);
    a.powerOn();
    await sleep(60_000);
    await writeUntilSnapshot('second');
    b.powerOn();
    await solve(world, 'LEDGER_FORKED', a);
  },

  async 'the first remedies work when voters return after a quorum repair'(world) {
    await Owner.setUp(world, 3, 0);
    const [a, b, c] = world.machines;
    world.faults.begin(world.machines);
    for (const machine of [a, b]) machine.powerCut();
    await sleep(40_000);
    const { id } = JSON.parse(await world.must('voters repair --dry-run --json', c));
    await world.must(`voters repair --confirm ${id}`, c);
    a.powerOn();
    await solve(world, 'REPAIR_OFFERED', a);
    b.powerOn();
    await solve(world, 'REPAIR_UNFOLLOWED', c);
  },

  async 'the first remedy works when a node has missed a change of voters'(world) {
    const owner = await Owner.setUp(world, 2, 0);
    const [a] = world.machines;
    await world.must('voters add b');
    const c = await world.addMachine();
    assert(await owner.join(c));
    await sleep(10_000);
    world.faults.begin(world.machines);
    c.powerCut();
    await sleep(20_000);
    await world.must('leave --yes', a);
    owner.discard(a);
    c.powerOn();
    await solve(world, 'LOG_BEHIND', c);
  },
};
