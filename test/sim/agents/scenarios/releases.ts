/** A published release reaches every node. A machine's executable is its version number here. */
import assert from 'node:assert/strict';
import { createPrivateKey, createPublicKey, hash, randomBytes, sign } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { pack } from 'tar-stream';
import { EXECUTABLE } from '#agent/features/maintenance/update/install/executable.ts';
import { trialText } from '#agent/features/maintenance/update/install/trial-file.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { solve, solveInTurn } from '../first-remedy.ts';
import { interrupted, onEachSize } from '../interruption.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { currentProcess } from '../os/processes.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import { HOUR, MINUTE } from '#core/time/time.ts';
import { RETURNED_NAME } from '#provisioner/plan/gate.ts';
import { GlobalApp } from '../global-app.ts';
import { addRelayedDevice, interruptRegularly } from '../remote-device.ts';

const ARCHIVE = `${SHARED_FOLDER}/robonet-update.tar`;
const PKCS8_ED25519 = '302e020100300506032b657004220420';

/** Writes the release's archive, and returns its files. */
async function publish(version: string, executable = 'elf'): Promise<Record<string, string>> {
  const key = createPrivateKey({
    key: Buffer.from(PKCS8_ED25519 + '07'.repeat(32), 'hex'),
    format: 'der',
    type: 'pkcs8',
  });
  const line = (form, bytes) => Buffer.concat([Buffer.from(`${form}key-id-1`), bytes]).toString('base64');
  const signatureOf = (text) => {
    const signature = sign(null, hash('blake2b512', text, 'buffer'), key);
    return `untrusted comment: \n${line('ED', signature)}\ntrusted comment: \n${sign(null, signature, key).toString('base64')}\n`;
  };
  const publicKey = Buffer.from(createPublicKey(key).export({ format: 'jwk' }).x, 'base64url');
  globalThis.ROBONET_PUBLISHER = JSON.stringify({ url: '', keys: [line('Ed', publicKey)], formerKeys: [] });
  const agent = {
    arch: process.arch,
    file: 'agent',
    bytes: executable.length,
    digest: hash('blake2b512', executable),
    signatures: [signatureOf(executable)],
  };
  const manifest = JSON.stringify({
    product: 'robonet',
    version,
    build: buildIdentity.build,
    agents: [agent],
    files: [],
  });
  const files = { 'manifest.json': manifest, 'manifest.json.minisig': signatureOf(manifest), agent: executable };
  const archive = pack();
  for (const [name, text] of Object.entries(files)) archive.entry({ name }, text);
  archive.finalize();
  writeFileSync(ARCHIVE, Buffer.concat(await Array.fromAsync(archive)));
  return files;
}

/** Why no executable can be replaced. */
let refusal: Error | undefined;

/** Returns the function that undoes it. */
function fakeExecutables(
  world: World,
  onReplace = (_machine) => undefined,
  whileStopped = async () => undefined,
  firstVersion = buildIdentity.version,
): () => void {
  const { linux } = EXECUTABLE;
  const { version: realVersion } = buildIdentity;
  const from = { ...buildIdentity, version: firstVersion };
  const installed = new Map();
  const get = () => {
    const { version = from.version, by } = installed.get(currentProcess().host) ?? {};
    return by === currentProcess() ? from.version : version;
  };
  Object.defineProperty(buildIdentity, 'version', { get });
  const restart = (by) =>
    void world.main.run(async () => {
      await sleep(1_000);
      if (by.isKilled) return;
      const end = world.faults.begin([by.host]);
      await by.host.stopAgent();
      await whileStopped();
      by.host.startAgent();
      await world.until(() => by.host.agent !== undefined);
      end();
    });
  EXECUTABLE.linux = () => ({
    checkReplaceable() {
      if (refusal !== undefined) throw refusal;
    },
    replace({ offer, expected }) {
      const by = currentProcess();
      installed.set(by.host, { version: offer.version, by });
      writeFileSync('/var/lib/robonet/trial', trialText({ from, to: offer, expected }));
      by.host.onFatal = (error) => {
        assert.equal(error.code, 'RN-AGENT-025', error.stack);
        world.history.note(error.message);
        renameSync('/var/lib/robonet/trial', `/var/lib/robonet/${RETURNED_NAME}`);
        installed.delete(by.host);
        restart(currentProcess());
      };
      onReplace(by.host);
      restart(by);
    },
  });
  return () => {
    EXECUTABLE.linux = linux;
    refusal = undefined;
    Object.defineProperty(buildIdentity, 'version', { value: realVersion, writable: true });
    delete globalThis.ROBONET_PUBLISHER;
  };
}

