/** The size of the web page, and its speed in Chromium with 500 nodes. */
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { renderTable } from '#core/terminal/table.ts';
import { launchBrowser, openPage } from '#test/kit/browser.ts';
import { freePort } from '#test/kit/ui.ts';
import { startCommand } from '#test/lan/lab/command.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { median } from '../statistics.ts';
import type { SuiteOptions, SuiteResult } from '../suite.ts';
import { startSyntheticMesh } from './synthetic-mesh.ts';

const NODES = 500;
const WATCH_MS = 6_000;

/**
 * A browser script that records the longest time from an input to the next paint. Event Timing reports nothing under 16
 * ms.
 */
const OBSERVE = `
  window.slowestInput = 16;
  new PerformanceObserver((list) => list.getEntries().forEach(({ duration, interactionId }) => interactionId && (slowestInput = Math.max(slowestInput, duration))))
    .observe({ type: 'event', durationThreshold: 16 });`;

const TABLE_SHOWN = `new Promise(function look(resolve) {
  if (document.querySelector('tbody tr')) resolve(performance.now());
  else requestAnimationFrame(() => look(resolve));
})`;

export async function run({ rounds, say }: SuiteOptions): Promise<SuiteResult> {
  const [mesh, browser] = await Promise.all([startSyntheticMesh(NODES), launchBrowser()]);
  const main = join(import.meta.dirname, '../../agent/main.ts');
  const server = startCommand(
    [process.execPath, main, '--socket', mesh.socket, 'ui', '--listen', String(await freePort())],
    { timeoutMs: 600_000 },
  );
  try {
    const { value: url } = await waitFor(
      'the server listens',
      { withinMs: 60_000, evidence: server.stderr },
      () => /^\S+(?=\n)/.exec(server.stdout())?.[0],
    );
    const results: Readonly<Record<string, number>>[] = [];
    for (let round = 1; round <= rounds; round += 1) {
      say(`round ${round} of ${rounds}`);
      results.push(await measure(browser, url));
    }
    const rows = Object.keys(results[0] ?? {}).map((name) => {
      const values = results.map((result) => result[name] ?? 0);
      return [name, median(values).toFixed(1), Math.max(...values).toFixed(1)];
    });
    return {
      figures: results,
      table: renderTable(
        [{ heading: `web page, ${NODES} nodes` }, { heading: 'median' }, { heading: 'worst' }],
        rows,
      ).join('\n'),
    };
  } finally {
    server.child.kill();
    await Promise.all([browser.close(), mesh.stop()]);
  }
}

async function measure(browser: Browser, url: string): Promise<Readonly<Record<string, number>>> {
  const { page } = await openPage(browser, url);
  await page.getByRole('link', { name: 'Nodes', exact: true }).click();
  const loadMs = await page.evaluate<number>(TABLE_SHOWN);
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
  const busySeconds = async (): Promise<number> =>
    (await devtools.send('Performance.getMetrics')).metrics.find(({ name }) => name === 'TaskDuration')?.value ?? 0;
  const before = await busySeconds();
  await page.waitForTimeout(WATCH_MS);
  const busy = (await busySeconds()) - before;
  await page.evaluate(OBSERVE);
  const clickCpuMs: number[] = [];
  for (const name of ['Apps', 'Apps', 'Node', 'Next', 'Next']) {
    const button = await page.getByRole('button', { name, exact: true }).first().elementHandle();
    const atStart = await busySeconds();
    await button?.press('Enter');
    await page.evaluate('new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))');
    clickCpuMs.push(1_000 * ((await busySeconds()) - atStart));
  }
  await page.getByLabel('Filter All nodes').pressSequentially('node-499', { delay: 100 });
  await page.getByRole('link', { name: 'node-499' }).click();
  await page.locator('canvas').first().waitFor();
  const slowestInput = await page.evaluate<number>('slowestInput');
  const transfers = await page.evaluate<{ name: string; encodedBodySize?: number }[]>(
    'performance.getEntries().map((entry) => entry.toJSON())',
  );
  await page.close();
  const sizes = (isData: boolean): number[] =>
    transfers
      .filter(({ name }) => name.includes('/api/') === isData)
      .map(({ encodedBodySize = 0 }) => encodedBodySize / 1_000);
  return {
    'page files, compressed, kB': sizes(false).reduce((sum, size) => sum + size, 0),
    'one refresh, compressed, kB': sizes(true)[1] ?? 0,
    'first load until the table shows, ms': loadMs,
    'slowest input to paint, ms': slowestInput,
    'main thread CPU of the slowest sort or page turn, ms': Math.max(...clickCpuMs),
    'main thread CPU while updating, %': (100_000 * busy) / WATCH_MS,
  };
}
