import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { features } from '#agent/features.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { accessibilityViolations, DESKTOP, launchBrowser, openPage, PHONE, tabTo } from '#test/kit/browser.ts';
import { startUi } from '#test/kit/ui.ts';
import { hrefOf } from './page/route.ts';

vi.setConfig({ testTimeout: 180_000, hookTimeout: 120_000 });
const MARKUP = '<img src=x onerror=alert(1)><b>bold</b>';
const LINE = `ssh-ed25519 ${'A'.repeat(68)} ${MARKUP}`;
let mesh, attic, ui, browser, page, faults;

const example = {
  id: 'example',
  title: 'Example',
  search: 'Find a step',
  load: async ({ query }) => [
    { kind: 'figures', figures: [{ label: 'Searched', value: query || null }] },
    {
      kind: 'toolbar',
      actions: [
        { label: 'Show the line', method: 'policy', input: {}, describe: () => ({ message: 'Paste it.', code: LINE }) },
        {
          label: 'Rewind',
          method: 'drill',
          input: {},
          preview: async () => ({
            losses: ['Lost: the volume data of wiki, which has no other copy.'],
            steps: ['This will rewind wiki.'],
            warnings: ['At risk: stored files keep only one copy.'],
            differences: [{ file: 'app.conf', lines: ['-port: 1', '+port: 2', ...Array(40).fill(` ${MARKUP}`)] }],
          }),
        },
      ],
    },
    {
      kind: 'graph',
      title: 'Backup',
      steps: [
        { id: 'a', label: 'dump', needs: [], state: { text: 'done', tone: 'good' }, detail: MARKUP },
        { id: 'b', label: 'compress', needs: ['a'], state: { text: 'running', tone: 'active' } },
        { id: 'c', label: 'checksum', needs: ['a'], state: { text: 'failed', tone: 'critical' } },
        { id: 'd', label: 'upload', needs: ['b', 'c'] },
      ],
    },
    {
      kind: 'table',
      title: 'Numbers',
      columns: ['Name', 'Size'],
      rows: Array.from({ length: 120 }, (_, index) => ({
        cells: [`file ${index}`, { value: index * 1024, unit: 'bytes' }],
        actions:
          index > 0
            ? []
            : [
                {
                  label: 'Drill',
                  method: 'drill',
                  input: { nodes: ['cellar'] },
                  fields: [{ name: 'reason', label: 'Reason' }],
                },
              ],
      })),
      empty: '',
    },
  ],
};

beforeAll(async () => {
  features.push({ name: 'example', requires: [], panels: async () => ({ panels: [example] }) });
  [mesh, browser] = await Promise.all([startAgents(['attic', 'cellar', 'shed']), launchBrowser()]);
  [attic] = mesh.agents;
  await eventually(() => expect(mesh.agents.map(({ node }) => node.status().mesh.voters)).toEqual([3, 3, 3]));
  ui = await startUi(['--socket', attic.client.path], { HOME: join(mesh.folder, 'home') });
  ({ page, faults } = await openPage(browser, ui.url));
});

afterEach(() => expect(faults).toEqual([]));

afterAll(async () => {
  await browser.close();
  await ui.stop();
  await mesh.stop();
});

const shows = (text, on = page) => on.locator('main').getByText(text).first().waitFor();
const click = (name, within = page) => within.getByRole('button', { name }).click();
const visit = async (route, on = page) => {
  await on.goto(`${ui.origin}/#/${route}`);
  await on.evaluate('new Promise(requestAnimationFrame)');
  await on.locator('.blocks').waitFor({ state: 'attached' });
};
// `SCREENSHOTS=FOLDER` saves the pages, to look at them.
const screenshot = (name, on = page) =>
  process.env.SCREENSHOTS && on.screenshot({ path: join(process.env.SCREENSHOTS, `${name}.png`) });
async function openPhone(route) {
  const { page: phone } = await openPage(browser, ui.url, { ...PHONE, viewport: { width: 390, height: 664 } });
  onTestFinished(() => phone.close());
  await visit(route, phone);
  return phone;
}
const unsignedRequest = async (admission) => (await attic.client.call('set-admission', { admission })).request;
const phaseOf = async (request) => (await attic.client.call('request', { request })).phase;

