/** Answers a request, or prepares the change that it asks for. Changes nothing. */
import { readCheckedStatus } from '#agent/features/cluster/status/public/read-status.ts';
import type { AgentClient } from '#agent/api/client.ts';
import type { AlertView } from '#agent/features/monitoring/alerts/contract.ts';
import { VOICE_LIMITS } from '../common/limits.ts';
import type { Language } from '../common/settings.ts';
import { ALL_NODES, type CommandName, COMMANDS, labelOf, type Request } from '../dialogue/command-table.ts';
import type { Change, Outcome } from '../dialogue/machine.ts';
import { MESSAGES } from '../dialogue/messages.ts';
import { inEnglish, type Part } from '../dialogue/reply.ts';
import { paginate, rowText, type Summary, summarizeStatus } from '../dialogue/summaries.ts';
import type { Action } from './actions.ts';

export type Resolution = (
  | Exclude<Outcome<Action>, { type: 'change' }>
  | { readonly type: 'change'; readonly change: Change<Action> }
) & {
  /** The plan ID that `robonet do` gives the same request. */
  readonly plan?: string;
  /** The sentence that was parsed, which the next request may correct. */
  readonly sentence?: string;
};

const ALL_EXPLICITLY = /\b(all (of )?(the |my )?(nodes|machines)|every (node|machine))\b/i;

interface Item {
  readonly id: string;
  readonly label: string;
  readonly action: Action;
}

export function sentenceOf(request: Request): string | undefined {
  if (request.command === 'sentence') return request.text;
  const { sentence } = COMMANDS[request.command];
  return sentence === undefined
    ? undefined
    : `${sentence} ${(request.node ?? ALL_NODES) === ALL_NODES ? 'all nodes' : request.node}`;
}

export async function resolve(
  request: Request,
  client: AgentClient,
  language: Language,
  signal: AbortSignal,
  previous?: string,
): Promise<Resolution> {
  const messages = MESSAGES[language];
  const sentence = sentenceOf(request);
  if (sentence !== undefined || request.command === 'sentence')
    return resolveSentence(sentence ?? '', request, client, language, signal, previous);
  const { command, item } = request;
  switch (command) {
    case 'alerts': {
      const alerts = await firingAlerts(client, signal);
      return listing(
        messages.alerts(alerts.length),
        alerts.map(({ summary }) => summary),
      );
    }
    case 'requests': {
      const waiting = await waitingItems(client, true, signal);
      return listing(
        messages.requests(waiting.length),
        waiting.map(({ label }) => label),
      );
    }
    case 'acknowledge': {
      const alerts = (await firingAlerts(client, signal)).filter(({ acknowledgedBy }) => acknowledgedBy === null);
      const items = alerts.map(({ id, summary }): Item => ({
        id,
        label: summary,
        action: { kind: 'acknowledge', alert: id },
      }));
      return pick(items, command, item?.id, messages.nothingToAcknowledge, language);
    }
    case 'approve':
    case 'deny':
      return pick(
        await waitingItems(client, command === 'approve', signal),
        command,
        item?.id,
        messages.requests(0),
        language,
      );
    case 'privacy': {
      const { recognizers, server } = await client.call('voice.audit', {}, { signal });
      return answer({ parts: [messages.privacy(recognizers, server, VOICE_LIMITS.auditRecordsMax)], pages: [] });
    }
    default:
      return answer(summarizeStatus(await readCheckedStatus(client, signal), messages));
  }
}

