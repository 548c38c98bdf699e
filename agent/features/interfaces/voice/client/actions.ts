/** Carries out a confirmed change with the user's own rights and key. */
import { clientFor } from '#agent/cli/connection.ts';
import { actionOf } from '#agent/features/work/actions/public/registry.ts';
import { planAnswer } from '#agent/features/cluster/approvals/public/answer.ts';
import { failureWords } from '#agent/features/cluster/approvals/public/command-words.ts';
import { currentAdmin, sign } from '#agent/features/cluster/approvals/public/signing.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { reporterOf } from '#agent/platform/contract/work-context.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import type { Order } from '#mesh/approvals/request.ts';
import { isPending } from '#mesh/approvals/state.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { Messages } from '../dialogue/messages.ts';
import { inEnglish, type Part } from '../dialogue/reply.ts';

/**
 * How long to wait for the voters to count a signature, so that the reply is not "waiting" for a request that needs
 * nobody else.
 */
const APPROVAL_WAIT_MS = 1_500;
const POLL_MS = 100;

export type Action =
  | {
      readonly kind: 'sentence';
      readonly sentence: string;
      readonly plan: string;
      readonly verbs: readonly string[];
      readonly targets: readonly string[];
    }
  | { readonly kind: 'acknowledge'; readonly alert: string }
  | { readonly kind: 'request'; readonly request: string; readonly approves: boolean }
  | { readonly kind: 'step'; readonly run: string; readonly step: string; readonly approves: boolean };

export interface Applied {
  readonly parts: readonly Part[];
  /** The ID of the high-risk request that the action made, if that request has not ended yet. */
  readonly request?: string;
}

export async function applyAction(
  action: Action,
  invocation: Invocation,
  context: VerbContext,
  messages: Messages,
): Promise<Applied> {
  const client = clientFor(invocation);
  const { signal } = context;
  switch (action.kind) {
    case 'acknowledge':
      await client.call('alerts.acknowledge', { alert: action.alert }, { signal });
      return { parts: [messages.acknowledged] };
    case 'step':
      await client.call(
        'workflows.approve',
        { run: action.run, step: action.step, approved: action.approves },
        { signal },
      );
      return { parts: [action.approves ? messages.approved : messages.denied] };
    case 'request': {
      const decision = { request: action.request, approves: action.approves, reason: 'by voice or switch' };
      const planned = await planAnswer(client, decision, { ...context, output: reporterOf(() => undefined) });
      await planned.submit();
      return { parts: [action.approves ? messages.approved : messages.denied] };
    }
    case 'sentence':
      return runSentence(action, invocation, context, messages);
  }
}

export function progressOf(view: CommandView, messages: Messages): Part[] {
  if (view.phase === 'open') return [messages.waitingForQuorum(view.given, view.needed)];
  if (view.phase === 'certified') return [messages.started];
  return view.phase === 'done' ? [messages.done] : [messages.failed, inEnglish(failureWords(view))];
}

async function runSentence(
  action: Extract<Action, { kind: 'sentence' }>,
  invocation: Invocation,
  context: VerbContext,
  messages: Messages,
): Promise<Applied> {
  const client = clientFor(invocation);
  const { request, answer } = await client.call(
    'language.run',
    { sentence: action.sentence, confirm: action.plan },
    { signal: context.signal, timeoutMs: 0 },
  );
  if (request === null) return { parts: [inEnglish(answer)] };
  const admin = await currentAdmin(client, context);
  if (admin !== null) await sign(client, admin, 'confirm', request, (order) => wasReadBack(order, action));
  let view = await client.call('request', { request });
  for (let waited = 0; view.phase === 'open' && waited < APPROVAL_WAIT_MS; waited += POLL_MS) {
    await systemClock.sleep(POLL_MS);
    view = await client.call('request', { request });
  }
  return { parts: progressOf(view, messages), ...(isPending(view) ? { request } : {}) };
}

/**
 * Whether a request has only the operation and the nodes that were read back to the user. The key signs nothing else.
 */
function wasReadBack({ operation, targets }: Order, action: Extract<Action, { kind: 'sentence' }>): boolean {
  const operations = action.verbs.flatMap((verb) => actionOf(verb)?.operation ?? []);
  if (operations.length === 0) return operation === 'store-write' || operation.startsWith('feature-');
  return operations.some((each) => each === operation) && targets.every((aid) => action.targets.includes(aidText(aid)));
}