test('the token leaves the address bar, and a browser without it must sign in', async () => {
  await shows('No apps yet.');
  expect(page.url()).not.toContain('token');
  const { page: other } = await openPage(browser, ui.origin);
  onTestFinished(() => other.close());
  await other.getByLabel('Address or token').fill('wrong');
  await click('Sign in', other);
  await shows('That token is not valid.', other);
  expect(await accessibilityViolations(other)).toEqual([]);
  await other.getByLabel('Address or token').fill(ui.url);
  await click('Sign in', other);
  await shows('No apps yet.', other);
});

test('a request is approved by keyboard alone, and focus is never lost', async () => {
  const request = await unsignedRequest('token');
  await tabTo(page, /^More/);
  await page.keyboard.press('Enter');
  await shows('Signed in as');
  await tabTo(page, /^Approvals/);
  await page.keyboard.press('Enter');
  await shows('wants to change who may join');
  await tabTo(page, /^Approve the request from /);
  await page.keyboard.press('Enter');
  await page.getByRole('dialog').getByText('admission: token').waitFor();
  expect(await accessibilityViolations(page)).toEqual([]);
  await tabTo(page, /^Approve$/);
  await page.keyboard.press('Enter');
  await eventually(async () => expect(await phaseOf(request)).toBe('done'));
  await shows('No request is waiting');
  await expect.poll(() => page.evaluate('document.activeElement.tagName')).toBe('H1');
});

test('a request is denied', async () => {
  const request = await unsignedRequest('open');
  await visit('approvals');
  await click('Deny');
  await click('Deny', page.getByRole('dialog'));
  await eventually(async () => expect(await phaseOf(request)).not.toBe('open'));
  expect(attic.node.status().mesh.admission).toBe('token');
});

test('commands, output and alerts are shown as text', async () => {
  await attic.robonet(['run', '--', 'echo', MARKUP]);
  await attic.client.call('alerts.notify', { source: 'test', summary: MARKUP });
  await visit('alerts');
  await shows(MARKUP);
  await visit('tasks');
  await shows(`echo ${MARKUP}`);
  await page.locator('tbody th a').first().click();
  expect(await page.getByRole('group', { name: 'Output' }).textContent()).toBe(`${MARKUP}\n`);
  expect(await page.locator('main img, main b').count()).toBe(0);
});

test('a question is answered at once, and a change runs only when told to', async () => {
  const type = async (sentence) => {
    await page.getByLabel('Question or command').fill(sentence);
    await page.keyboard.press('Enter');
  };
  await type('frobnicate the attic');
  await page.getByRole('region', { name: /frobnicate/ }).waitFor();
  await type('reboot cellar');
  await page.getByRole('list', { name: 'Plan' }).getByText('reboot').waitFor();
  await page.getByRole('button', { name: 'Confirm and run' }).waitFor();
  expect(attic.node.status().approvals).toEqual([]);
  await type('how much memory is free?');
  await page.getByRole('table', { name: 'Result' }).getByText('cellar').waitFor();
  expect(await page.getByRole('list', { name: 'Plan' }).isVisible()).toBe(false);
  await page.getByText('How this was answered').click();
  await page.getByRole('list', { name: 'Plan' }).waitFor();
  expect(await accessibilityViolations(page)).toEqual([]);
  await screenshot('sentence');
  await click('Close');
});

test("a feature's panel is searched, sorted, filtered and paged, and its action gets the typed field", async () => {
  await visit('example');
  await page.getByRole('searchbox', { name: 'Find a step' }).fill('a&b #c');
  await click('Search');
  await shows('a&b #c');
  await shows('after compress, checksum');
  await click('Drill');
  await page.getByLabel('Reason').fill('just checking');
  await page.keyboard.press('Enter');
  await eventually(async () => expect((await attic.robonet(['audit', '--json'])).out).toContain('just checking'));
  const names = () => page.locator('tbody th').allTextContents();
  await click('Size');
  await click('Size');
  await click('Next');
  await expect.poll(async () => (await names())[0]).toBe('file 94');
  await page.getByLabel('Filter Numbers').fill('FILE 119');
  await expect.poll(names).toEqual(['file 119']);
});

