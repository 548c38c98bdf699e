/** The upkeep steps of the phone journey. They need only a paired admin, so `-t upkeep` runs them alone. */
import { mkdirSync, readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { afterAll, expect, test } from 'vitest';
import { maintainerIn } from '#test/kit/release-folder.ts';
import { sh } from './backup-site.ts';
import { statusOf } from './documents.ts';
import { robonetProgram } from './programs.ts';
import { changed } from './releases.ts';
import { startRouter } from './router.ts';
import { REPOSITORY } from './sample-package.ts';

const WIRED = readFileSync('images/common/files/etc/systemd/network/20-wired.network', 'utf8');
const METER = `services:
  meter: {image: 'localhost/tiny:1', deploy: {mode: global}, command: [sh, -c, 'trap exit TERM; sleep 9999 & wait']}`;

/** The shells only stage the world outside, and check the effects. `site` serves `folder`. */
export function upkeepSteps({ lan, nodes, site, folder, phone }) {
  const { page, open, click, confirmPlan, dialog, eventually, fill, follow, inspect, reports, shows } = phone;
  const last = nodes.at(-1);
  const hosts = () => nodes.map(lan.host);
  const list = () => page().getByRole('table', { name: 'All nodes' });
  const rowOf = (name) => list().getByRole('row', { name });
  const allAreOnline = () => shows(new RegExp(`^${nodes.length} of ${nodes.length} online$`));
  const reopen = (route) => eventually('the page opens', () => open(route).then(() => true));
  const plan = async (button, name, options) => {
    await click('Show the plan');
    await confirmPlan(button, name, options);
  };
  let stopRouter;
  afterAll(() => stopRouter?.());

  test('a node is renamed, and a name that is taken is refused', async () => {
    for (const [from, typed, to] of [
      [last, 'garden shed ', 'garden-shed'],
      ['garden-shed', last, last],
    ]) {
      await open(`nodes/${from}`);
      await click('Rename');
      await fill({ 'New name': nodes[0] });
      await click('Show the plan');
      await shows('is taken', dialog());
      await fill({ 'New name': typed });
      await plan('Rename');
      await reports(`renamed to ${to}`);
      await rowOf(to).waitFor();
    }
  });

  test('selected nodes get a label, by which the list is filtered', async () => {
    await open('nodes');
    await page().getByLabel('Select all').check();
    await page().getByLabel(`Select ${nodes[0]}`).uncheck();
    await inspect('selection');
    await click('Set a label');
    await fill({ Label: 'room', Value: 'outside' });
    await plan('Save', 'label');
    await reports('is saved');
    await page().getByLabel('Filter by label').selectOption('room=outside');
    await rowOf(nodes[0]).waitFor({ state: 'detached' });
    await shows(`Select all ${nodes.length - 1}`);
  });

  test('an app for every node is listed with its version, and is pinned and restarted on one', async () => {
    await open('apps');
    await click('Paste a Compose file');
    await fill({ Name: 'meter', 'compose.yaml': METER });
    await plan('Install', 'meter');
    await reports('meter is running');
    await open(`nodes/${last}`);
    await click('Restart here meter');
    await confirmPlan('Restart here');
    await reports(/Restarted .* of meter/);
    await click('Pin version meter');
    await confirmPlan('Pin version');
    await reports('stays on its version of meter');
    await inspect('node');
    await open('nodes');
    await shows('meter 1 (pinned)', rowOf(last));
    await inspect('fleet');
    await open('apps/meter');
    await click('Stop');
    await confirmPlan('Stop');
    await reports('meter is stopped');
  });

  test("a node's page shows a hold, and cancels the shutdown that waits for it", async () => {
    await sh(lan.host(last), 'systemd-run --unit=survey systemd-inhibit --who=survey sleep 1000');
    await open(`nodes/${last}`);
    await shows('keeps a hold');
    await click('Shut down');
    await confirmPlan('Shut down', 'held', { staysOpen: true });
    await shows('The shutdown waits for');
    await open(`nodes/${last}`);
    await shows('The shutdown waits for');
    await inspect('hold');
    await click('Cancel the shutdown');
    await click('Cancel the shutdown', dialog());
    // The list of new problems for screen readers may have the sentence too. This waits until no element has it.
    await page().getByText('The shutdown waits for').first().waitFor({ state: 'detached' });
    await sh(lan.host(last), 'systemctl stop survey');
  });

  test('the node that serves the page has a plan for its removal, which another node makes', async () => {
    await open('nodes');
    const serving = (await page().locator('.brand small').innerText()).replace('via ', '');
    await list().getByRole('link', { name: serving }).click();
    await click(`Remove ${serving}`);
    await shows('remove it from the mesh for good', dialog());
    await inspect('plan-remove');
    await click('Back');
  });

  test('a node is checked, and a support bundle is downloaded', async () => {
    await open(`nodes/${last}`);
    await click('Check');
    await reports(`The checks of ${last} found`);
    await open('support');
    const [download] = await Promise.all([page().waitForEvent('download'), click('Download a support bundle')]);
    expect(readFileSync(await download.path(), 'utf8')).toContain(`${last}: doctor`);
  });

  test('the system is updated, and all nodes restart for it, each time with the tab closed', async () => {
    const hook = 'until [ -e /root/go ]; do sleep 1; done; touch /run/reboot-required';
    await Promise.all(hosts().map((host) => sh(host, `${REPOSITORY}; echo '${hook}' >/root/hook`)));
    await open('nodes');
    await follow(/^Updates$/);
    await click('Update the system');
    await confirmPlan('Update', 'system', { staysOpen: true });
    await shows('You can close this page');
    await open('nodes');
    await shows(`0 of ${nodes.length} nodes done, now`);
    await inspect('system-rollout');
    await Promise.all(hosts().map((host) => sh(host, 'touch go')));
    await open('releases');
    await page()
      .getByText('restart needed')
      .nth(nodes.length - 1)
      .waitFor({ timeout: 300_000 });
    for (const host of hosts()) expect(await sh(host, 'dpkg-query -W sample')).toBe('sample\t2');
    await inspect('restart-needed');

    await click('Restart');
    await confirmPlan('Restart', 'restart-all', { staysOpen: true });
    await shows('You can close this page');
    await page().goto('about:blank');
    expect(await Promise.all(hosts().map((host) => host.followDown(400_000)))).toEqual(nodes.map(() => 'reboot'));
    await reopen('nodes');
    await allAreOnline();
  });

  test('a node is shut down, and the list has its last contact', async () => {
    await open(`nodes/${last}`);
    await click('Shut down');
    await shows('cannot switch a node on', dialog());
    await confirmPlan('Shut down', 'shut-down', { staysOpen: true });
    // If the node serves the page, the page may never learn the result, and its message stays active.
    await shows(/shut down|which serves this page/, page().locator('.toast'));
    await follow(/^Nodes/);
    expect(await lan.host(last).followDown(180_000)).toBe('off');
    await shows(/ago$/, rowOf(last));
    await inspect('offline');
    await lan.host(last).powerOn();
    await allAreOnline();
  });

  test('roboNet is updated on every node, also on the one that serves the open page', async () => {
    mkdirSync(folder, { recursive: true });
    const maintainer = maintainerIn(folder);
    const { agent } = await statusOf(lan.host(nodes[0]));
    const build = 'c'.repeat(agent.build.length);
    const bytes = changed(readFileSync(robonetProgram()), [
      [agent.build, build],
      [agent.version, '9.0.0'],
    ]);
    await maintainer.publish('9.0.0', {
      build,
      files: { [`robonet-linux-${process.arch}.gz`]: gzipSync(bytes, { level: 1 }) },
    });
    // A published executable has this key built in.
    for (const host of hosts()) await sh(host, 'cat >/etc/robonet/release.pub', `${maintainer.publicKey()}\n`);
    await open('releases');
    await click('Update roboNet');
    await fill({ Address: `${site()}/served/` });
    await plan('Update', 'release');
    await reports('has started');
    await shows('Updating roboNet to 9.0.0');
    await inspect('release-rollout');
    await page().getByRole('progressbar').waitFor({ state: 'detached', timeout: 600_000 });
    for (const host of hosts()) expect((await statusOf(host)).agent.version).toBe('9.0.0');
  });

  test('automatic updates are turned on and off', async () => {
    const schedule = (name) =>
      click(/^Schedule/, page().locator('section', { has: page().getByRole('heading', { name, exact: true }) }));
    await open('releases');
    await schedule('System');
    await plan('Save', 'schedule');
    await reports('The next scheduled run');
    await schedule('roboNet');
    await fill({ Address: `${site()}/served/` });
    await plan('Save', 'release-schedule');
    await reports('The schedule is saved');
    await shows('every Sunday at 05:00');
    await shows('every Sunday at 02:00');
    await inspect('updates');
    for (const subject of ['System', 'roboNet']) {
      await schedule(subject);
      await dialog().getByLabel('When', { exact: true }).selectOption('off');
      await plan('Save', 'unschedule');
      await reports(/no longer|no schedule/);
    }
  });

  test('a node gets a fixed address, and the page says that no node has Wi-Fi', async () => {
    const [router] = await lan.lab.addHosts([{ name: 'router' }]);
    stopRouter = await startRouter(router);
    const host = lan.host(last);
    // The lab's cards are veths, and have an address already.
    const wired = WIRED.replace('Kind=!*', 'Name=eth0').replace('[Network]', '[Network]\nKeepConfiguration=static');
    await sh(host, 'cat >/etc/systemd/network/20-wired.network; systemctl enable --now systemd-networkd', wired);
    // A request that is under way while networkd configures the card can break off.
    await eventually('the card has its lease', async () => (await sh(host, 'ip -4 address show')).includes('dynamic'));
    await open('network');
    await inspect('network');
    await click('Add a Wi-Fi network');
    await shows('no node at this site has Wi-Fi', dialog());
    await click('Back');
    await follow(new RegExp(`^${last}$`));
    await shows(/^10\.77\.0\.1$/);
    await click('Set the address');
    await fill({ Address: '10.77.0.50' });
    await plan('Set the address', 'address', { staysOpen: true });
    await shows('You can close this page');
    await page().goto('about:blank');
    await eventually('the change is kept', async () => {
      const { operations } = JSON.parse(await sh(lan.host(nodes[0]), 'robonet operations --json'));
      return operations.some(({ kind, state }) => kind.startsWith('network.') && state === 'done');
    });
    expect(await sh(host, 'ip -4 address show eth0')).toContain('10.77.0.50/24');
    await reopen(`network/${last}`);
    await shows(/10\.77\.0\.50.*fixed/);
    await inspect('address');
  });
}
