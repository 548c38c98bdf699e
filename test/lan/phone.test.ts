/** A household that uses only phones, from the checklist to the restore of the lost mesh. */
import { hash, randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, test, vi } from 'vitest';
import { accessibilityViolations, DESKTOP, openPage, PHONE, tabTo } from '#test/kit/browser.ts';
import { runChecked } from './lab/command.ts';
import { LAB_DIRECTORY } from './lab/outer-namespace.ts';
import { waitFor } from './lab/wait-for.ts';
import { blankNode, provision, sh, siteHosts, startS3 } from './stage/backup-site.ts';
import { closeAfterConfirmation } from './stage/closed-tab.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { launchPhone } from './stage/phone.ts';
import { upkeepSteps } from './stage/phone-upkeep.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';
import { UsbDisk } from './stage/usb-disk.ts';

vi.setConfig({ testTimeout: 900_000, hookTimeout: 900_000 });
const MARKUP = '<img src=x onerror=alert(1)>';
/** Playwright adds this style for a screenshot in Firefox, and the page's policy refuses it. */
const SCREENSHOT_STYLE = hash('sha256', 'body {}', 'base64');
const SITE = join(LAB_DIRECTORY, 'site');
/** Serves the catalogue, and takes alerts. */
const SERVER = `http.createServer((request, response) => {
  if (request.method === 'POST') return request.on('data', (data) => console.log(String(data))).on('end', () => response.end('{}'));
  response.setHeader('content-type', 'image/svg+xml').end(fs.readFileSync('${SITE}' + request.url));
}).listen(8000)`;
// It serves every greeting that it has been started with, and its password.
const notes = (tag, site) => `services:
  web:
    image: localhost/tiny:${tag}
    restart: unless-stopped
    command:
      - sh
      - -c
      - |
        cd /data; busybox mkdir -p cgi-bin; echo $$ADMIN_PASSWORD >password
        (echo '#!/bin/sh'; echo 'echo mistake >>/data/index.html; echo') >cgi-bin/mistake; busybox chmod +x cgi-bin/*
        grep -qs $$GREETING index.html || echo $$GREETING >>index.html
        echo started; exec httpd -f -p 8080
    environment: {GREETING: hello, ADMIN_PASSWORD: casaos}
    ports: ['8081:8080']
    volumes: ['/DATA/AppData/$AppID/data:/data', '/DATA/AppData/$AppID/config:/config']
  helper:
    image: localhost/tiny:1
    command: [sh, -c, 'trap exit TERM; echo helping; sleep 9999 & wait']
x-casaos: {title: Notes, tagline: '${MARKUP}', port_map: '8081', category: Office, icon: '${site}/icon.svg'}
`;
const eventually = async (what, look) => (await waitFor(what, { withinMs: 180_000, everyMs: 1_000 }, look)).value;
/** The device in hand. */
let page;
/** On several nodes, the owner closes the tab after each confirmation. */
let closesTab = false;
/** The message of the action whose tab is closing. */
let unwatched;
const dialog = () => page.getByRole('dialog');
const click = (name, within = page) => within.getByRole('button', { name, exact: true }).first().click();
const follow = (name) => page.getByRole('link', { name }).first().click();
const section = (name) => page.getByRole('navigation', { name: 'Sections' }).getByRole('link', { name }).click();
const shows = (text, within = page) => within.getByText(text).first().waitFor({ timeout: 180_000 });
const visit = async (route, on = page) => {
  await on.evaluate(`location.hash = '#/${route}'`);
  await on.evaluate('new Promise(requestAnimationFrame)');
  await on.locator('.blocks').waitFor({ state: 'attached' });
};

// `SCREENSHOTS=FOLDER` saves the pages, to look at them.
async function inspect(name) {
  if (process.env.SCREENSHOTS)
    await page.screenshot({
      path: join(process.env.SCREENSHOTS, `${name}.png`),
      fullPage: (await dialog().count()) === 0,
    });
  const messages = await page.locator('.notice p, .empty, .preview, .note').allInnerTexts();
  expect.soft(messages.join('\n'), name).not.toMatch(/\s--[a-z]|ROBONET_|\b(?:services|volumes|backups)\.[a-z]/);
  expect.soft(await accessibilityViolations(page), name).toEqual([]);
  expect
    .soft(await page.evaluate('document.documentElement.scrollWidth'), name)
    .toBeLessThanOrEqual(page.viewportSize().width);
}

