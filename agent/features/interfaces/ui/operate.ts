/**
 * Starts and follows a long operation for a button. After its single signature, the operation no longer needs the page.
 */
import { withoutFullStop } from '#core/terminal/sentence.ts';
import { followOperation, resultOf, startOperation } from '#agent/features/cluster/operations/public/client.ts';
import type { ActionContext } from '#agent/platform/contract/panel.ts';
import { follows } from '#agent/platform/operations/rules.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import type { Browser } from './jobs.ts';
import type { Session } from './session.ts';

export function operateFor(session: Session, browser: Browser): ActionContext['operate'] {
  return async (kind, input, options = {}) => {
    const { client } = session;
    const started = await startOperation(client, kind, input, options, await session.signer(browser));
    const signed = { input, acceptLosses: options.acceptLosses ?? [] };
    const show = (text: string): void =>
      browser.progress(`${text.charAt(0).toUpperCase()}${withoutFullStop(text.slice(1))}. You can close this page.`);
    const ended = await followOperation(client, started, {
      onEvent: ({ kind, text, data }) => {
        if (kind === 'data') options.onData?.(data);
        if (text) show(text);
      },
      onState: ({ activity }) => show(activity),
      // If the tab is closed, the request shows under Approvals.
      onRequest: async (request, origin) => {
        if (follows(kind, signed, origin)) await session.confirm(request, origin, browser).catch(ignoreFault);
      },
    });
    // The tab may be closed by now, so a failure stays in `status`.
    return resultOf(ended, options.onOmission);
  };
}
