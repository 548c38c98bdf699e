/** The pages Network and Time on a phone, with a real agent on fake ports. */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { NETWORK } from '#agent/features/maintenance/network/port.ts';
import { SYSTEM_TIME } from '#agent/features/maintenance/time/port.ts';
import { DAY } from '#core/time/time.ts';
import { eventually, startAgents } from './kit/agents.ts';
import { accessibilityViolations, launchBrowser, openPage, PHONE } from './kit/browser.ts';
import { startUi } from './kit/ui.ts';
import { faultlessHost } from './sim/agents/fakes/host.ts';
import { FakeNetwork } from './sim/agents/fakes/network.ts';
import { FakeTime } from './sim/agents/fakes/time.ts';
import { Network } from './sim/agents/os/network.ts';

vi.setConfig({ testTimeout: 180_000, hookTimeout: 180_000 });
const host = { ...faultlessHost(), address: '10.77.0.11', wallOffsetMs: 0, bootedAt: 0 };
const network = new FakeNetwork(host);
const setClock = vi.fn(async () => undefined);
const time = { ...new FakeTime(host).connect(), hasServer: async () => false, set: setClock };
let mesh, browser, ui, page;

beforeAll(async () => {
  Network.current = new Network(undefined);
  vi.spyOn(NETWORK, 'linux').mockReturnValue(network.connect());
  vi.spyOn(SYSTEM_TIME, 'linux').mockReturnValue(time);
  [mesh, browser] = await Promise.all([startAgents(['attic']), launchBrowser()]);
  ui = await startUi(['--socket', mesh.agents[0].client.path], { HOME: join(mesh.folder, 'home') });
  ({ page } = await openPage(browser, ui.url, PHONE));
});
afterAll(async () => {
  await browser.close();
  await ui.stop();
  await mesh.stop();
});

async function submit(panel, label, fields, confirmation = label) {
  await page.goto(`${ui.origin}/#/${panel}`);
  await page.getByRole('button', { name: label }).click();
  const dialog = page.getByRole('dialog');
  for (const [name, text] of Object.entries(fields)) await dialog.getByLabel(name, { exact: true }).fill(text);
  expect(await accessibilityViolations(page)).toEqual([]);
  await dialog.getByRole('button', { name: 'Show the plan' }).click();
  await dialog.getByRole('button', { name: confirmation }).click();
}

test('a Wi-Fi network and a fixed address are set', async () => {
  network.accessPoints.set('Garden', ' spaces count ');
  await submit('network', 'Add a Wi-Fi network', { Name: 'Garden', Password: ' spaces count ' });
  await page.getByText('attic: connected to "Garden".').first().waitFor();
  await submit('network', 'Set the address', { Address: '10.77.0.50 ' });
  await page.getByText('attic: wlan0 has 10.77.0.50/24 (fixed).').first().waitFor();
  expect(network.trial.state).toBe('kept');
});

test("the time is the phone's", async () => {
  await page.clock.setSystemTime(Date.now() + 3 * DAY);
  await submit('time', 'Set the time from this device', {}, 'Set the time');
  await eventually(() => expect(setClock).toHaveBeenCalled());
  expect((setClock.mock.calls[0][0] + time.boot().uptimeMs - Date.now()) / DAY).toBeCloseTo(3, 3);
});