test('a shown line is copied by its button, also where the browser has no clipboard API', async () => {
  await visit('example');
  await page.evaluate('delete Navigator.prototype.clipboard');
  await click('Show the line');
  await click('Copy');
  await page.getByRole('button', { name: 'Copied' }).waitFor();
  const search = page.getByLabel('Find a step');
  await search.press('Control+V');
  expect(await search.inputValue()).toBe(LINE);
  await click('Dismiss');
});

test('a running task is cancelled, and a service is inspected and stopped', async () => {
  const running = attic.robonet(['run', '--', 'sleep', '600']);
  await visit('tasks');
  await click(/^Cancel task /);
  await click('Cancel task', page.getByRole('dialog'));
  expect((await running).code).not.toBe(0);
  await attic.client.call('services.apply', { name: 'clock', spec: { command: ['sh', '-c', 'echo tick; sleep 600'] } });
  await visit('services/clock');
  await page.getByRole('group', { name: 'Log' }).getByText('tick').waitFor();
  const clock = async () => (await attic.client.call('services.list', { name: 'clock' }))[0];
  const isSettled = (spec) => eventually(async () => expect(await clock()).toMatchObject({ state: 'healthy', spec }));
  await isSettled({ replicas: 1 });
  await page.getByRole('row', { name: /healthy.*\d ?%.*\d ?[KM]i?B/ }).waitFor();
  await click(/^Restart$/);
  await click('Restart', page.getByRole('dialog'));
  await isSettled({ generation: expect.any(Number) });
  await click('Roll back');
  await click('Roll back', page.getByRole('dialog'));
  await eventually(async () => expect((await clock()).spec.generation).toBeUndefined());
  await click('Scale');
  await page
    .getByRole('dialog')
    .getByLabel(/^Replicas/)
    .fill('0');
  await click('Show the plan');
  await click('Scale', page.getByRole('dialog'));
  await isSettled({ replicas: 0 });
  await visit('nodes');
  await page.getByText('0 of 1 service healthy, 1 stopped').waitFor();
  await page.getByRole('link', { name: '1 defined' }).click();
  await page.getByRole('row', { name: /clock.*0 of 0/ }).waitFor();
  await visit('services/clock');
  await click(/^Start$/);
  await click('Start', page.getByRole('dialog'));
  await isSettled({ replicas: 1 });
  await click('Stop');
  await click('Stop', page.getByRole('dialog'));
  await isSettled({ replicas: 0 });
  await visit('apps/clock');
  await click('Remove');
  await click('Remove', page.getByRole('dialog'));
  await eventually(async () => expect(await attic.client.call('services.list', {})).toEqual([]));
});

test("a removed app's page reinstalls it, and an app's page has sections", async () => {
  const phone = await openPhone('apps/clock');
  await shows('Volumes kept', phone);
  await screenshot('app-removed', phone);
  await click('Reinstall', phone);
  await click('Reinstall', phone.getByRole('dialog'));
  await phone
    .locator('.details')
    .getByText(/\d ?[KM]i?B/)
    .waitFor();
  await screenshot('app-overview', phone);
  for (const [section, text] of [
    ['Log', 'tick'],
    ['Data', 'clock keeps no data.'],
    ['Settings', 'Versions'],
  ]) {
    await phone.getByRole('link', { name: section, exact: true }).click();
    await shows(text, phone);
    expect(await accessibilityViolations(phone), section).toEqual([]);
    await screenshot(`app-${section}`, phone);
  }
  await visit('apps', phone);
  await shows(/^\d notices?:/, phone);
  expect(await phone.getByText('Open Set-up').first().isVisible()).toBe(false);
  expect((await phone.getByRole('link', { name: 'clock' }).boundingBox()).y).toBeLessThan(250);
  await screenshot('start', phone);
  await visit('apps/clock?section=settings', phone);
  await click('Remove', phone);
  await click('Remove', phone.getByRole('dialog'));
  await shows('Volumes kept', phone);
});

