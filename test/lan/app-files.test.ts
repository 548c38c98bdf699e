/** An app's files on the web page, in Chromium at a phone's size. `SCREENSHOTS=FOLDER` saves the pages. */
import { hash, randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { accessibilityViolations, launchBrowser, openPage, PHONE } from '#test/kit/browser.ts';
import { LAB_DIRECTORY } from './lab/outer-namespace.ts';
import { relay } from './lab/port-forward.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { found } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { serveUi } from './stage/ui.ts';

const COMPOSE = `services:
  app: {build: ., init: true, secrets: [key], volumes: ['data:/data', './app.ini:/etc/app.ini']}
  web: {image: 'localhost/tiny:1', init: true, volumes_from: [app]}
volumes: {data: {}}
secrets: {key: {file: ./master.key}}
`;
const sh = async (script, stdin?) =>
  (
    await lan
      .host('a')
      .check(['sh', '-ec', `mkdir -p /srv/notes; cd /srv/notes; ${script}`], { stdin, timeoutMs: 200_000 })
  ).trim();
const inApp = (script, container = 'app') => sh(`robonet app exec -i notes ${container} -- sh -e`, script);
const click = (name, within = page) =>
  within
    .getByRole('button', { name: new RegExp(`^${name}`) })
    .first()
    .click();
const row = (name) => page.getByRole('row').filter({ hasText: name });
const shows = (text) => page.getByText(text).first().waitFor();
const dialog = () => page.getByRole('dialog');
let browser, server, page, faults;

const lan = useLan(
  () => [{ name: 'a', kind: 'full', programs: { robonet: robonetProgram() } }],
  async () => {
    await found(lan.host('a'));
    await sh('robonet image push -', await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }));
    await sh('cat >master.key', Buffer.from('9aff10006b6579', 'hex'));
    await sh('printf "FROM localhost/tiny:1\\nVOLUME /html\\n" >Dockerfile; echo a=1 >app.ini');
    await sh('cat >compose.yaml; robonet app up --yes', COMPOSE);
    await inApp('cd /data; busybox mkdir inbox; busybox chown 1000 inbox; echo "title: first" >settings.yaml');
    const socket = join(mkdtempSync(join(LAB_DIRECTORY, 'ui-')), 'socket');
    const { url } = await serveUi(lan.host('a'), 'root', socket);
    server = await relay({ host: '127.0.0.1', port: 0 }, { path: socket });
    browser = await launchBrowser();
    ({ page, faults } = await openPage(
      browser,
      Object.assign(url, { host: `127.0.0.1:${server.address().port}` }).href,
      PHONE,
    ));
  },
);

afterAll(async () => {
  await browser?.close();
  server?.close();
});

async function inspect(name) {
  if (process.env.SCREENSHOTS) await page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}.png`) });
  expect.soft(await accessibilityViolations(page), name).toEqual([]);
  expect
    .soft(await page.evaluate('document.documentElement.scrollWidth'), name)
    .toBeLessThanOrEqual(PHONE.viewport.width);
  expect.soft(faults, name).toEqual([]);
}

const visit = (route) => page.evaluate(`location.hash = '#/${route}'`);

async function download(name) {
  const [started] = await Promise.all([page.waitForEvent('download'), click('Download', row(name))]);
  return readFileSync(await started.path());
}

async function edit(name, text) {
  await click('Edit', row(name));
  await dialog().getByRole('textbox').fill(text);
}

test("a secret keeps its bytes, and volumes_from shares an image's volume", async () => {
  expect(await sh('robonet app exec notes app -- cat /run/secrets/key | od -An -tx1')).toBe('9a ff 10 00 6b 65 79');
  await inApp('echo photo >/html/one');
  expect(await inApp('cat /html/one', 'web')).toBe('photo');
}, 120_000);

test('an edit reaches the app, unless the app has changed the file meanwhile', async () => {
  await visit('apps/notes?section=data');
  await shows('Take a snapshot');
  await inspect('data');
  await page.getByRole('table', { name: 'Volumes' }).getByRole('link', { name: 'data', exact: true }).click();
  await shows('settings.yaml');
  await inspect('folder');
  await edit('settings.yaml', 'title: second\n');
  await click('Show the plan');
  await dialog().getByRole('group', { name: 'Plan' }).waitFor();
  await inspect('plan');
  await click('Save');
  await shows('Saved settings.yaml');
  expect(await inApp('cat /data/settings.yaml')).toBe('title: second');

  await edit('settings.yaml', 'title: third\n');
  await inApp('echo "title: app" >/data/settings.yaml');
  await click('Show the plan');
  await shows('has changed since it was opened');
  await inspect('conflict');
  page.once('dialog', (question) => question.accept());
  await click('Back');
  expect(String(await download('settings.yaml'))).toBe('title: app\n');
}, 200_000);

test('an edit of a file that is mounted by itself reaches the running container', async () => {
  await visit('apps/notes?section=data');
  await page.getByRole('link', { name: 'app.ini' }).click();
  await edit('app.ini', 'a=2\n');
  await click('Show the plan');
  await click('Save');
  await shows('Saved app.ini');
  expect(await inApp('cat /etc/app.ini')).toBe('a=2');
}, 120_000);

test("an upload gets its folder's owner, and replaces a file only after a question", async () => {
  const buffer = randomBytes(20 * 2 ** 20);
  const upload = (content) =>
    page
      .locator('input[type=file]')
      .setInputFiles({ name: 'Größe 1.pdf', mimeType: 'application/pdf', buffer: content });
  await visit('app-files/notes%2Fdata%2Finbox');
  await shows('This folder is empty');
  await upload(buffer);
  await shows('Uploaded Größe 1.pdf');
  expect(await inApp('busybox stat -c %u /data/inbox/*')).toBe('1000');
  page.once('dialog', (question) => question.dismiss());
  await upload(Buffer.from('other'));
  await shows('Not uploaded: Größe 1.pdf');
  await inspect('upload');
  expect(hash('sha256', await download('Größe 1.pdf'))).toBe(hash('sha256', buffer));
  page.once('dialog', (question) => question.accept());
  await upload(Buffer.from('other'));
  await shows('This replaced Größe 1.pdf');
  expect(await inApp('cat /data/inbox/*')).toBe('other');
}, 200_000);

test('a snapshot has the earlier file', async () => {
  await inApp('echo "title: earlier" >/data/settings.yaml');
  await sh('robonet do "snapshot notes" --yes');
  await inApp('echo "title: later" >/data/settings.yaml');
  await visit('apps/notes?section=data');
  await click('Files', row('on request'));
  await page.waitForURL(/app-files/);
  await page.getByRole('link', { name: 'data', exact: true }).click();
  await shows('Files as of');
  await inspect('snapshot');
  expect(String(await download('settings.yaml'))).toBe('title: earlier\n');
}, 120_000);

test("a removed app's data can be deleted", async () => {
  await sh('robonet app down notes --yes');
  await visit('apps/notes');
  await shows('Data of notes');
  await inspect('removed');
  await click('Delete its data');
  await dialog().getByRole('group', { name: 'Plan' }).waitFor();
  await inspect('deletion');
  await click('Delete its data', dialog());
  await shows('A node that is offline deletes its copy');
  expect(await sh('robonet volume list --json')).not.toContain('notes');
}, 200_000);
