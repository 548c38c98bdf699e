/** High-risk commands at the command line: previews them, signs them, shows what they wait for, and cancels them on Ctrl-C. */
import { existsSync } from 'node:fs';
import type { AgentClient } from '#agent/api/client.ts';
import { callReconnecting } from '#agent/api/reconnecting.ts';
import type { Api, ApiCaller, InputOf } from '#agent/platform/contract/contract.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { ClientContext } from '#agent/platform/contract/work-context.ts';
import { formatDuration, formatRelative } from '#core/terminal/duration.ts';
import { printable } from '#core/terminal/table.ts';
import { operationOf, takesPerson } from '#mesh/approvals/catalogue.ts';
import { isPending } from '#mesh/approvals/state.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { Preview } from '#mesh/ledger/request-progress.ts';
import type { Ordered } from '#mesh/node/state/views.ts';
import { failureWords, nextOf } from './command-words.ts';
import { compareOrder } from './intent.ts';
import { missingQuorum, quorumAdvice } from './quorum.ts';
import { type Admin, currentAdmin, sign } from './signing.ts';
import { detailsOf, grantsOf, requestSentence } from '#agent/lib/requests/sentences.ts';

const POLL_MS = 100;
/** The time before the first progress message. Most requests finish sooner and need none. */
const QUIET_MS = 700;
const QUORUM_POLL_MS = 2_000;
/** How long to wait for a cancellation after Ctrl-C. The program has only two seconds to clean up. */
const INTERRUPT_WAIT_MS = 1_000;

export type Previewed = InputOf<Api['approvals.preview']>;

/**
 * Runs the checks of a high-risk command without requesting it, and returns a sentence on the approval that it needs
 * and what it would wait for.
 */
export async function outlook(client: AgentClient, command: Previewed, context: ClientContext): Promise<string> {
  // Every role may preview, but only an admin may make a high-risk request.
  await client.checkRole('approvals.request', context.signal);
  return approvalText(client, await client.call('approvals.preview', command, { signal: context.signal }), context);
}

/**
 * Returns a sentence on who must still approve a previewed request, given the user's key, and what the request would
 * wait for.
 */
export async function approvalText(
  client: AgentClient,
  { needsPerson, waitingFor, admins = 1 }: Preview,
  context: ClientContext,
): Promise<string> {
  const isCovered = !needsPerson || (await currentAdmin(client, context)) !== null;
  const approval =
    needsPerson && admins > 1
      ? `${String(admins)} different admins must sign it.`
      : isCovered
        ? 'No further approval is needed.'
        : 'An admin, or a person on another voter, must approve it.';
  return waitingFor === null ? approval : `${approval} It must wait for ${waitingFor}.`;
}

/**
 * Returns an API caller that also signs the high-risk request that a call returns, and waits until that request is
 * done.
 */
export function approvingCaller(client: AgentClient, context: ClientContext): ApiCaller['call'] {
  return async (method, input) => {
    const value = await client.call(method, input, { signal: context.signal, timeoutMs: 0 });
    return approved(client, { request: (value as { request?: string } | null)?.request ?? null, value }, context);
  };
}

