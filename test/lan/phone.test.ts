import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, expect, test, vi } from 'vitest';
import { accessibilityViolations, DESKTOP, openPage, PHONE, tabTo } from '#test/kit/browser.ts';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { launchPhone } from './stage/phone.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 });
const NODES = ['pi-kitchen', 'pi-attic', 'pi-shed'];
const MARKUP = '<img src=x onerror=alert(1)>';
// It serves every greeting that it has been started with.
const NOTES = `services:
  web:
    image: localhost/tiny:1
    restart: unless-stopped
    command: [sh, -c, 'grep -qs $$GREETING /data/index.html || echo $$GREETING >>/data/index.html; echo started; exec httpd -f -p 8080 -h /data']
    environment: {GREETING: hello, ADMIN_PASSWORD: casaos}
    ports: ['8081:8080']
    volumes: ['/DATA/AppData/$AppID/data:/data', '/DATA/AppData/$AppID/config:/config']
  helper:
    image: localhost/tiny:1
    command: [sh, -c, 'echo helping; exec sleep 9999']
x-casaos: {title: {en_US: Notes}, tagline: {en_US: '${MARKUP}'}, port_map: '8081'}
`;
const sh = async (script, host = NODES[0], stdin?) =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 180_000, stdin })).trim();
const eventually = async (what, look) => (await waitFor(what, { withinMs: 120_000, everyMs: 1_000 }, look)).value;
const serves = (text) =>
  eventually(`the app serves ${text}`, async () => (await sh('curl -fsSLk -m 5 http://notes.local', 'phone')) === text);
let browser, page, faults;

const lan = useLan(
  () => [
    ...NODES.map((name) => ({ name, kind: 'full', programs: { robonet: robonetProgram() } })),
    { name: 'phone', kind: 'full' },
  ],
  async () => {
    await found(lan.host(NODES[0]), { name: 'home' });
    await adopt(lan.host(NODES[0]), NODES.slice(1).map(lan.host));
    await waitForMembers(lan.host(NODES[0]), NODES);
    for (const node of NODES.slice(1)) await sh(`robonet node verify ${node}; robonet voters add ${node}`);
    await sh('robonet image push -', NODES[0], await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }));
    await sh(
      'mkdir -p /srv/store/Apps/Notes; cat >/srv/store/Apps/Notes/docker-compose.yml; robonet app catalog add /srv/store',
      NODES[0],
      NOTES,
    );
    expect(await sh('robonet ui enable')).toContain('https://home.local');
    browser = await launchPhone(
      lan.host('phone'),
      JSON.parse(await sh('robonet https status --json')).local.certificate,
    );
  },
);

afterEach(async ({ task }) => {
  if (task.result.state !== 'fail' || page === undefined) return;
  process.stderr.write(
    `${task.result.errors[0].message}\nThe page shows:\n${await page.locator('body').innerText()}\n`,
  );
  await page.keyboard.press('Escape');
});
afterAll(() => browser?.close());