async function resolveSentence(
  said: string,
  request: Request,
  client: AgentClient,
  language: Language,
  signal: AbortSignal,
  previous?: string,
): Promise<Resolution> {
  const plan = await client.call(
    'language.plan',
    { sentence: said, previous: request.command === 'sentence' ? previous : undefined },
    { signal },
  );
  if (plan.kind === 'refusal')
    return { type: 'reply', reply: { kind: 'not-understood', parts: [inEnglish(plan.message)] } };
  if (plan.kind === 'choices')
    return { type: 'choices', choices: plan.choices.map((text) => ({ command: 'sentence', text })) };
  // A word that the plan ignores may have been misheard.
  if (plan.ignored !== undefined) {
    const message = `"${plan.ignored.join(' ')}" has no meaning here`;
    return { type: 'reply', reply: { kind: 'not-understood', parts: [inEnglish(message)] } };
  }
  const sentence = plan.sentence ?? said;
  if (!plan.needsConfirmation) {
    const result = await client.call('language.run', { sentence }, { signal, timeoutMs: 0 });
    return {
      ...answer({
        parts: [inEnglish(result.answer)],
        pages: paginate(result.rows.map((row) => inEnglish(rowText(row)))),
      }),
      plan: plan.id,
      sentence,
    };
  }
  const isOfAll =
    plan.steps.some((step) => step.kind === 'query' && step.on.length + step.needs.length === 0) &&
    plan.steps.every(({ kind }) => kind !== 'filter' && kind !== 'rank');
  if (isOfAll && plan.steps.some(({ kind }) => kind === 'act') && !ALL_EXPLICITLY.test(said))
    return { type: 'reply', reply: { kind: 'refusal', parts: [MESSAGES[language].notAllNodes] } };
  const { nodes, self } = await client.call('status', {}, { signal });
  const targets = [self, ...nodes].filter(({ name }) => plan.targets.includes(name)).map(({ aid }) => aid);
  const verbs = plan.steps.flatMap((step) => (step.kind === 'act' ? step.action : []));
  const readBack: Part =
    request.command === 'sentence'
      ? inEnglish(plan.summary)
      : MESSAGES[language].readBack(capitalized(labelOf(request.command, language)), plan.targets);
  const action = { kind: 'sentence', sentence, plan: plan.id, verbs, targets } as const;
  return {
    type: 'change',
    change: { readBack: [readBack], description: plan.summary, action },
    plan: plan.id,
    sentence,
  };
}

async function firingAlerts(client: AgentClient, signal: AbortSignal): Promise<AlertView[]> {
  const { alerts } = await client.call('alerts.list', {}, { signal });
  return alerts.toSorted((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical'));
}

/** Returns the high-risk requests and workflow steps that wait for a person's approval. */
async function waitingItems(client: AgentClient, approves: boolean, signal: AbortSignal): Promise<Item[]> {
  const [{ approvals }, steps] = await Promise.all([
    client.call('status', {}, { signal }),
    client.call('workflows.approvals', {}, { signal }),
  ]);
  return [
    ...approvals
      .filter(({ phase }) => phase === 'open')
      .map(({ id, what, by, requester = by.name }): Item => ({
        id,
        label: `${what}, asked by ${requester}`,
        action: { kind: 'request', request: id, approves },
      })),
    ...steps.map(({ run, step, workflow, message }): Item => ({
      id: `${run}/${step}`,
      label: `${workflow}: ${message}`,
      action: { kind: 'step', run, step, approves },
    })),
  ];
}

function pick(
  items: readonly Item[],
  command: CommandName,
  chosen: string | undefined,
  none: string,
  language: Language,
): Resolution {
  const [item, ...others] = items.filter(({ id }) => id === (chosen ?? id));
  if (item === undefined) return answer({ parts: [none], pages: [] });
  if (others.length > 0)
    return { type: 'choices', choices: items.map(({ id, label }) => ({ command, item: { id, label } })) };
  const readBack = [`${capitalized(labelOf(command, language))}:`, inEnglish(item.label)];
  return {
    type: 'change',
    change: { readBack, description: `${capitalized(command)}: ${item.label}`, action: item.action },
  };
}

function listing(heading: string, items: readonly string[]): Resolution {
  const [first = [], ...pages] = paginate(items.map(inEnglish));
  return answer({ parts: [heading, ...first], pages });
}

function answer({ parts, pages }: Summary): Resolution {
  return { type: 'reply', reply: { kind: 'answer', parts }, pages };
}

function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
