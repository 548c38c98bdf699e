/** Runs the action behind a button, with the same signing as the commands. */
import { failureWords } from '#agent/features/cluster/approvals/public/command-words.ts';
import type { UnaryMethod } from '#agent/platform/contract/contract.ts';
import type { Action, ActionContext, ActionResult } from '#agent/platform/contract/panel.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { isPending } from '#mesh/approvals/state.ts';
import type { Browser } from './jobs.ts';
import { UI_LIMITS } from './limits.ts';
import { operateFor } from './operate.ts';
import type { Session } from './session.ts';

const POLL_MS = 200;

export async function perform(
  session: Session,
  action: Action,
  { values, plan }: Pick<ActionContext, 'values'> & { readonly plan?: string | undefined },
  browser: Browser,
): Promise<ActionResult> {
  const { method, label, confirm } = action;
  const subjects = Object.values(action.input).filter((value) => typeof value === 'string' && value !== '');
  const detail = confirm === undefined ? subjects.join(', ') : `confirmed "${confirm}"`;
  session.record(detail === '' ? label : `${label} (${detail})`);
  if (action.run !== undefined) {
    const sign: ActionContext['sign'] = (request, origin = { method, input: action.input }) =>
      session.confirm(request, origin, browser);
    const callApproved = approvingCaller(session, browser);
    const approved = approver(session, browser);
    const tokenFor: ActionContext['tokenFor'] = (node) => session.tokenFor(node, browser);
    const signer: ActionContext['signer'] = () => session.signer(browser);
    const operate = operateFor(session, browser);
    const { progress } = browser;
    return action.run({
      api: session.client,
      values,
      plan,
      progress,
      sign,
      callApproved,
      approved,
      tokenFor,
      signer,
      operate,
    });
  }
  if (action.method === 'answer') {
    const { request = '', approves = false } = action.input;
    await session.answer({ request, approves, reason: values['reason'] || undefined }, browser);
    return { message: `The request is ${approves ? 'approved' : 'denied'}.` };
  }
  const typed = (action.fields ?? []).flatMap(({ name }) => (values[name] ? [[name, values[name]] as const] : []));
  const input = { ...action.input, ...Object.fromEntries(typed) };
  const result: unknown = await session.client.call(method as UnaryMethod, input as never, { timeoutMs: 0 });
  const request = (result as { readonly request?: unknown } | null)?.request;
  if (typeof request !== 'string') return { message: action.done ?? `${label}: done.` };
  await session.confirm(request, { method, input }, browser);
  // An operation such as formatting a disk ends soon, and the next step needs it.
  const runningMsMax = method === 'approvals.request' ? UI_LIMITS.stepMsMax : undefined;
  return awaitRequest(session, request, action.done ?? `${label}: done.`, runningMsMax);
}

/**
 * Returns a function that makes one high-risk call, has it signed and waits for it. A second call throws, because the
 * tab may close after the first signature and leave the second request unsigned.
 */
function approvingCaller(session: Session, browser: Browser): ActionContext['callApproved'] {
  let isUsed = false;
  return async (method, input) => {
    if (isUsed) throw new Error(`${method} is the second high-risk call of one action, which must be an operation`);
    isUsed = true;
    const result = await session.client.call(method, input, { timeoutMs: 0 });
    const { request } = (result ?? {}) as { request?: unknown };
    if (typeof request !== 'string') return result;
    await session.confirm(request, { method, input }, browser);
    const { message, tone } = await awaitRequest(session, request, '', UI_LIMITS.stepMsMax);
    const next = `${message} If the problem remains after that, use its button again.`;
    if (tone === 'active') throw new Fault(ERROR_CODE.nodeNotBackOnline, 'a step has not finished yet', { next });
    return result;
  };
}

/**
 * Returns a function that has the browser sign a request, and waits until it has run. If the tab has closed, the
 * request stays unsigned under Approvals.
 */
function approver(session: Session, browser: Browser): ActionContext['approved'] {
  return async (request, origin) => {
    await session.confirm(request, origin, browser);
    const { message, tone } = await awaitRequest(session, request, '', UI_LIMITS.stepMsMax);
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
): Promise<ActionResult> {
  for (let waitedMs = 0; ; waitedMs += POLL_MS) {
    const view = await client.call('request', { request });
    if (view.phase === 'done') return { message: done };
    if (!isPending(view)) throw new Fault(ERROR_CODE.approvalNotGranted, failureWords(view));
    const needsPerson = view.phase === 'open' && (view.operators.length === 0 || view.asksHere !== null);
    if (waitedMs >= (needsPerson ? UI_LIMITS.requestMsMax : runningMsMax)) {
      const state = view.phase === 'open' ? 'waits for approval' : 'is running';
      return { message: `The request ${state}. Follow it under Approvals.`, tone: 'active' };
    }
    await systemClock.sleep(POLL_MS);
  }
}