test('a long plan opens at its loss, which stands before the steps and the risks', async () => {
  const phone = await openPhone('example');
  await click('Rewind', phone);
  const plan = phone.getByRole('group', { name: 'Plan' });
  expect(await plan.innerText()).toMatch(/^Lost: .*This will rewind.*At risk/s);
  expect((await plan.getByText('Lost:').boundingBox()).y).toBeGreaterThan(0);
  expect(await plan.locator('img, b').count()).toBe(0);
  expect(await accessibilityViolations(phone)).toEqual([]);
  await screenshot('loss', phone);
});

test('More leaves the advanced pages to one entry', async () => {
  const phone = await openPhone('more');
  const entries = (name) => phone.getByRole('navigation', { name }).getByRole('link').allInnerTexts();
  expect((await entries('More pages')).length).toBeLessThanOrEqual(16);
  await phone.getByRole('link', { name: /^Advanced/ }).click();
  await expect
    .poll(() => entries('Advanced pages'))
    .toEqual(
      expect.arrayContaining([
        'Trust',
        'Services',
        'Pools',
        'Workflows',
        'Tasks',
        'Models',
        'Plugins',
        'Configuration',
      ]),
    );
});

test('an alert receiver is removed by its button', async () => {
  const rules = join(mesh.folder, 'receivers.yaml');
  writeFileSync(rules, 'receivers:\n  - webhook: http://127.0.0.1:1/a\n  - webhook: http://127.0.0.1:1/b\n');
  expect(await attic.robonet(['alerts', 'apply', rules])).toMatchObject({ code: 0 });
  const phone = await openPhone('receivers');
  await screenshot('receivers', phone);
  await click(/^Remove .* #1$/, phone);
  await click('Remove', phone.getByRole('dialog'));
  await shows('is removed', phone);
  expect((await attic.client.call('alerts.source', {})).source).toBe('receivers:\n  - webhook: http://127.0.0.1:1/b\n');
  await click(/^Remove .*:1$/, phone);
  await shows('nobody will hear', phone);
  await click('Remove', phone.getByRole('dialog'));
  await shows('None yet', phone);
});

test('an upload names the files that it replaced, and a partial listing says what its filter covers', async () => {
  for (const name of ['docs/a.txt', 'docs/b.txt']) await attic.client.call('objects.put', { name }, { body: 'old' });
  await attic.client.call('objects.remove', { name: 'docs/b.txt' });
  const folder = { panel: 'files', item: 'docs/' };
  await page.goto(`${ui.origin}/${hrefOf({ ...folder, query: 'docs/0' })}`);
  await shows('Filtering and sorting cover only this part.');
  await page.getByRole('link', { name: 'First files' }).click();
  await shows('In this folder');
  const files = ['a.txt', 'b.txt', 'c.txt'].map((name) => ({
    name,
    mimeType: 'text/plain',
    buffer: Buffer.from('new'),
  }));
  await page.locator('input[type=file]').setInputFiles(files);
  await page.getByText('Uploaded 3 files. This replaced a.txt. Open').waitFor();
  await click('Dismiss');
});

test('leaving during an upload asks first, and a failure says what was replaced', async () => {
  const phone = await openPhone('files/docs%2F');
  const failure = Promise.withResolvers();
  await phone.route(/step=put&name=docs%2Fb/, async (route) => {
    await failure.promise;
    await route.fulfill({ status: 422, json: { error: { message: 'the disk is full', next: 'Free some space.' } } });
  });
  const files = ['a.txt', 'b.txt', 'c.txt'].map((name) => ({ name, mimeType: 'text/plain', buffer: Buffer.from('3') }));
  await phone.locator('input[type=file]').setInputFiles(files);
  await shows('Uploading b.txt', phone);
  const asks = () => phone.evaluate("!dispatchEvent(new Event('beforeunload', { cancelable: true }))");
  expect(await asks()).toBe(true);
  failure.resolve();
  await shows(/b.txt failed: the disk is full.*This replaced a.txt.*Not uploaded: c.txt/, phone);
  await screenshot('upload', phone);
  expect(await asks()).toBe(false);
});

test('an alert is acknowledged and silenced', async () => {
  const rules = join(mesh.folder, 'rules.yaml');
  writeFileSync(rules, 'rules: [{name: memory-used, when: memory > 0, for: 0s}]');
  expect(await attic.robonet(['alerts', 'apply', rules])).toMatchObject({ code: 0 });
  await visit('alerts');
  await click('Acknowledge memory-used');
  await shows('acknowledged by');
  await screenshot('alert');
  await click('Silence 1 h memory-used');
  await click('End memory-used');
  await shows('Nothing is silenced.');
});

test.each([
  ['desktop', 'light', DESKTOP],
  ['desktop', 'dark', DESKTOP],
  ['phone', 'light', PHONE],
  ['phone', 'dark', PHONE],
])('on a %s in %s, no page breaks an accessibility rule or scrolls sideways', async (name, colorScheme, device) => {
  const request = await unsignedRequest('closed');
  onTestFinished(() => attic.robonet(['deny', request]));
  const opened = await openPage(browser, ui.url, { ...device, colorScheme });
  onTestFinished(() => opened.page.close());
  const { panels } = await ui.post('page', { panel: 'nodes' });
  for (const route of [...panels.map(({ id }) => id), 'nodes/cellar', 'trust/cellar', 'nodes/nobody']) {
    await visit(route, opened.page);
    expect(await accessibilityViolations(opened.page), route).toEqual([]);
    expect(await opened.page.evaluate('document.documentElement.scrollWidth'), route).toBe(device.viewport.width);
    await screenshot(`${name}-${colorScheme}-${route.replace('/', '-')}`, opened.page);
  }
  expect(opened.faults).toEqual([]);
});

test.each([
  [390, 844],
  [360, 640],
])('on a phone of %i by %i, the header leaves the screen to the content', async (width, height) => {
  const { page: phone } = await openPage(browser, ui.url, { ...PHONE, viewport: { width, height } });
  onTestFinished(() => phone.close());
  await shows('No apps yet.', phone);
  await screenshot(`phone-${width}`, phone);
  expect((await phone.locator('h1').boundingBox()).y).toBeLessThan(90);
  expect(await phone.evaluate('document.documentElement.scrollWidth')).toBe(width);

  const tab = await phone.getByRole('link', { name: 'Nodes', exact: true }).boundingBox();
  expect(Math.round(tab.y + tab.height)).toBe(height);

  await click(/^Ask$/, phone);
  await phone.keyboard.type('reboot cellar\n');
  await phone.getByRole('button', { name: 'Confirm and run' }).waitFor();
  await screenshot(`phone-${width}-sentence`, phone);
  await click(/^Ask$/, phone);
  await phone.getByLabel('Question or command').waitFor({ state: 'hidden' });

  await visit('more', phone);
  await click('Pause updates', phone);
  await shows('Updates paused', phone);
  await screenshot(`phone-${width}-more`, phone);
});

test("a problem's buttons accept a risk and remove a dead voter", async () => {
  const { page: phone } = await openPage(browser, ui.url, PHONE);
  onTestFinished(() => phone.close());
  const codes = async () => (await attic.client.call('status.checked', {})).problems.map(({ code }) => code);
  await visit('nodes', phone);
  await phone.getByText(/^\d notices?:/).click();
  await click('Accept', phone.locator('.notice', { hasText: 'no alert receiver' }));
  await click('Accept', phone.getByRole('dialog'));
  await eventually(async () => expect(await codes()).not.toContain('ALERT_RECEIVER_MISSING'));
  await mesh.agents[2].stop();
  await phone.getByRole('button', { name: 'Remove shed' }).waitFor();
  await screenshot('dead-node', phone);
  await click('Remove shed', phone);
  await phone.getByRole('dialog').getByText('its identity cannot rejoin').waitFor();
  await click('Remove shed', phone.getByRole('dialog'));
  await phone
    .getByText(/shed .* is no longer a member/)
    .first()
    .waitFor();
  expect(attic.node.status().nodes.map(({ name }) => name)).not.toContain('shed');
});