async function rollOut(world: World, nodes: number, kind: string): Promise<void> {
  const undo = fakeExecutables(world);
  try {
    await Owner.setUp(world, nodes, 1);
    await publish('9.0.0');
    await interrupted(world, `update start ${ARCHIVE} --yes`, { kind });
    const status = () => world.machines[0].api('update.status');
    await world.until(async () => (await status())?.rollout.state === 'done', 600_000, 5_000);
    const { rollout, nodes: states } = await status();
    assert.equal(rollout.state, 'done', JSON.stringify(states));
    assert.deepEqual(
      states.map(({ version }) => version),
      Array(nodes).fill('9.0.0'),
    );
    assert(await world.until(() => world.serves(world.apps[0])));
  } finally {
    undo();
  }
}

/** The link is poor during the download, and down from the device's first restart until `outage` resolves. */
async function rollOutToDevice(world: World, outage: () => Promise<void>, trialsExpected: number): Promise<void> {
  await Owner.setUp(world, 2, 0);
  const { device, site } = await addRelayedDevice(world);
  const app = Object.assign(new GlobalApp(world), { settings: 'on: [c]', writeMs: Infinity });
  assert.equal((await app.deploy()).code, 0);
  const endInterruptions = interruptRegularly(site);
  let trials = 0;
  const undo = fakeExecutables(world, (machine) => {
    if (machine === device) trials += 1;
  });
  try {
    await publish('9.0.0', randomBytes(1_000_000).toString('hex'));
    void world.robonet(`update start ${ARCHIVE} --yes`);
    const status = () => world.machines[0].api('update.status');
    assert(await world.until(() => trials > 0, 600_000), JSON.stringify(await status()));
    endInterruptions();
    site.isUp = false;
    await outage();
    assert.equal(app.releases(), '-,-,1');
    site.isUp = true;
    const isDone = async () => (await status()).rollout.state === 'done';
    assert(await world.until(isDone, 400_000, 5_000), JSON.stringify(await status()));
    assert.equal(trials, trialsExpected);
  } finally {
    undo();
  }
}