/** Signs the request if the user is an admin, and waits until it is done. Throws if it fails, or if a target reports nothing for `patienceMs`. */
export async function approved<Value>(
  client: AgentClient,
  { request, value }: Ordered<Value>,
  context: ClientContext,
  patienceMs = Infinity,
): Promise<Value> {
  if (request === null) return value;
  const { output, signal } = context;
  const admin = await signIfAdmin(client, request, context);
  const beganAt = systemClock.mono();
  let told = '';
  let quorum: { readonly at: number; readonly words?: string } = { at: beganAt + QUIET_MS - QUORUM_POLL_MS };
  let steps = 0;
  let stepAt = beganAt;
  let view: CommandView | undefined;
  for (;;) {
    if (signal.aborted)
      throw new Fault(ERROR_CODE.interrupted, 'interrupted', {
        effect: await withdraw(client, request, admin, context),
      });
    const isRemoteReboot: boolean = view?.operation === 'reboot' && (await client.remote()) !== undefined;
    view = await (isRemoteReboot ? viewOfReboot(client, request, context) : client.call('request', { request }));
    if (view.phase === 'done') {
      client.noteChange();
      return value;
    }
    if (!isPending(view)) throw failureOf(view);
    if (view.phase === 'open' || view.outcomes.length > steps) {
      steps = view.outcomes.length;
      stepAt = systemClock.mono();
    }
    if (systemClock.mono() - stepAt > patienceMs) {
      const text = printable(
        `gave up after ${formatDuration(patienceMs)} waiting for ${view.waitingFor ?? `${nextOf(view) ?? 'a node'} to finish`}`,
      );
      // A slow step may finish on its own. A blocked step is cancelled, because it must not start when nobody is
      // watching.
      throw new Fault(
        ERROR_CODE.nodeNotBackOnline,
        text,
        view.waitingFor == null ? {} : { effect: await withdraw(client, request, admin, context) },
      );
    }
    if (view.phase === 'open' && systemClock.mono() - quorum.at > QUORUM_POLL_MS) {
      const status = await client.call('status', {});
      const missing = missingQuorum(status, view.needed);
      quorum = {
        at: systemClock.mono(),
        ...(missing !== undefined && {
          words: `Waiting for a quorum: ${missing}. ${quorumAdvice(status)} Ctrl-C cancels.`,
        }),
      };
    }
    const words = (view.phase === 'open' ? quorum.words : undefined) ?? progressWords(view);
    if (words !== told && systemClock.mono() - beganAt > QUIET_MS) {
      if (told === '' && admin === null && view.phase === 'open') noteMissingKey(context);
      told = words;
      output.note(words);
    }
    await systemClock.sleep(POLL_MS);
  }
}

/** The node that this client uses may be the one that reboots. Another member, or that node once it is back, tells the result. */
async function viewOfReboot(client: AgentClient, request: string, context: ClientContext): Promise<CommandView> {
  try {
    return await callReconnecting(client, () => client.call('request', { request }), context);
  } catch (error) {
    if (!isFault(error, ERROR_CODE.agentNotRunning)) throw error;
    throw new Fault(ERROR_CODE.nodeNotBackOnline, `no node answers after the reboot: ${error.message}`, {
      cause: error,
    });
  }
}

function noteMissingKey({ env, output }: ClientContext): void {
  const path = env['ROBONET_OPERATOR_KEY'];
  if (path && !existsSync(path))
    output.note(printable(`Not signing: ROBONET_OPERATOR_KEY names ${path}, which does not exist.`));
}

export function failureOf(view: CommandView): Fault {
  const code = view.outcomes.some(({ result }) => result !== 'done')
    ? ERROR_CODE.approvedCommandFailed
    : ERROR_CODE.approvalNotGranted;
  return new Fault(
    code,
    failureWords(view),
    view.phase === 'vetoed' || view.phase === 'expired' ? { effect: 'Nothing was changed.', changedNothing: true } : {},
  );
}

/**
 * Signs a request if the user is an admin whose key is available, and returns that admin, or else null. Throws if the
 * request differs from what the command asked for.
 */
export async function signIfAdmin(client: AgentClient, request: string, context: ClientContext): Promise<Admin | null> {
  const origin = client.originOf(request);
  const admin = await currentAdmin(client, context);
  if (admin === null || context.signal.aborted) return admin;
  try {
    await sign(client, admin, 'confirm', request, (order, text) => {
      const verdict = compareOrder(order, origin);
      if (verdict === 'unverified') context.output.note(printable(`Signing: ${text}`));
      return verdict !== 'different';
    });
    return admin;
  } catch (error) {
    if (isFault(error, ERROR_CODE.interrupted)) await withdraw(client, request, null, context);
    // A command that waits again after a lost connection has signed before.
    if (isFault(error, ERROR_CODE.nodeCannotApprove) && (await hasSigned(client, request, admin))) return admin;
    if (!isFault(error, ERROR_CODE.operatorKeyUnavailable)) throw error;
    context.output.note(`Not signing: ${error.message}.`);
    return null;
  }
}