async function pair(words, device) {
  const command = await lan.host(NODES[0]).start(['robonet', 'ui', 'pair', ...words], { timeoutMs: 180_000 });
  const link = await eventually('the link is printed', () => /https:\S+#pair=\S+/.exec(command.stdout())?.[0]);
  const opened = await openPage(browser, link, device);
  opened.page.setDefaultTimeout(120_000);
  await opened.page.getByRole('heading', { name: 'Apps' }).waitFor();
  return opened;
}

const dialog = () => page.getByRole('dialog');
const click = (name, within = page) => within.getByRole('button', { name, exact: true }).first().click();
const follow = (name) => page.getByRole('link', { name }).first().click();
const shows = (text, within = page) => within.getByText(text).first().waitFor({ timeout: 180_000 });
const visit = async (route, on = page) => {
  await on.goto(`https://home.local/#/${route}`);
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
  expect.soft(await accessibilityViolations(page), name).toEqual([]);
  expect.soft(await page.evaluate('document.documentElement.scrollWidth'), name).toBe(page.viewportSize().width);
}

async function confirmPlan(button) {
  await dialog().getByRole('group', { name: 'Plan' }).waitFor();
  expect.soft(await dialog().innerText()).not.toMatch(/`|\d{13}|services\.\w/);
  await inspect(`plan-${button}`);
  await click(button, dialog());
}

async function reports(text) {
  const outcome = page.locator('.toast .notice:not(.active)');
  expect(await outcome.innerText({ timeout: 240_000 })).toMatch(text);
  await click('Dismiss', outcome);
}

test('a phone is paired, and no app can take the name that guards its key', async () => {
  ({ page, faults } = await pair([], PHONE));
  expect(await sh('! robonet service run other --port 8090 --name home -- sleep 600 2>&1')).toContain(
    'home.local is taken',
  );
});

test('an app is installed from the catalogue', async () => {
  await follow('Install an app');
  await shows(MARKUP);
  await follow('Notes');
  await click('Install');
  await shows('This is a default password');
  await inspect('install');
  await click('Show the plan');
  await confirmPlan('Install');
  await reports('notes is running');
  await serves('hello');
  await shows(/web +started/);
  await follow('helper');
  await expect
    .poll(() => page.getByRole('group', { name: 'Log' }).innerText(), { timeout: 30_000 })
    .toMatch(/^.*helping$/);
});

test('a variable is edited', async () => {
  await click('Variables');
  await page.getByLabel('GREETING').fill('welcome');
  await click('Show the plan');
  await confirmPlan('Apply');
  await reports('notes is running');
  await serves('hello\nwelcome');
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
  await confirmPlan('Apply');
  await reports('undone');
  await click('Keep this version');
  await reports('keeps its present version');
  await page.getByRole('button', { name: 'Keep this version' }).waitFor({ state: 'detached' });
  await serves('hello\nwelcome');
});

test('a snapshot is restored', async () => {
  await sh(`robonet app exec notes web -- sh -c 'echo mistake >>/data/index.html'`);
  const marked = page.getByRole('row', { name: /before an update/ });
  for (let turns = 0; turns < 4 && (await marked.count()) === 0; turns += 1) await click('Next');
  await click(/^Restore /, marked);
  await confirmPlan('Restore');
  await reports('data is back');
  await serves('hello\nwelcome');
});

test('an app is restored from a backup, and a drill reports its result', async () => {
  await sh(`mkdir -p /srv/backup; robonet store backup /srv/backup --on ${NODES[0]} --every 1d --system-disk --yes`);
  await visit('backups');
  await shows('succeeded');
  await sh(`robonet app exec notes web -- sh -c 'echo mistake >>/data/index.html'`);
  await click('Restore notes');
  await confirmPlan('Restore');
  await reports('back from the backup');
  await serves('hello\nwelcome');
  await click('Run a drill /srv/backup');
  await click('Run a drill', dialog());
  await reports('notes passed the drill');
});

test('an app is rolled back with its data', async () => {
  await visit('apps/notes');
  await click(/^Roll back with data/);
  await confirmPlan('Roll back with data');
  await reports('notes is running');
  await serves('hello');
});

test('a pasted Compose file is installed', async () => {
  await visit('apps');
  await click('Paste a Compose file');
  await page.getByLabel('Name', { exact: true }).fill('Photos');
  await page.getByLabel('compose.yaml').fill("services: {web: {image: 'localhost/tiny:1', ports: ['8083:8080']}}");
  await click('Show the plan');
  await confirmPlan('Install');
  await reports('photos is running');
});

test('a large file goes up and comes down', async () => {
  const buffer = randomBytes(9 * 2 ** 20);
  await follow('Files');
  await page.locator('input[type=file]').setInputFiles({ name: 'holiday.mp4', mimeType: 'video/mp4', buffer });
  await reports('Uploaded');
  const [download] = await Promise.all([page.waitForEvent('download'), click('Download holiday.mp4')]);
  expect(readFileSync(await download.path()).equals(buffer)).toBe(true);
});

test('by keyboard alone, an admin device installs an app with its own password, stops it and starts it', async () => {
  const { page: desk } = await pair(['desk', '--role', 'admin', '--yes'], DESKTOP);
  const press = async (name, then) => {
    await tabTo(desk, name);
    await desk.keyboard.press('Enter');
    await shows(then, desk);
  };
  const type = async (name, text) => {
    await tabTo(desk, name);
    await desk.keyboard.type(text);
  };
  await press(/^Install an app$/, MARKUP);
  await press(/^Notes$/, 'Images');
  await press(/^Install$/, 'More settings');
  await type(/^ADMIN_PASSWORD$/, 'correct horse');
  await press(/^More settings$/, 'PORT_8081');
  await type(/^PORT_8081$/, '8082');
  await type(/^Name$/, 'recipes');
  await press(/^Show the plan$/, /^Install recipes/);
  await press(/^Install$/, 'recipes is running');
  await shows('Containers', desk);
  await press(/^Stop$/, /^Stop recipes/);
  await press(/^Stop$/, 'recipes is stopped');
  await shows(/^Start$/, desk);
  await press(/^Start$/, /^Start recipes/);
  await press(/^Start$/, 'recipes is running');
  expect(await sh('robonet app exec recipes web -- env')).toContain('ADMIN_PASSWORD=correct horse');
  await desk.close();
});

test("the phone restarts and stops an admin's protected app, but cannot reach its private values", async () => {
  await visit('apps/recipes');
  await click('Compose file');
  await page.getByLabel('compose.yaml').fill("services: {web: {image: 'localhost/${ADMIN_PASSWORD}'}}");
  await click('Show the plan');
  await dialog().getByText('only an admin may use the private files').waitFor();
  await click('Back');
  await click('Restart');
  await confirmPlan('Restart');
  await reports('recipes was restarted');
  await click('Stop');
  await confirmPlan('Stop');
  await reports('recipes is stopped');
});

test('a viewer gets no buttons, and signs out', async () => {
  const { page: hall } = await pair(['hall', '--role', 'viewer'], PHONE);
  for (const route of ['apps', 'apps/notes', 'catalog/notes', 'files', 'backups', 'nodes', 'more']) {
    await visit(route, hall);
    expect(await hall.locator('.blocks button:not(thead *, footer *)').allInnerTexts(), route).toEqual([]);
  }
  hall.once('dialog', (question) => void question.accept());
  await click('Sign out', hall);
  await shows('This device is not paired', hall);
  await hall.close();
});

test.each([
  ['desktop', 'light', DESKTOP],
  ['phone', 'dark', PHONE],
])('on a %s in %s, the main pages are accessible', async (name, colorScheme, { viewport }) => {
  await page.setViewportSize(viewport);
  await page.emulateMedia({ colorScheme });
  for (const route of ['apps', 'apps/notes', 'catalog', 'files', 'backups', 'nodes', 'more']) {
    await visit(route);
    await inspect(`${name}-${colorScheme}-${route.replace('/', '-')}`);
  }
});

test('Sentinel quarantined nobody', () => expectNobodyQuarantined(lan));

test('the serving node loses power: the open page goes on, and announces the problem', async () => {
  await visit('apps');
  const serving = (await page.locator('.brand small').innerText()).replace('via ', '');
  await lan.host(serving).powerCut();
  await shows(new RegExp(`^via (?!${serving})`));
  await shows(serving, page.getByRole('log', { name: 'New problems' }));
  await inspect('power-cut');
  await follow('Files');
  await click('Delete holiday.mp4');
  await click('Delete', dialog());
  await reports('holiday.mp4 is deleted');
  expect(faults).toEqual([]);
});