export const scenarios: Record<string, Scenario> = {
  ...onEachSize('update.install', (world, nodes) => rollOut(world, nodes, 'update.install')),
  ...onEachSize('update.release', (world, nodes) => rollOut(world, nodes, 'update.release'), { quick: 2 }),

  async 'a release and scheduled packages take turns with the voters'(world) {
    await Owner.setUp(world, 3, 0);
    world.faults.begin(world.machines);
    for (const { system } of world.machines)
      Object.assign(system, { protection: 'full', repository: [{ name: 'linux', needsReboot: true }] });
    const isUpdatingPackages = ({ system }) => system.state !== 'none';
    const overlaps = [];
    const undo = fakeExecutables(world, (machine) => {
      for (const other of world.machines.filter(isUpdatingPackages)) overlaps.push([machine.name, other.name]);
    });
    try {
      await publish('9.0.0');
      // The release begins with another voter.
      void world.robonet('auto-update nodes --on c --now --yes');
      assert(await world.until(() => world.machines.some(isUpdatingPackages), MINUTE, 100));
      void world.robonet(`update start ${ARCHIVE} --yes`);
      const hasPackages = ({ system }) => system.installed.length === 1 && system.state === 'none';
      const hasRelease = async () => (await world.terminal()?.api('update.status'))?.rollout?.state === 'done';
      const isDone = async () => world.machines.some(hasPackages) && (await hasRelease());
      const hasEnded = await world.until(isDone, 30 * MINUTE, 5_000);
      assert.deepEqual(overlaps, []);
      assert(hasEnded, (await world.robonet('operations')).out);
    } finally {
      undo();
    }
  },

  async 'another voter continues a rollout whose node is lost (long)'(world) {
    const undo = fakeExecutables(world);
    try {
      await Owner.setUp(world, 4, 0);
      await publish('9.0.0');
      const options = { kind: 'update.release', failsOver: true };
      const { operation } = await interrupted(world, `update start ${ARCHIVE} --yes`, options);
      assert.deepEqual([operation.state, operation.canMove], ['done', true]);
    } finally {
      undo();
    }
  },

  async 'a dead canary is reported, and then passed over'(world) {
    world.patienceMs = 15 * MINUTE;
    const replaced = [];
    const undo = fakeExecutables(world, (machine) => {
      replaced.push(machine.name);
      if (replaced.length > 1) return;
      world.faults.begin([machine]);
      void world.main.run(() => sleep(0).then(() => machine.powerCut()));
    });
    try {
      await Owner.setUp(world, 2, 0);
      await publish('9.0.0');
      const started = world.robonet(`update start ${ARCHIVE} --yes`);
      assert(await world.until(() => replaced.length > 0));
      await sleep(MINUTE);
      assert.match((await world.robonet('status --verbose')).out, /b went offline while it installed roboNet 9/);
      assert.deepEqual(replaced, ['b']);
      assert.equal((await started).code, EXIT.partlyFailed);
      assert.deepEqual(replaced, ['b', 'a']);
    } finally {
      undo();
    }
  },

  async 'a release whose file is gone is reported, and `operations` cancels its rollout for good'(world) {
    const replaced = [];
    const undo = fakeExecutables(world, ({ name }) => void replaced.push(name));
    try {
      await Owner.setUp(world, 1, 0);
      const [a] = world.machines;
      const release = a.locks.take(null, 'backup', () => true);
      await publish('9.0.0');
      const started = world.robonet(`update start ${ARCHIVE} --yes`);
      assert(await world.until(async () => (await a.api('update.status')).rollout !== null));
      await world.must('store rm robonet-releases/robonet-update.tar');
      release();
      await sleep(MINUTE);
      assert.match((await world.robonet('status --verbose')).out, /a cannot install roboNet 9.0.0: .*cannot be read/);
      const { id } = (await a.api('operations.list')).find(({ kind }) => kind === 'update.release');
      await world.must(`operations cancel ${id} --yes`);
      assert.equal((await started).code, EXIT.failed);
      await sleep(MINUTE);
      assert.equal((await a.api('update.status')).cancelled, '9.0.0');
      assert.equal((await a.api('operations.list')).filter(({ kind }) => kind === 'update.release').length, 1);
      assert.deepEqual(replaced, []);
    } finally {
      undo();
    }
  },

  async 'the first remedies work when releases are found, delayed or skipped'(world) {
    const undo = fakeExecutables(world, undefined, undefined, '0.1.0');
    try {
      await Owner.setUp(world, 1, 0);
      const address = `http://${world.main.host.address}:8080`;
      let files = {};
      createServer(({ url }, response) => {
        const text = files[url.slice(1)];
        response.writeHead(text === undefined ? 404 : 200).end(text);
      }).listen(8080);
      const follow = () => world.robonet(`update follow ${address} --report-only --yes`);
      const settle = () =>
        world.until(
          async () => (await world.terminal()?.api('update.status'))?.rollout?.state === 'done',
          10 * MINUTE,
          10_000,
        );
      const refuseUpdate = (error) => {
        refusal = error;
        void world.robonet(`update start ${address} --yes`);
        return () => {
          refusal = undefined;
        };
      };
      await solveInTurn(world, {
        async RELEASE_CHECK_FAILING() {
          await publish('9.0.0');
          await follow();
        },
        async AGENT_TOO_OLD() {
          files = await publish('8.0.0');
          await follow();
        },
        async RELEASE_AVAILABLE() {
          assert(await settle());
          files = await publish('9.0.0');
          await follow();
        },
        async UPDATE_DELAYED() {
          assert(await settle());
          files = await publish('9.1.0');
          return refuseUpdate(new Error('the disk is busy'));
        },
        async UPDATE_SKIPPED() {
          assert(await settle());
          files = await publish('9.2.0');
          return refuseUpdate(new Fault(ERROR_CODE.cannotSelfUpdate, 'this agent is not installed as a service'));
        },
      });
    } finally {
      undo();
    }
  },

  async 'a held node delays no other, and gets the release when its hold ends'(world) {
    world.patienceMs = 15 * MINUTE;
    const replaced = [];
    const undo = fakeExecutables(world, ({ name }) => void replaced.push(name));
    try {
      await Owner.setUp(world, 2, 0);
      const [a, b] = world.machines;
      const release = b.locks.take(null, 'motors', () => true);
      await publish('9.0.0');
      const started = world.robonet(`update start ${ARCHIVE} --yes`, a);
      await sleep(3 * MINUTE);
      assert.deepEqual(replaced, ['a']);
      release();
      assert.equal((await started).code, 0);
      assert.deepEqual(replaced, ['a', 'b']);
    } finally {
      undo();
    }
  },

  async 'the owner is told to leave a node on while it restarts for a release, but not for long'(world) {
    await Owner.setUp(world, 2, 0);
    const reports = [];
    const undo = fakeExecutables(world, undefined, async () => {
      for (const afterMs of [10_000, 180_000]) {
        await sleep(afterMs);
        reports.push((await world.machines[0].api('status')).problems.find(({ code }) => code === 'NODE_DOWN').next);
      }
    });
    try {
      await publish('9.0.0');
      void world.robonet(`update start ${ARCHIVE} --yes`);
      assert(await world.until(() => reports.length === 2, 400_000));
      assert.match(reports[0], /leave it switched on/);
      assert.match(reports[1], /Power it on/);
      await world.robonet('update cancel --yes');
    } finally {
      undo();
    }
  },

  async 'a release is uploaded while a node is off, and cancelling its trial rolls it back'(world) {
    const undo = fakeExecutables(world);
    try {
      await Owner.setUp(world, 2, 1);
      const [a, b] = world.machines;
      const end = world.faults.begin([b]);
      await b.stopAgent();
      await publish('9.0.0');
      void world.robonet(`update start ${ARCHIVE} --yes`);
      const own = async () => (await a.api('update.status'))?.nodes.find(({ name }) => name === a.name);
      assert(await world.until(async () => (await own())?.version === '9.0.0'));
      b.startAgent();
      end();
      const { id } = (await a.api('operations.list')).find(({ kind }) => kind === 'update.install');
      assert.equal((await world.robonet(`operations cancel ${id} --yes`)).code, 0);
      assert(await world.until(async () => (await own())?.state === 'failed', 200_000, 5_000));
      assert.match((await own()).detail, /rolled back: it was cancelled/);
      await solve(world, 'UPDATE_STOPPED');
    } finally {
      undo();
    }
  },

  async 'a rollout that is started again still waits for the trial of its canary'(world) {
    const replaced = [];
    const undo = fakeExecutables(world, ({ name }) => void replaced.push(name));
    try {
      await Owner.setUp(world, 2, 0);
      await publish('9.0.0');
      void world.robonet(`update start ${ARCHIVE} --yes`);
      assert(await world.until(() => replaced.length > 0));
      await sleep(10_000);
      const repeated = world.robonet(`update start ${ARCHIVE} --yes`);
      await sleep(40_000);
      assert.deepEqual(replaced, ['b']);
      assert.equal((await repeated).code, 0);
      assert.deepEqual(replaced, ['b', 'a']);
    } finally {
      undo();
    }
  },

  'a relayed device keeps a release although its link drops during the trial (long)': (world) =>
    rollOutToDevice(world, () => sleep(150_000), 1),

  'a relayed device that stays cut off undoes the release, and later tries again (long)': (world) =>
    rollOutToDevice(
      world,
      async () => {
        await sleep(90_000);
        await world.skip(HOUR);
        await sleep(30_000);
      },
      2,
    ),
};
