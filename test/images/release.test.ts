/** The whole folder that `npm run release` has made, on a LAN server, and nothing from the checkout. */
import { copyFile, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { ARCHIVE_NAME, MANIFEST_NAME } from '#agent/features/maintenance/update/public/manifest.ts';
import { maintainerIn } from '../kit/release-folder.ts';
import { runChecked, startCommand } from '../lan/lab/command.ts';
import { waitFor } from '../lan/lab/wait-for.ts';
import { nodesOf, robonetOk, statusOf } from '../lan/stage/documents.ts';
import { PHONE_HOST, PhoneOwner, press } from '../lan/stage/first-card.ts';
import { useLan } from '../lan/stage/lan.ts';
import { found, invite, waitForMembers } from '../lan/stage/mesh.ts';
import { changed } from '../lan/stage/releases.ts';
import { IMAGES, RELEASE_URL, serveAddresses } from './boards.ts';
import { containerBase } from './container-base.ts';
import { Machine } from './machine.ts';

const STEP_MS = 1_500_000;
const FIRST = maintainerIn(IMAGES).folder;
let top, manifest, servers;

const lan = useLan(
  () => [PHONE_HOST],
  async () => {
    manifest = JSON.parse(await readFile(join(FIRST, MANIFEST_NAME), 'utf8'));
    top = await mkdtemp('/var/tmp/robonet-release-');
    await symlink(FIRST, maintainerIn(top).folder);
    const httpd = ['busybox', 'httpd', '-f', '-p', new URL(RELEASE_URL).host, '-h', top];
    servers = [await serveAddresses(lan.lab.bridge, top), startCommand(httpd, { timeoutMs: 4 * STEP_MS })];
  },
);

afterAll(async () => {
  for (const { child } of servers) child.kill();
  await rm(top, { recursive: true });
});

const agentIn = async (file) => gunzipSync(await readFile(join(FIRST, file)));

async function publishSecond(version) {
  const build = 'b'.repeat(manifest.build.length);
  const files = {};
  for (const { file } of manifest.agents) {
    const agent = changed(await agentIn(file), [
      [manifest.build, build],
      [manifest.version, version],
    ]);
    files[file] = gzipSync(agent, { level: 1 });
  }
  for (const name of ['release.key', 'release.pub']) await copyFile(join(IMAGES, name), join(top, name));
  await maintainerIn(top).publish(version, { build, files });
}

test('kind release: a host without Node installs roboNet, and provisions another', { timeout: STEP_MS }, async () => {
  const laptop = await lan.lab.addHost({ name: 'laptop', ownsKey: true, programs: { wget: '/usr/bin/busybox' } });
  const blank = await lan.lab.addHost({ name: 'blank', kind: 'booted' });
  onTestFinished(async () => {
    await Promise.all([laptop.powerCut(), blank.powerCut()]);
  });
  expect((await laptop.run(['bash', '-c', 'command -v node robonet provision'])).stdout).toBe('');
  const script = `wget -qO- ${RELEASE_URL}install.sh | sh
    provision --found office admin@${blank.address} --accept-new --yes`;
  await laptop.check(['sh', '-ec', script], { timeoutMs: STEP_MS });
  const { version, build } = manifest;
  expect(await statusOf(blank)).toMatchObject({ mesh: { name: 'office' }, agent: { version, build } });
});

test('kind release: the PC image is claimed, and updated from the page', { timeout: 3 * STEP_MS }, async () => {
  const disk = join(top, 'pc.img');
  const download = `busybox wget -Y off -qO- ${RELEASE_URL}robonet-mini-pc.img.xz | xz -d >${disk}`;
  await runChecked(['sh', '-ec', download], { timeoutMs: STEP_MS });
  const hardware = { mac: '3c:d9:2b:00:00:04', bridge: lan.lab.bridge, cardSize: '16G', memoryMebibytes: 2_048 };
  const machine = await Machine.make({ name: 'pc', kind: 'bios', disk, ...hardware }, join(top, 'pc'));
  const owner = new PhoneOwner(lan.host('phone'), 600_000);
  onTestFinished(async ({ task }) => {
    if (task.result.state === 'fail') process.stderr.write(`${machine.evidence()}\n${await owner.evidence()}`);
    await owner.close();
    await machine.remove();
  });
  await machine.powerOn();
  await publishSecond('9.0.0');
  await machine.shows(/set up at http/, STEP_MS);
  const setup = await owner.open('http://robonet.local');
  await press(setup, 'Start a new mesh');
  const page = await owner.becomeAdmin(setup);

  await page.goto('https://home.local/#/releases');
  await press(page, 'Update roboNet');
  const dialog = page.getByRole('dialog');
  expect(await dialog.getByLabel('Address of the release').inputValue()).toBe(RELEASE_URL);
  await press(dialog, 'Show the plan');
  await press(dialog, 'Update');
  expect(await owner.outcome(page)).toContain('The update has started');
  // The button returns when the rollout has ended.
  await waitFor('the update is done', { withinMs: STEP_MS, everyMs: 5_000 }, async () => {
    const text = await page.locator('main').innerText();
    return /Installed\s+9\.0\.0/.test(text) && text.includes('Update roboNet');
  });
});

test('kind release: a late ARM node follows an x86 node from one uploaded file', { timeout: STEP_MS }, async () => {
  const [pc, pi] = await lan.lab.addHosts(['x64', 'arm64'].map((name) => ({ name, kind: 'booted' })));
  const libraries = ['./usr/lib/aarch64-linux-gnu', './usr/lib/ld-linux-aarch64.so.1'];
  await runChecked(['tar', '-xf', await containerBase('arm64'), '-C', pi.path('/'), ...libraries]);
  // Only the executable is emulated, and the kernel would name the real processor.
  await pi.check([
    'sh',
    '-ec',
    `echo aarch64 >/etc/arch; cd /etc/systemd/system; mkdir robonet.service.d
    printf '[Service]\\nBindReadOnlyPaths=/etc/arch:/proc/sys/kernel/arch\\n' >robonet.service.d/arch.conf`,
  ]);
  const patiently = { timeoutMs: STEP_MS };
  for (const host of [pc, pi]) {
    const agent = await agentIn(`robonet-linux-${host.name}.gz`);
    await writeFile(host.path('/usr/local/bin/robonet'), agent, { mode: 0o755 });
    await host.check(['robonet', 'agent', 'install'], patiently);
  }
  await found(pc);
  await pi.check(['robonet', 'join', '--token-file', '-'], { stdin: await invite(pc), ...patiently });
  await waitForMembers(pc, ['x64', 'arm64']);
  await pi.shutDown();

  await publishSecond('9.0.0');
  const { folder } = maintainerIn(top);
  await copyFile(join(folder, ARCHIVE_NAME), pc.path(`/root/${ARCHIVE_NAME}`));
  await rm(folder, { recursive: true });
  const started = await pc.run(['robonet', 'update', 'start', `/root/${ARCHIVE_NAME}`, '--yes'], patiently);
  expect(started).toMatchObject({ code: 2, stdout: expect.stringMatching(/^x64 +9\.0\.0 +current/m) });

  await pi.powerOn();
  const { value } = await waitFor('the update ends', { withinMs: 600_000, everyMs: 5_000 }, async () => {
    const status = await robonetOk(pc, ['update', 'status']);
    expect(status.rollout.state, JSON.stringify(status.nodes)).toMatch(/done|stopped/);
    return status;
  });
  const current = { version: '9.0.0', state: 'current', detail: '' };
  expect(value.nodes).toMatchObject([current, current]);
  expect((await nodesOf(pc)).map(({ capabilities }) => capabilities.arch).toSorted()).toEqual(['arm64', 'x64']);
});
