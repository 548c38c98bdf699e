/** Runs the action behind a button, with the same signing as the commands. */
import type { AgentClient } from '#agent/api/client.ts';
import { answerRequest } from '#agent/lib/approvals/answer-command.ts';
import { shortId, signIfAdmin } from '#agent/lib/approvals/approval.ts';
import { failureWords } from '#agent/lib/approvals/command-words.ts';
import type { Action } from '#agent/platform/contract/panel.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { isPending } from '#mesh/approvals/state.ts';
import { UI_LIMITS } from './limits.ts';
import type { Outcome } from './panels/protocol.ts';
import type { Session } from './session.ts';

const POLL_MS = 200;

export async function perform(
  session: Session,
  action: Action,
  values: Readonly<Record<string, string>>,
): Promise<Outcome> {
  const { client, context } = session;
  const typed = (action.fields ?? []).flatMap(({ name }) => (values[name] ? [[name, values[name]] as const] : []));
  const input: Readonly<Record<string, unknown>> = { ...action.input, ...Object.fromEntries(typed) };
  const subjects = Object.values(action.input).filter((value) => typeof value === 'string' && value !== '');
  const detail = action.confirm === undefined ? subjects.join(', ') : `confirmed "${action.confirm}"`;
  context.output.note(printable(`From the page: ${action.label}${detail === '' ? '' : ` (${detail})`}`));
  if (action.method === 'answer') {
    // An admin signs, and a voter without a key votes; `robonet approve` decides which applies.
    const { request = '', approves = false } = action.input;
    await session.runCommand([request], { reason: input['reason'] }, (invocation) =>
      answerRequest(invocation, context, approves),
    );
    return { message: `Request ${shortId({ id: request })} ${approves ? 'approved' : 'denied'}.` };
  }
  const result: unknown = await client.call(action.method, input as never);
  const request = (result as { readonly request?: unknown } | null)?.request;
  return {
    message: typeof request === 'string' ? await signAndWait(client, request, context) : `${action.label}: done.`,
  };
}

/** Unlike a command, this leaves a slow request pending when it stops waiting. */
export async function signAndWait(client: AgentClient, request: string, context: VerbContext): Promise<string> {
  await signIfAdmin(client, request, context);
  for (const deadline = systemClock.mono() + UI_LIMITS.requestMsMax; ; await systemClock.sleep(POLL_MS)) {
    const view = await client.call('request', { request });
    if (view.phase === 'done') return `Done: ${view.what}.`;
    if (!isPending(view)) throw new Fault('RN-MESH-072', failureWords(view));
    if (systemClock.mono() > deadline)
      return `Request ${shortId(view)} ${view.phase === 'open' ? 'waits for approval' : 'is running'}. Follow it under Approvals.`;
  }
}