async function hasSigned(client: AgentClient, request: string, { name }: Admin): Promise<boolean> {
  const { operators } = await client.call('request', { request });
  return operators.includes(name);
}

async function withdraw(
  client: AgentClient,
  request: string,
  admin: Admin | null,
  { output }: ClientContext,
): Promise<string> {
  const result = await cancel(client, request, admin, INTERRUPT_WAIT_MS).catch((error: unknown) => {
    if (!isFault(error)) throw error;
    return `Request ${shortId({ id: request })} was not cancelled: ${error.message}.`;
  });
  output.note(result);
  return result;
}

/**
 * Cancels a request as `admin`, or as the issuing node if `admin` is null. Waits up to `waitMs`, and returns a sentence
 * on the result. With `denialReason`, the admin denies the request.
 */
export async function cancel(
  client: AgentClient,
  request: string,
  admin: Admin | null,
  waitMs: number,
  denialReason?: string,
): Promise<string> {
  try {
    await (admin === null
      ? client.call('approvals.cancel', { request })
      : sign(client, admin, 'cancel', request, () => true, denialReason));
  } catch (error) {
    if (!isFault(error, ERROR_CODE.meshVersionTooOld)) throw error;
    await client.call('answer', { request, approves: false, reason: 'cancelled' });
  }
  const id = shortId({ id: request });
  for (const deadline = systemClock.mono() + waitMs; systemClock.mono() < deadline; await systemClock.sleep(POLL_MS)) {
    const view = await client.call('request', { request });
    if (view.phase === 'done') return `Request ${id} finished before it could be cancelled.`;
    if (!isPending(view)) return `Request ${id}: ${failureWords(view)}.`;
  }
  return `The cancellation of ${id} is not in the log yet. The agent keeps sending it; check with \`robonet requests\`.`;
}

export function shortId({ id }: Pick<CommandView, 'id'>): string {
  return id.slice(0, 8);
}

export function progressWords(view: CommandView, cancel = ' Ctrl-C cancels.'): string {
  if (view.phase === 'open') {
    const isSigned = view.operators?.length > 0;
    const hasVoters = view.given >= view.needed;
    const lacksPerson =
      takesPerson(operationOf(view.operation), view.voters) &&
      !view.decisions.some(({ approves, person }) => approves && person);
    if (!isSigned && hasVoters && !lacksPerson)
      return `Enough voters agree. Waiting for the leader to record it.${cancel}`;
    const votes = hasVoters ? 'enough voters, but no person' : `${String(view.given)} of ${String(view.needed)} voters`;
    const progress = isSigned ? `signed by ${view.operators.join(', ')}` : votes;
    return printable(
      `Waiting for approval (${progress}). Run \`robonet approve ${shortId(view)}\` as ${isSigned ? 'another' : 'an'} admin or on another voter.${cancel}`,
    );
  }
  const done =
    view.outcomes.length === 0 ? 'Approved.' : `Done on ${view.outcomes.map(({ name }) => name).join(', ')}.`;
  return printable(
    view.waitingFor == null
      ? `${done} Running on ${nextOf(view) ?? '-'}.`
      : `${done} Waiting for ${view.waitingFor}.${cancel}`,
  );
}

/** Returns the lines of a pending request: who wants what, what an approval covers, and what it waits for. */
export function requestLines(view: CommandView, dim: (text: string) => string): readonly string[] {
  const { phase, given, needed, expiresAt, waitingFor } = view;
  const progress = waitingFor == null ? 'It is running.' : `It is waiting for ${waitingFor}.`;
  const state =
    phase === 'open'
      ? `It has ${String(given)} of ${String(needed)} approvals, and expires ${formatRelative(expiresAt, systemClock.wall())}.`
      : progress;
  return [
    printable(`${shortId(view)}  ${requestSentence(view)}`),
    ...grantsOf(view).map((text) => printable(`  - ${text}`)),
    ...detailsOf(view).map((text) => dim(printable(`    ${text}`))),
    printable(`  ${state}`),
  ];
}
