/** Debian's Chromium, driven by Playwright. */
import axe from 'axe-core';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';

export const DESKTOP = { viewport: { width: 1280, height: 800 } } satisfies BrowserContextOptions;
export const PHONE = {
  viewport: { width: 390, height: 844 },
  isMobile: true,
  hasTouch: true,
} satisfies BrowserContextOptions;

/** No host name resolves, so neither the browser nor a page can reach the internet. */
export function launchBrowser(): Promise<Browser> {
  const args = [
    '--no-proxy-server',
    '--disable-gpu',
    '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE 10.*',
  ];
  return chromium.launch({ executablePath: '/usr/bin/chromium', args });
}

const hasControl = (side: 'FOLLOWING' | 'PRECEDING'): string => `
  [...(document.querySelector(':modal') ?? document).querySelectorAll('a[href], button, input, select, textarea, summary')]
    .filter((e) => e.checkVisibility({ visibilityProperty: true }) && e.tabIndex >= 0 && !e.matches(':disabled'))
    .some((e) => document.activeElement.compareDocumentPosition(e) & Node.DOCUMENT_POSITION_${side})`;

/**
 * Presses Tab until the control with this name has the focus. In Firefox it turns back at each end of the page,
 * because an automated Firefox never returns the focus from its toolbar.
 */
export async function tabTo(page: Page, name: RegExp): Promise<void> {
  const focused = '((e) => e.ariaLabel ?? (e.labels?.[0] ?? e).innerText)(document.activeElement).trim()';
  const wrapsAround = page.context().browser()?.browserType().name() === 'chromium';
  let isForward = true;
  for (let presses = 0; presses < 120; presses += 1) {
    if (!wrapsAround && !(await page.evaluate(hasControl(isForward ? 'FOLLOWING' : 'PRECEDING'))))
      isForward = !isForward;
    await page.keyboard.press(isForward ? 'Tab' : 'Shift+Tab');
    if (name.test(await page.evaluate<string>(focused))) return;
  }
  throw new Error(`the keyboard does not reach ${name}`);
}

/** Where an open page goes on when its node fails. */
const OTHER_NODE = /^https:\/\/(?:page-\w{48}\.local|10\.[\d.]+)\/(?:api|download)\//;

/** `faults` collects script errors, violations of the content security policy and requests to other origins. */
export async function openPage(
  browser: Browser,
  url: string,
  options: BrowserContextOptions = DESKTOP,
): Promise<{ page: Page; faults: string[] }> {
  const page = await browser.newPage(options);
  const faults: string[] = [];
  page.setDefaultTimeout(30_000);
  page.on('pageerror', (error) => faults.push(error.message));
  page.on('console', (message) => {
    if (/Content Security Policy|Trusted/.test(message.text())) faults.push(message.text());
  });
  page.on('request', (request) => {
    const isOwn = new URL(request.url()).origin === new URL(url).origin || OTHER_NODE.test(request.url());
    if (!isOwn) faults.push(request.url());
  });
  await load(page, url);
  return { page, faults };
}

/** Chromium aborts its connections when an interface appears, as they do while another test builds its LAN. */
async function load(page: Page, url: string): Promise<void> {
  const failures: string[] = [];
  const isAborted = (text: string): boolean => text.includes('ERR_NETWORK_CHANGED');
  page.on('requestfailed', (request) => failures.push(request.failure()?.errorText ?? ''));
  for (;;) {
    await page
      .goto(url)
      .catch((error) => (isAborted(error.message) ? failures.push(error.message) : Promise.reject(error)));
    if (!failures.splice(0).some(isAborted)) return;
    await page.goto('about:blank');
  }
}

/** One line for each element that breaks a rule of axe-core, WCAG 2.2 AA and its best practices included. */
export async function accessibilityViolations(page: Page): Promise<readonly string[]> {
  if ((await page.evaluate('typeof axe')) === 'undefined') await page.evaluate(axe.source);
  const { violations } = await page.evaluate<axe.AxeResults>(
    `axe.run({ resultTypes: ['violations'], rules: { 'target-size': { enabled: true } } })`,
  );
  return violations.flatMap(({ id, nodes }) =>
    nodes.map(({ html, failureSummary }) => `${id}: ${html.slice(0, 120)} ${failureSummary}`),
  );
}
