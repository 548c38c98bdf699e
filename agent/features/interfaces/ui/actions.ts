/** Runs the action behind a button, with the same signing as the commands. */
import { failureWords } from '#agent/features/cluster/approvals/public/command-words.ts';
import type { Action, ActionContext, ActionResult, Values } from '#agent/platform/contract/panel.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { isPending } from '#mesh/approvals/state.ts';
import type { Browser } from './jobs.ts';
import { UI_LIMITS } from './limits.ts';
import { operateFor } from './operate.ts';
import { POWER_WORDS } from './panels/power-actions.ts';
import type { Session } from './session.ts';

/** Short, so that the page gets its response before the node that serves it goes down. */
const POLL_MS = 100;

export async function perform(
  session: Session,
  action: Action,
  { values, plan }: Pick<ActionContext, 'values'> & { readonly plan?: string | undefined },
  browser: Browser,
): Promise<ActionResult> {
  const { label, confirm } = action;
  const subjects = Object.values(action.input).filter((value) => typeof value === 'string' && value !== '');
  const detail = confirm === undefined ? subjects.join(', ') : `confirmed "${confirm}"`;
  session.record(detail === '' ? label : `${label} (${detail})`);
  if (action.opens !== undefined) return action.opens(values);
  if (action.run !== undefined)
    return action.run({
      api: session.client,
      values,
      plan,
      progress: browser.progress,
      approved: approver(session, browser),
      signer: () => session.signer(browser),
      operate: operateFor(session, browser),
    });
  if (action.method === 'answer') {
    const { request = '', approves = false } = action.input;
    await session.answer({ request, approves, reason: values['reason'] || undefined }, browser);
    return { message: `The request is ${approves ? 'approved' : 'denied'}.` };
  }
  return callMethod(session, action as Action<'status'>, values, browser);
}

/** `action` may be of any method. Its type names one, so that its input and its result fit each other. */
async function callMethod(
  session: Session,
  action: Action<'status'>,
  values: Values,
  browser: Browser,
): Promise<ActionResult> {
  const { client } = session;
  const { method, label, done = `${label}: done.`, unlessDone = '' } = action;
  const typed = (action.fields ?? []).flatMap(({ name }) => (values[name] ? [[name, values[name]] as const] : []));
  const input = action.inputOf?.(values) ?? { ...action.input, ...Object.fromEntries(typed) };
  const result: unknown = await (action.isStream === true
    ? Array.fromAsync(client.stream(method as never, input as never))
    : client.call(method, input as never, { timeoutMs: 0 }));
  const request = (result as { readonly request?: unknown } | null)?.request;
  if (typeof request === 'string') {
    await session.confirm(request, { method, input }, browser);
    // A command such as formatting a disk ends soon, and the next step needs it.
    const runningMsMax = (method as string) === 'approvals.request' ? UI_LIMITS.stepMsMax : undefined;
    const { message, tone } = await awaitRequest(session, request, done, runningMsMax).catch((cause: unknown) => {
      throw isFault(cause) && unlessDone !== ''
        ? new Fault(cause, `${cause.message}. ${unlessDone}`, { cause })
        : cause;
    });
    if (tone === 'active') return { message: `${message} ${unlessDone}`.trim(), tone };
  }
  return (await action.describe?.(result as never, values)) ?? { message: done };
}

/**
 * Returns a function that has the browser sign a request, and waits until it has run. If the tab has closed, the
 * request stays unsigned under Approvals.
 */
function approver(session: Session, browser: Browser): ActionContext['approved'] {
  return async (request, origin) => {
    await session.confirm(request, origin, browser);
    const { message, tone } = await awaitRequest(session, request, '', UI_LIMITS.stepMsMax, browser.progress);
    if (tone === 'active') throw new Fault(ERROR_CODE.nodeNotBackOnline, message);
  };
}

/**
 * Waits for a high-risk request to finish, and throws if it fails. Unlike a command, it leaves a slow request pending
 * when it stops waiting.
 */
export async function awaitRequest(
  { client }: Session,
  request: string,
  done: string,
  runningMsMax: number = UI_LIMITS.requestMsMax,
  progress?: Browser['progress'],
): Promise<ActionResult> {
  let self: string | undefined;
  for (let waitedMs = 0; ; waitedMs += POLL_MS) {
    const view = await client.call('request', { request });
    if (view.phase === 'done') return { message: done };
    if (!isPending(view)) throw new Fault(ERROR_CODE.approvalNotGranted, failureWords(view));
    const doing =
      view.operation === 'reboot' || view.operation === 'shutdown' ? POWER_WORDS[view.operation].doing : undefined;
    if (doing !== undefined) self ??= (await client.call('status', {})).self.aid;
    const next = view.phase === 'certified' && doing !== undefined ? view.targets[view.outcomes.length] : undefined;
    if (next !== undefined && next.aid === self)
      return { message: `${doing} ${next.name}, which serves this page.`, tone: 'active' };
    if (next !== undefined) progress?.(`${doing} ${next.name}. You can close this page.`);
    const needsPerson = view.phase === 'open' && (view.operators.length === 0 || view.asksHere !== null);
    if (waitedMs >= (needsPerson ? UI_LIMITS.requestMsMax : runningMsMax)) {
      const state = view.phase === 'open' ? 'waits for approval' : 'is running';
      return { message: `The request ${state}. Follow it under Approvals.`, tone: 'active' };
    }
    await systemClock.sleep(POLL_MS);
  }
}
