/** An owner who closes the tab as soon as the mesh has their confirmation, and at most one signature. */
import type { Page } from 'playwright-core';
import { hrefOf } from '#agent/features/interfaces/ui/page/route.ts';
import { waitFor } from '../lab/wait-for.ts';

const isJobCall = (url: string): boolean => /\/api\/(?:action|job)$/.test(url);

/**
 * Call it before the confirming click. It resolves to the action's message, which it reads afterwards without the page's
 * code, so nothing more is signed. It resolves to undefined if the action ended before the tab could close.
 */
export function closeAfterConfirmation(page: Page): Promise<string | undefined> {
  let signatures = 0;
  const pending = page.waitForResponse(
    async (response) => {
      if (!isJobCall(response.url()) || response.request().method() !== 'POST') return false;
      const { sign } = await response.json();
      signatures += Number(sign !== undefined);
      return sign === undefined;
    },
    { timeout: 240_000 },
  );
  return pending.then(async (response) => {
    if (signatures > 1) throw new Error(`the page was asked for ${signatures} signatures`);
    const { job } = await response.json();
    if (job === undefined) return undefined;
    // The polls carry no session token, as if that of the closed tab had expired.
    const { authorization } = await response.request().allHeaders();
    const address = new URL(page.url());
    await page.goto(new URL('hello', response.url()).href);
    const outcome = await outcomeOf(page, job, authorization);
    if (outcome.link !== undefined) address.hash = hrefOf(outcome.link);
    // After a takeover, the browser may still have the address of the dead node for the mesh's name.
    await waitFor('the page opens', { withinMs: 90_000, everyMs: 1_000 }, () =>
      page.goto(address.href).then(() => true),
    );
    await page.locator('.blocks').waitFor({ state: 'attached' });
    return outcome.error === undefined ? outcome.message : `${outcome.error.message} ${outcome.error.effect ?? ''}`;
  });
}

async function outcomeOf(page: Page, job: string, authorization: string) {
  for (;;) {
    const response = await page.evaluate(
      ([body, headers]) => fetch('/api/job', { method: 'POST', headers, body }).then((each) => each.json()),
      [JSON.stringify({ job }), { authorization }],
    );
    if (response.sign !== undefined)
      throw new Error(`"${response.progress}" waits for a signature from the closed tab`);
    if (response.job === undefined) return response;
  }
}
