/** Problems of simulated agents on a phone's screen, in the terminal and in alerts. `SCREENSHOTS=FOLDER` saves the first two. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { features } from '#agent/features.ts';
import { createApplication } from '#agent/features/interfaces/ui/application.ts';
import { bodyOf } from '#agent/features/monitoring/alerts/formats.ts';
import { faultFromReport } from '#core/errors/fault.ts';
import { accessibilityViolations, launchBrowser, openPage, PHONE } from '#test/kit/browser.ts';
import { Simulator } from '../launch.ts';
import { adminSession, keyOf, RECORDING } from './recording.ts';

/** What the browser's own bars leave of the screen. */
const SCREEN = { ...PHONE, viewport: { width: 390, height: 664 }, timezoneId: 'Asia/Tokyo' };

let session;
const simulator = await Simulator.build([], [join(import.meta.dirname, 'situations.ts')]);
const browser = await launchBrowser();
const application = await createApplication(features, { sessionOf: () => session });
const server = createServer((request, response) => void application(request, response));
await once(server.listen(0, '127.0.0.1'), 'listening');

afterAll(async () => {
  simulator.close();
  await browser.close();
  server.close();
});

/** Runs in the browser. A fixed bar may cover what is inside the viewport. */
function isOnScreen(element) {
  const { left, width, top, bottom } = element.getBoundingClientRect();
  return [top + 2, bottom - 2].every((y) => element.contains(document.elementFromPoint(left + width / 2, y)));
}

/** Causes a problem in the simulator, and opens the start page on the recorded responses. */
async function open(name) {
  const { violation, history } = await simulator.run({ seed: 1, scenario: `situations: ${name}` });
  expect(violation, history.join('\n')).toBeUndefined();
  const recording = JSON.parse(history.find((line) => line.includes(RECORDING)).split(RECORDING)[1]);
  session = adminSession(async (method, input) => recording.responses[keyOf(method, input)] ?? null);
  const { page, faults } = await openPage(browser, `http://127.0.0.1:${server.address().port}/#token=test`, SCREEN);
  onTestFinished(() => page.close());
  return { ...recording, page, faults };
}

async function save(page, name, terminal) {
  if (!process.env.SCREENSHOTS) return;
  const path = join(process.env.SCREENSHOTS, name.replaceAll(' ', '-'));
  await page.screenshot({ path: `${path}.png` });
  if (terminal !== undefined) writeFileSync(`${path}.txt`, terminal);
}

test('a failed update appears once on the page of its app, with both buttons in its message', async () => {
  const { page, responses } = await open('an update fails after it has fetched data');
  const earlier = page.getByRole('button', { name: 'Go back with the earlier data' });
  await page.getByRole('link', { name: 'inbox', exact: true }).click();
  await page.getByRole('link', { name: 'Settings' }).waitFor();
  await save(page, 'failed update on its page');
  expect.soft((await page.locator('body').innerText()).match(/failed/g)).toHaveLength(1);

  await earlier.click();
  await page.getByText(/The data of inbox returns to the snapshot of/).waitFor();
  await save(page, 'failed update dialog');

  // The action fails with the error of the recorded deployment.
  const { error } = responses[keyOf('services.deployment', { name: 'inbox' })];
  session.record = () => undefined;
  session.protect = (work) => Promise.allSettled([work]).then(() => Promise.reject(faultFromReport(error)));
  await page.locator('dialog button.primary').click();
  await page.locator('.toast').getByRole('button', { name: 'Go back with the present data' }).waitFor();
  await save(page, 'failed update message');
  expect(await earlier.count()).toBe(1);
  expect(await earlier.evaluate(isOnScreen)).toBe(true);
  expect(await page.locator('.toast').innerText()).not.toContain('robonet ');

  // The button in the message works too. Advice for a terminal is collapsed.
  const inTerminal = ['Or add --accept-loss.'];
  Object.assign(error, { next: 'Bring a back. Or add --accept-loss.', inTerminal, remedies: [] });
  await earlier.click();
  await page.getByText(/The data of inbox returns to the snapshot of/).waitFor();
  await page.locator('dialog button.primary').click();
  await page.locator('.toast summary', { hasText: 'In a terminal' }).click();
  await save(page, 'advice for a terminal');
  expect(await page.locator('.toast details p').innerText()).toBe('Or add --accept-loss.');
});

test.each([
  [
    'one of two nodes is dead',
    /^a is offline, so app1 is down\.\s+b has its data from \d seconds? before\./,
    /Go on without a/,
  ],
  ['the spare node is dead', /^b is offline\./, /Show b/],
  ['one of three nodes is dead', /^a is offline, so app1 moved to another node\.\s+.*up to \d+ seconds/, /Dismiss/],
  ['two of three nodes are dead', /^c reaches no other node, so app1 is out of reach\./, /Go on without a/],
  ['a disk is full', /^The data disk of a .*, so app1 cannot save data/, /Open Volumes/],
  ['a disk hangs', /^The data disk of a .*, so app1 cannot save data[^]*b has the data[^]*may lack/, /Use the copy/],
  ['the data disk is unplugged', /^a cannot find its data disk, so app1 is down[^]*out of reach/, /system disk/],
  ['a backup fails', /^The backup to [^/]+ on a has failed\.\s+Changes since .* \d\d:\d\d/, /Back up now/],
  ['an update fails', /^The update of app1 failed, and was undone/, /Keep this version/],
  ['an update fails after it has fetched data', /^The update of inbox failed/, /present data,.*earlier data/],
  ['one of three nodes is dead under five apps', /^a is offline, so camera is down/, /Dismiss/],
  ['an app keeps crashing', /^app1 is failing on a, so it is down/, /Open Log of app1/],
  ['an app fills its disk', /^app1 took too much disk space/, /Start/],
  ['a stick is unplugged', /is not plugged in, so app1 is down/, /Show app1/],
  ['a clock is wrong', /^On c, the clock is 40 d ahead/, /Open Time/],
])('%s', async (name, sentences, label) => {
  const { page, faults, terminal, alerts } = await open(name);
  const card = page.locator('.notices .notice').first();
  const headline = await card.locator('strong').innerText();
  await save(page, name, terminal);

  expect.soft(await card.innerText()).toMatch(sentences);
  expect.soft(await page.locator('body').innerText()).not.toMatch(/\b(?:voter|quorum|replica|lease)|:\d\dZ/i);
  expect.soft(await card.innerText()).not.toContain('robonet ');
  expect.soft((await card.locator('button, a').allInnerTexts()).join()).toMatch(label);
  for (const part of await card.locator('> p, button, a').all())
    expect.soft(await part.evaluate(isOnScreen)).toBe(true);
  if (headline.endsWith('is down.')) expect.soft(await page.locator('.status').allInnerTexts()).toContain('down');

  expect
    .soft(
      terminal
        .split(/^NAME /m)[0]
        .trim()
        .split(/\s+/).length,
      terminal,
    )
    .toBeLessThanOrEqual(150);
  const leads = alerts.map((alert) => bodyOf({ mesh: 'home', alert }).slice(0, headline.length));
  if (/^critical/m.test(terminal)) expect.soft(leads).toContain(headline);

  await card.locator('summary', { hasText: 'Details' }).click();
  expect(await card.locator('li').first().isVisible()).toBe(true);
  expect(faults).toEqual([]);
  // All cards have the same structure.
  if (name.startsWith('one of two')) expect(await accessibilityViolations(page)).toEqual([]);
});
