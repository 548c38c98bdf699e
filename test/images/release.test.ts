/** The whole folder that `npm run release` has made, on a LAN server, and nothing from the checkout. */
import { copyFile, mkdtemp, readFile, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { MANIFEST_NAME } from '#agent/features/maintenance/update/public/manifest.ts';
import { maintainerIn } from '../kit/release-folder.ts';
import { runChecked, startCommand } from '../lan/lab/command.ts';
import { waitFor } from '../lan/lab/wait-for.ts';
import { statusOf } from '../lan/stage/documents.ts';
import { PHONE_HOST, PhoneOwner, press } from '../lan/stage/first-card.ts';
import { useLan } from '../lan/stage/lan.ts';
import { changed } from '../lan/stage/releases.ts';
import { IMAGES, RELEASE_URL, serveAddresses } from './boards.ts';
import { Machine } from './machine.ts';

const STEP_MS = 1_500_000;
const FIRST = maintainerIn(IMAGES).folder;
const AGENT = 'robonet-linux-x64.gz';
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

async function publishSecond(version) {
  const build = 'b'.repeat(manifest.build.length);
  const agent = changed(gunzipSync(await readFile(join(FIRST, AGENT))), [
    [manifest.build, build],
    [manifest.version, version],
  ]);
  for (const name of ['release.key', 'release.pub']) await copyFile(join(IMAGES, name), join(top, name));
  await maintainerIn(top).publish(version, { build, files: { [AGENT]: gzipSync(agent, { level: 1 }) } });
}

test('kind release: a host without Node installs roboNet, and provisions another', { timeout: STEP_MS }, async () => {
  const laptop = await lan.lab.addHost({ name: 'laptop', ownsKey: true, programs: { wget: '/usr/bin/busybox' } });
  const blank = await lan.lab.addHost({ name: 'blank', kind: 'booted' });
  onTestFinished(async () => void (await Promise.all([laptop.powerCut(), blank.powerCut()])));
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
  machine.powerOn();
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