async function confirm(button) {
  if (closesTab) unwatched = closeAfterConfirmation(page);
  await click(button, dialog());
}

/** With `staysOpen`, the owner has more to do in the tab. */
async function confirmPlan(button, name = button, { staysOpen = false } = {}) {
  await dialog().getByRole('group', { name: 'Plan' }).waitFor();
  expect.soft(await dialog().innerText()).not.toMatch(/`|\d{13}|services\.\w/);
  await inspect(`plan-${name}`);
  await (staysOpen ? click(button, dialog()) : confirm(button));
}

async function reports(text) {
  const message = await unwatched;
  unwatched = undefined;
  if (message !== undefined) return expect(message).toMatch(text);
  const outcome = page.locator('.toast .notice:not(.active)');
  expect(await outcome.innerText({ timeout: 240_000 })).toMatch(text);
  await click('Dismiss', outcome);
}

async function fill(values) {
  for (const [label, value] of Object.entries(values)) await page.getByLabel(new RegExp(`^${label}`)).fill(value);
}

async function useDevice(device, route) {
  // An idle page would keep polling.
  await page?.goto('about:blank');
  page = device;
  // In a window without the focus, Firefox presses no button by keyboard.
  await page.bringToFront();
  await page.goto(`https://home.local/#/${route}`);
  await page.locator('.blocks').waitFor({ state: 'attached' });
}

describe.each([
  ['one node', 'firefox-esr', ['pi-kitchen']],
  ['two nodes', 'chromium', ['pi-kitchen', 'pi-attic']],
  ['three nodes', 'chromium', ['pi-kitchen', 'pi-attic', 'pi-shed']],
])('%s, in %s', (_, program, nodes) => {
  const isAlone = nodes.length === 1;
  const faults = [];
  const disks = [];
  let browser, server, admin, manager, password, recoveryKey, printedCode;
  const site = () => `http://${lan.host('nas').address}:8000`;
  const read = (path) => sh(lan.host('nas'), `curl -fsSLk -m 5 http://${path}`);
  const serves = (text, path = 'notes.local') =>
    eventually(`${path} serves ${text}`, async () => (await read(path)) === text);

  const lan = useLan(
    () => [...siteHosts(), ...nodes.map(blankNode)],
    async () => {
      closesTab = !isAlone;
      const laptop = lan.host('laptop');
      await provision(laptop, 'home', nodes.map(lan.host));
      for (const tag of [1, 2])
        await sh(laptop, 'robonet image push -', await tinyImage({ name: `localhost/tiny:${tag}`, text: `${tag}` }));
      server = lan.host('nas').startOnNetwork([process.execPath, '-e', SERVER], { timeoutMs: 2 ** 31 - 1 });
      await pairFirstPhone();
      expect(await sh(laptop, '! robonet service run other --port 8090 --name home -- sleep 600')).toContain(
        'home.local is taken',
      );
      await laptop.shutDown();
    },
  );

  afterEach(async ({ task }) => {
    if (task.result.state !== 'fail' || page === undefined) return;
    process.stderr.write(
      `${task.result.errors[0].message}\nThe page shows:\n${await page.locator('body').innerText()}\n`,
    );
    unwatched = undefined;
    await useDevice(page, new URL(page.url()).hash.slice(2));
  });
  afterAll(async () => {
    await browser?.close();
    server?.child.kill();
    for (const disk of disks) disk.close();
    page = undefined;
  });

  async function open(url = 'https://home.local/') {
    const opened = await openPage(browser, url, program === 'chromium' ? PHONE : { viewport: PHONE.viewport });
    opened.page.setDefaultTimeout(90_000);
    faults.push(opened.faults);
    return opened.page;
  }

  async function pairFirstPhone() {
    const laptop = lan.host('laptop');
    await sh(laptop, 'robonet ui enable');
    const { local } = JSON.parse(await sh(laptop, 'robonet https status --json'));
    browser = await launchPhone(lan.host('nas'), local.certificate, program);
    const command = await laptop.start(['robonet', 'ui', 'pair', 'ada', '--role', 'admin', '--yes'], {
      timeoutMs: 300_000,
    });
    admin = await open(await eventually('the link is printed', () => /https:\S+#pair=\S+/.exec(command.stdout())?.[0]));
    page = admin;
    await shows('No apps yet');
  }

  async function signIn(code) {
    const device = await open();
    await device.getByLabel('Code').fill(code.toLowerCase());
    await click('Sign in', device);
    return device;
  }

  async function pair(name, role) {
    await useDevice(admin, 'devices');
    await click('Pair a device');
    await fill({ Name: name });
    await page.getByLabel('Role').selectOption(role);
    await click('Show the plan');
    const device = await signIn(await dialog().locator('.copyable').innerText());
    await confirmPlan('Pair');
    await reports(`${name} is paired`);
    await device.getByRole('heading', { name: 'Apps' }).waitFor();
    return device;
  }

  async function publishCatalogue(tag) {
    const apps = { Notes: notes(tag, site()), Radio: 'services: {a: {image: a}}\nx-casaos: {category: Media}' };
    for (const [name, text] of Object.entries(apps)) {
      mkdirSync(join(SITE, 'Apps', name), { recursive: true });
      writeFileSync(join(SITE, 'Apps', name, 'docker-compose.yml'), text);
    }
    writeFileSync(join(SITE, 'icon.svg'), readFileSync('agent/features/interfaces/ui/page/icon.svg'));
    await runChecked(['python3', '-m', 'zipfile', '-c', join(SITE, 'store.zip'), join(SITE, 'Apps')]);
    await useDevice(admin, 'catalog');
    await click('Add a catalogue');
    await fill({ Address: `${site()}/store.zip` });
    await confirm('Add a catalogue');
    await reports('is added');
  }

  async function chooseS3() {
    await page.getByLabel('Where').selectOption('remote');
    const Endpoint = `http://${lan.host('nas').address}:9000`;
    await fill({ Address: 's3://bucket/home', Endpoint, 'Access key': 'backupkey', 'Secret key': 'backupsecret' });
  }

  function upkeep() {
    const gestures = { click, confirm, confirmPlan, dialog, eventually, fill, follow, inspect, reports, shows };
    const phone = { ...gestures, page: () => page, open: (route) => useDevice(admin, route) };
    upkeepSteps({ lan, nodes, site, folder: SITE, phone });
  }

  // The other steps are those of one node or of three.
  if (nodes.length === 2) return void describe('upkeep', upkeep);

  test('the checklist gives a data disk', async () => {
    disks.push(await UsbDisk.make(lan.host(nodes[0]), 'data', 3_000));
    await shows(/^Keep the data/);
    await inspect('checklist');
    await click(/^Keep the data/);
    await confirmPlan('Erase');
    await reports('has begun');
    await shows(/^On the (?!system)/);
  });

  test('the checklist gives a recovery key and a backup', async () => {
    await click('Make the recovery key');
    const [download] = await Promise.all([page.waitForEvent('download'), follow('Save recovery-key.txt')]);
    recoveryKey = readFileSync(await download.path(), 'utf8');
    await page
      .getByLabel('Open a file')
      .setInputFiles({ name: 'key.txt', mimeType: 'text/plain', buffer: Buffer.from(recoveryKey) });
    await inspect('key');
    await confirm('Use this key');
    await reports('opens the backups');
    if (isAlone) {
      disks.push(await UsbDisk.make(lan.host(nodes[0]), 'backup', 1_000));
      await click(/^Erase .* for backups/);
      await click('Erase', dialog());
      await reports('The disk is ready');
    } else await startS3(lan.host('nas'), []);
    await click('Set up a backup');
    await (isAlone ? shows('Folder', dialog()) : chooseS3());
    await inspect('backup');
    await click('Show the plan');
    await confirmPlan('Start');
    await reports('is scheduled');
    await shows('succeeded');
  });

  test('the checklist gives an alert receiver and a printed code', async () => {
    await click('Add a receiver');
    await fill({ Address: `${site()}/topic` });
    await click('Show the plan');
    await confirmPlan('Add and test');
    await reports('was delivered');
    expect(server.stdout()).toContain('test notification');
    await click('Print a sign-in code');
    printedCode = await dialog().locator('.copyable').innerText();
    await confirmPlan('I have saved it', 'code');
    await reports('The code works');
    await inspect('checklist-done');
  });

  test("an admin's phone adds a catalogue, and pairs another phone by a typed code", async () => {
    await publishCatalogue(1);
    manager = await pair('ben', 'manager');
  });

  test('an app is installed from the catalogue, with a generated password', async () => {
    await useDevice(manager, 'apps');
    await follow('Install an app');
    await shows(MARKUP);
    await follow('Office');
    await page.getByRole('link', { name: 'radio' }).waitFor({ state: 'detached' });
    await page.locator('img.app-icon').waitFor();
    await follow('Notes');
    await click('Install');
    password = await page.getByLabel('ADMIN_PASSWORD').inputValue();
    expect(password).not.toBe('casaos');
    await inspect('install');
    await click('Show the plan');
    await confirmPlan('Install');
    await reports('notes is running');
    await serves('hello');
    await shows('Memory');
    await inspect('app');
    await section('Log');
    await shows(/web +started/);
    await inspect('app-log');
    await follow('helper');
    await expect
      .poll(() => page.getByRole('group', { name: 'Log' }).innerText(), { timeout: 30_000 })
      .toMatch(/^.*helping$/);
  });

  test('a variable is edited, and unsaved text is kept unless its writer says so', async () => {
    await section('Settings');
    await click('Variables');
    await fill({ GREETING: 'welcome' });
    for (const leave of [
      () => click('Back'),
      () => page.keyboard.press('Escape'),
      () => page.evaluate('history.back()'),
    ]) {
      await Promise.all([page.waitForEvent('dialog').then((question) => question.dismiss()), leave()]);
      await dialog().waitFor();
    }
    await click('Show the plan');
    await confirmPlan('Apply');
    await reports('notes is running');
    await serves('hello\nwelcome');
    await section('Settings');
    await shows('Change the variable GREETING of web from "hello" to "welcome".');
  });

  test('an error is shown at its line, and a bad update undoes itself with its data', async () => {
    await click('Compose file');
    const editor = dialog().getByLabel('compose.yaml');
    const text = await editor.inputValue();
    await editor.fill(text.replace('restart:', 'restrat:'));
    await click('Show the plan');
    await shows(`Line ${text.split('restart:')[0].split('\n').length}:`);
    await inspect('editor');
    await editor.fill(text.replace('echo started', 'echo broken >/data/index.html; exit 1'));
    await click('Show the plan');
    expect(await dialog().locator('del, ins').first().innerText()).toMatch(/^- +echo started/);
    await confirmPlan('Apply', 'difference');
    await reports('undone');
    await shows('Keep this version');
    await inspect('undone');
    await click('Keep this version');
    await confirmPlan('Keep this version');
    await reports('is running');
    await page.getByRole('button', { name: 'Keep this version' }).waitFor({ state: 'detached' });
    await serves('hello\nwelcome');
  });

  test('a snapshot is restored', async () => {
    await read('notes.local/cgi-bin/mistake');
    await serves('hello\nwelcome\nmistake');
    await section('Data');
    await shows('Snapshots');
    await inspect('app-data');
    const marked = page.getByRole('row', { name: /before an update/ });
    for (let turns = 0; turns < 4 && (await marked.count()) === 0; turns += 1) await click('Next');
    await click(/^Restore /, marked);
    await confirmPlan('Restore');
    await reports('Restored the volumes');
    await serves('hello\nwelcome');
  });

  test('a drill reports its result, and an app is restored from the backup', async () => {
    await visit('backups');
    await click(/^Run a drill/);
    await confirmPlan('Run a drill');
    await reports('notes passed the drill');
    await read('notes.local/cgi-bin/mistake');
    await inspect('backups');
    await click('Restore notes');
    await dialog().getByLabel('Backup').waitFor();
    await inspect('restore-dates');
    await click('Show the plan');
    await confirmPlan('Restore');
    await reports('back from the backup');
    await serves('hello\nwelcome');
  });

  test('a question names what has no copy or no backup', async () => {
    await click('Ask');
    await page.keyboard.type('Is my data safe?\n');
    await shows(isAlone ? /No copy on a second node.*of notes/ : /No data lacks a copy/);
    await inspect('answer');
    await click('Close');
    await click('Ask');
  });

  test('an app is rolled back with its data', async () => {
    await visit('apps/notes?section=settings');
    await shows('Versions');
    await inspect('app-settings');
    await click(/^Show changes/);
    await dialog().locator('ins').first().waitFor();
    await inspect('changes');
    await click('Back');
    await click(/^Roll back with data/);
    await confirmPlan('Roll back with data');
    await reports('notes is running');
    await serves('hello');
  });

  test('an app follows its catalogue, and keeps its password', async () => {
    await publishCatalogue(2);
    await useDevice(manager, 'apps');
    await click('Update notes');
    await shows('tiny:2', dialog());
    await confirmPlan('Update');
    await reports('notes is running');
    await serves(password, 'notes.local/password');
  });

  test("an admin's phone changes the app's password, and changes it back", async () => {
    await useDevice(admin, 'apps/notes?section=settings');
    for (const value of ['Quince2031x', password]) {
      await click('Variables');
      await fill({ ADMIN_PASSWORD: value });
      await click('Show the plan');
      await confirmPlan('Apply', 'password');
      await reports('notes is running');
      await serves(value, 'notes.local/password');
    }
    await useDevice(manager, 'apps');
  });

  test("a pasted Compose file with a grant waits for the admin's phone", async () => {
    await click('Paste a Compose file');
    await fill({
      Name: 'Photos',
      'compose.yaml': "services: {web: {image: 'localhost/tiny:1', cap_add: [NET_ADMIN], ports: ['8083:8080']}}",
    });
    await click('Show the plan');
    await confirmPlan('Install', 'grant', { staysOpen: true });
    await shows('The request waits for approval');
    await useDevice(admin, 'approvals');
    await shows('ben');
    await inspect('approvals');
    await click(/^Approve the request from /);
    await confirm('Approve');
    await reports('approved');
    await serves('1', 'photos.local');
  });

  test('a large file goes up and comes down', async () => {
    const buffer = randomBytes(9 * 2 ** 20);
    await useDevice(manager, 'files');
    await page.locator('input[type=file]').setInputFiles({ name: 'holiday.mp4', mimeType: 'video/mp4', buffer });
    await reports('Uploaded');
    const [download] = await Promise.all([page.waitForEvent('download'), click('Download holiday.mp4')]);
    expect(readFileSync(await download.path()).equals(buffer)).toBe(true);
  });

  test('by keyboard alone, the phone installs an app with its own password, stops it and starts it', async () => {
    await visit('apps');
    const press = async (name, then) => {
      await tabTo(page, name);
      await page.keyboard.press('Enter');
      await shows(then);
    };
    const type = async (name, text) => {
      await tabTo(page, name);
      await page.keyboard.type(text);
    };
    await press(/^Install an app$/, MARKUP);
    await press(/^Notes$/, 'Images');
    await press(/^Install$/, 'More settings');
    await page.keyboard.press('Control+a');
    await page.keyboard.type('recipes');
    await type(/^ADMIN_PASSWORD$/, 'correct horse');
    await press(/^Show the plan$/, 'This will deploy recipes');
    await press(/^Install$/, 'recipes is running');
    await shows('Containers');
    await press(/^Stop$/, 'This will stop recipes');
    await press(/^Stop$/, 'recipes is stopped');
    await shows(/^Start$/);
    await press(/^Start$/, 'This will start recipes');
    await press(/^Start$/, 'recipes is running');
    await serves('correct horse', 'recipes.local/password');
    await click('Dismiss', page.locator('.toast'));
    await click('Restart');
    await confirmPlan('Restart');
    await reports(/Restarted .* of recipes|recipes is running/);
  });

  test('a viewer gets no buttons, and signs out', async () => {
    await useDevice(await pair('hall', 'viewer'), 'more');
    for (const route of [
      'apps',
      'apps/notes',
      'apps/notes?section=data',
      'apps/notes?section=settings',
      'catalog/notes',
      'files',
      'backups',
      'nodes',
      'nodes/pi-kitchen',
      'releases',
      'network',
      'setup',
      'devices',
      'more',
    ]) {
      await visit(route);
      expect(await page.locator('.blocks button:not(thead *, footer *)').allInnerTexts(), route).toEqual([]);
    }
    page.once('dialog', (question) => void question.accept());
    await click('Sign out');
    await shows('This device is not paired');
    await inspect('sign-in');
  });

  test('the printed code lets the owner in, who revokes the lost phone and keeps its backup running', async () => {
    admin = await signIn(printedCode);
    await admin.getByRole('heading', { name: 'Apps' }).waitFor();
    await useDevice(admin, 'devices');
    await click('Revoke ada');
    await click('Show the plan');
    await confirmPlan('Revoke');
    await reports('ada is revoked');
    await useDevice(manager, 'backups');
    await click(/^Back up now ./);
    await confirmPlan('Back up now');
    await reports('has finished');
  });

  test.skipIf(isAlone).each([
    ['desktop', 'light', DESKTOP],
    ['phone', 'dark', PHONE],
  ])('on a %s in %s, the main pages are accessible', async (name, colorScheme, { viewport }) => {
    await useDevice(admin, 'apps');
    await page.setViewportSize(viewport);
    await page.emulateMedia({ colorScheme });
    for (const route of [
      'apps',
      'apps/notes',
      'catalog',
      'files',
      'backups',
      'recovery',
      'nodes',
      'devices',
      'disks',
      'more',
    ]) {
      await visit(route);
      await inspect(`${name}-${colorScheme}-${route.replace('/', '-')}`);
    }
  });

  describe.skipIf(isAlone)('upkeep', upkeep);

  test('Sentinel quarantined nobody', () => expectNobodyQuarantined(lan));

  test.runIf(isAlone)("after a power cut, the backup's disk is mounted again", async () => {
    await lan.host(nodes[0]).powerCut();
    await lan.host(nodes[0]).powerOn();
    await serves('hello');
    await useDevice(manager, 'backups');
    await click(/^Back up now ./);
    await confirmPlan('Back up now');
    await reports('has finished');
  });

  test.skipIf(isAlone)('the serving node loses power: the open page goes on, and announces the problem', async () => {
    await visit('apps');
    const serving = (await page.locator('.brand small').innerText()).replace('via ', '');
    await lan.host(serving).powerCut();
    await shows(new RegExp(`^via (?!${serving})`));
    await shows(serving, page.getByRole('log', { name: 'New problems' }));
    await inspect('power-cut');
    await follow('Files');
    await click('Delete holiday.mp4');
    await confirm('Delete');
    await reports('holiday.mp4 is deleted');
    await serves('hello');
  });

  test.skipIf(isAlone)('a second node dies with the app, and the phone takes over without a quorum', async () => {
    await visit('apps/notes?section=data');
    const survivors = nodes.filter((name) => lan.host(name).isOn);
    const holder = await page
      .locator('td[data-label=On]')
      .getByText(new RegExp(survivors.join('|')))
      .first()
      .innerText();
    await shows(
      new RegExp(`${survivors.find((name) => name !== holder)}(?! \\()`),
      page.locator('td[data-label=Copies]'),
    );
    await visit('apps');
    await lan.host(holder).powerCut();
    await shows(`Go on without ${holder}`);
    await inspect('no-quorum');
    await click(`Go on without ${holder}`);
    await confirmPlan(`Go on without ${holder}`, 'take-over');
    await reports('goes on without');
    await serves('hello');
  });

  test.skipIf(isAlone)('a board returns, and a phone that was paired meanwhile lets it rejoin', async () => {
    await useDevice(await pair('cleo', 'admin'), 'apps');
    const returning = nodes.find((name) => !lan.host(name).isOn);
    await lan.host(returning).powerOn();
    await shows(`Let ${returning} rejoin`);
    await click(`Let ${returning} rejoin`);
    await confirmPlan(`Let ${returning} rejoin`, 'rejoin');
    await reports(`is now also that of ${returning}`);
    await serves('hello');
  });

  test('a new mesh is restored from its checklist', async () => {
    await browser.close();
    page = undefined;
    if (isAlone) await disks[1].unplug();
    for (const host of nodes.map(lan.host).filter(({ isOn }) => isOn)) await host.powerCut();
    const [spare] = await lan.lab.addHosts([blankNode('pi-new')]);
    await lan.host('laptop').powerOn();
    await sh(lan.host('laptop'), 'rm -rf .config .local');
    await provision(lan.host('laptop'), 'home', [spare]);
    await pairFirstPhone();
    await lan.host('laptop').shutDown();
    if (isAlone) {
      await disks[1].plugIn(spare);
      await click(/^Open .* on pi-new/);
      await click('Use it', dialog());
      await reports('The disk is ready');
    }
    await click('Restore a mesh');
    if (!isAlone) await chooseS3();
    await fill({ 'Recovery key': '1'.repeat(64) });
    await click('Show the plan');
    await shows('not the key of this backup');
    await fill({ 'Recovery key': recoveryKey });
    await inspect('restore');
    await click('Show the plan');
    await confirmPlan('Restore', 'mesh');
    await reports('The restore is complete');
    await serves('hello');
    await serves(password, 'notes.local/password');
    await inspect('restored');
    await visit('setup');
    await shows('succeeded');
    await visit('files');
    await shows('holiday.mp4');
    expect(faults.flat().filter((text) => !text.includes(SCREENSHOT_STYLE))).toEqual([]);
  });
});
