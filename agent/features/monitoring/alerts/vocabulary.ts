/** Sentences about alerts. */
import {
  counted,
  droppedBefore,
  listing,
  listOf,
  momentWords,
  rangeWords,
  withLead,
} from '#agent/platform/contract/answers.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import {
  type Answer,
  type AnyFrame,
  commandFrame,
  frame,
  type FrameContext,
  type NameType,
  restatedFrame,
  type TimeRange,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import type { AlertView } from './contract.ts';
import { ALERT_LIMITS } from './limits.ts';
import { conditionText } from './rules.ts';
import { stateOf } from './state-words.ts';

const ALERT: NameType = {
  nouns: 'alert, alarm',
  list: async (api) => [...new Set((await api.call('alerts.list', {})).alerts.map(({ rule }) => rule))],
  aliases: (rule) => rule.split(/[-_]/),
};
const RULE: NameType = {
  ...ALERT,
  nouns: 'rule',
  list: async (api) => (await api.call('alerts.rules', {})).rules.map(({ name }) => name),
};
const SILENCE: NameType = {
  nouns: 'silence',
  list: async (api) => (await api.call('alerts.list', {})).silences.map(({ id }) => id),
};
const ALERTS = 'alert, alarm, notification, alerting, pager';

const ABOUT_ALERTS = `active, open, going off, go off, went off, triggered, raised, status, new, outstanding, should, know, worry, pending, sent, why, ringing, recent, latest, last, unresolved, history, warning, attention, missed, miss, came in, received, up, state,
  on, going, ongoing, live, raise, trigger, about, mean, bad, send, problem, wrong, cause, still on, red`;
const KINDS = {
  critical: 'critical, important, serious, urgent',
  unacknowledged: 'unacknowledged, unacked, unread, not acknowledged',
  acknowledged: 'acknowledged',
  resolved: 'resolved, cleared',
};
const kinds = { type: { choices: KINDS } } as const;
const ALERTS_SAID_MAX = 5;

function kindsOf({ severity, state, acknowledgedBy }: AlertView): readonly string[] {
  return [severity, state, acknowledgedBy === null ? 'unacknowledged' : 'acknowledged'];
}

function conditionOf(rule: OutputOf<Api['alerts.rules']>['rules'][number]): string {
  return conditionText(rule) + (rule.forMs === 0 ? '' : `, for ${formatDuration(rule.forMs)}`);
}

function alertsAnswer(
  { alerts: all }: OutputOf<Api['alerts.list']>,
  {
    node,
    range,
    rule,
    kinds = [],
  }: {
    readonly rule?: string;
    readonly kinds?: readonly string[] | undefined;
    readonly node: string | undefined;
    readonly range: TimeRange | undefined;
  },
): Answer {
  const overlaps = (from: number, to: number | null): boolean =>
    range === undefined || (from <= (range.to ?? Infinity) && (to ?? Infinity) >= range.from);
  const inScope = all
    .filter((alert) => alert.rule === (rule ?? alert.rule))
    .filter(
      ({ nodes, state, startedAt, endedAt }) =>
        (node === undefined || nodes.includes(node)) &&
        overlaps(startedAt, state === 'notification' ? startedAt : endedAt),
    );
  const alerts = inScope.filter((alert) => kinds.every((kind) => kindsOf(alert).includes(kind)));
  const rows = alerts.map((alert) => ({
    id: alert.id,
    rule: alert.rule,
    severity: alert.severity,
    state: stateOf(alert),
    summary: alert.summary,
  }));
  const said = rows
    .slice(0, ALERTS_SAID_MAX)
    .map(({ summary, state }) =>
      state === 'firing' || state === 'notification' ? `${summary}.` : `${summary} (${state}).`,
    );
  const notes = [
    ...(alerts.length > said.length ? [`The table has ${String(alerts.length - said.length)} more.`] : []),
    ...(inScope.length > alerts.length
      ? [`Not listed: ${counted(inScope.length - alerts.length, 'other alert')}.`]
      : []),
  ];
  const none = `No ${[...kinds, ...(rule === undefined ? [] : [rule]), 'alerts'].join(' ')} are ${range === undefined ? 'firing' : 'recorded'}${node === undefined ? '' : ` for ${node}`}${rangeWords(range)}.`;
  const isFull = range !== undefined && all.length >= ALERT_LIMITS.historyMax;
  return withLead(
    {
      text: [...(alerts.length === 0 ? [none] : said), ...notes].join(' '),
      rows,
    },
    ...(isFull
      ? droppedBefore(
          'Alerts',
          Math.min(...all.filter(({ endedAt }) => endedAt !== null).map(({ startedAt }) => startedAt)),
          range,
        )
      : []),
  );
}

/**
 * Answers a question about alerts. A question in the past tense, such as "Did any alert fire?", also covers resolved
 * alerts.
 */
async function alertsInTense(
  list: OutputOf<Api['alerts.list']>,
  asked: Parameters<typeof alertsAnswer>[1],
  { api, past }: FrameContext,
): Promise<Answer> {
  if (asked.range !== undefined || past === undefined) return alertsAnswer(list, asked);
  return alertsAnswer(await api.call('alerts.list', { all: true }), { ...asked, range: past });
}

const unsilence = (words: Pick<AnyFrame, 'examples' | 'nouns' | 'also'> & { readonly verbs: string }): AnyFrame =>
  restatedFrame({
    method: 'alerts.unsilence',
    commands: ['alerts unsilence'],
    ...words,
    slots: { rule: { type: RULE }, node: { type: 'node' } },
    restate: ({ rule, node }) => ({
      sentences: async (api) =>
        (await api.call('alerts.list', {})).silences
          .filter((silence) => silence.rule === (rule ?? silence.rule) && silence.node === (node ?? silence.node))
          .map(({ id }) => `end the silence ${id}`),
      ifNone: 'there is no such silence; `robonet alerts` lists them',
    }),
  });

export const vocabulary: Vocabulary = {
  topic: 'alerts',
  frames: [
    frame({
      method: 'alerts.list',
      commands: ['alerts'],
      examples: [
        '(list|show [me]) [the] alerts [on {node}] [{range}]',
        '(are|were) there any alerts [{range}]',
        '(what|which) alerts are (firing|active)',
        'is anything (firing|alerting)',
      ],
      nouns: [`${ALERTS}, firing, fired, paged, beeping, alarming`],
      also: ABOUT_ALERTS,
      slots: { node: { type: 'node' }, range: { type: 'range' }, kinds },
      input: ({ range }) => (range === undefined ? {} : { all: true }),
      answer: alertsInTense,
    }),
    frame({
      method: 'alerts.list',
      commands: ['alerts'],
      examples: ['alert history [of {node}] {range}'],
      nouns: [
        ALERTS,
        'history, past, earlier, old, previous, resolved, cleared, recent, last, latest, was, were, did, =missed, =fired',
      ],
      also: ABOUT_ALERTS,
      slots: { node: { type: 'node' }, range: { type: 'range', fallback: 'in the last 7 days' }, kinds },
      input: () => ({ all: true }),
      answer: alertsAnswer,
    }),
    frame({
      method: 'alerts.list',
      commands: ['alerts'],
      examples: ['(list|show) the silences', 'which alerts are silenced'],
      nouns: ['silences, muted, snoozed'],
      also: `${ALERTS}, active, until, when, long, end, expire, run out, last, left`,
      answer: ({ silences }) => ({
        text: listing(
          'silence',
          silences.map(
            ({ rule, node, until }) => `${rule ?? 'all alerts'} on ${node ?? 'all nodes'} until ${momentWords(until)}`,
          ),
        ),
        rows: silences.map(({ id, by }) => ({ id, by })),
      }),
    }),
    frame({
      method: 'alerts.list',
      commands: ['alerts'],
      examples: ['is the rule {rule} firing [on {node}]'],
      nouns: ['firing, going off, active, status, why, triggered'],
      also: `${ALERTS}, open, cause, fire`,
      slots: { rule: { type: RULE, isRequired: true }, node: { type: 'node' } },
      coversPast: true,
      answer: (list, slots, context) => alertsInTense(list, { ...slots, range: undefined }, context),
    }),
    frame({
      method: 'alerts.list',
      commands: ['alerts'],
      examples: ['has the rule {rule} fired [on {node}] {range}'],
      nouns: ['=fired, =fire, went off, go off, gone off, history, been triggered, last trigger'],
      also: `${ALERTS}, ever, when, last, often, times, why`,
      slots: {
        rule: { type: RULE, isRequired: true },
        node: { type: 'node' },
        range: { type: 'range', fallback: 'in the last 30 days' },
      },
      input: () => ({ all: true }),
      answer: alertsAnswer,
    }),
    frame({
      method: 'alerts.rules',
      commands: ['alerts rules'],
      examples: ['threshold of the rule {rule}'],
      nouns: ['threshold, condition, limit, definition, defined, severity, rule, at what point, when does'],
      also: `${ALERTS}, configured, trigger, set to, fire, go off, kick in`,
      slots: { rule: { type: RULE, isRequired: true } },
      answer: ({ rules }, { rule }) => {
        const found = rules.find(({ name }) => name === rule);
        return {
          text:
            found === undefined
              ? `There is no rule ${rule}.`
              : `${rule} (${found.severity}) fires on: ${conditionOf(found)}.`,
        };
      },
    }),
    frame({
      method: 'alerts.rules',
      commands: ['alerts rules'],
      examples: ['(list|show [me]) [the] alert rules'],
      nouns: [
        `${ALERTS}, notified, alerted, warned`,
        'rule, threshold, receiver, configured, set up, defined, will, where, recipient, who gets, who receives, channel, destination, =what triggers, =what causes, =what sets off, condition, setting, config',
      ],
      also: 'active, effect, go, sent, notified, email, delivered, send, when, enabled, trigger, warned, something breaks, something fails, something goes wrong, there is problem',
      answer: ({ rules, receivers, suspended, unsetSecrets = [] }) => ({
        text: `${listing(
          'alert rule',
          rules.map(({ name }) => name),
        )} ${listing('receiver', receivers)}${suspended === undefined ? '' : ` Nothing is sent: ${suspended}.`}${unsetSecrets.length === 0 ? '' : ` A receiver needs a secret that is not set: ${listOf(unsetSecrets)}.`}`,
        rows: rules.map((rule) => ({ rule: rule.name, when: conditionOf(rule), severity: rule.severity })),
      }),
    }),
    frame({
      method: 'alerts.acknowledge',
      commands: ['alerts acknowledge'],
      examples: ['acknowledge the alert {alert}'],
      verbs: 'acknowledge, ack, confirm, dismiss, mark, clear',
      also: 'that, this, about, as seen, as read, as acknowledged, one',
      slots: { alert: { type: ALERT, isRequired: true, after: 'alert' } },
      input: ({ alert }) => ({ alert }),
      change: ({ alert }) => ({ name: 'alerts.acknowledge', input: { alert } }),
      answer: ({ summary }) => ({ text: `Acknowledged: ${summary}.` }),
    }),
    frame({
      method: 'alerts.silence',
      commands: ['alerts silence'],
      examples: ['silence [{rule}] alerts [on {node}] for {time}'],
      verbs:
        'silence, mute, snooze, pause, suppress, quiet, hush, stop, turn off, disable, hold, shut up, shush, quieten, switch off, ignore, hold back, shut off',
      nouns: [`${ALERTS}, bugging, nagging, pinging, emails`],
      also: 'me, all, from, about, next, all nodes, annoying, those, these, every, any, sending, coming, everywhere, temporarily',
      slots: { rule: { type: RULE }, node: { type: 'node' }, time: { type: 'duration', fallback: '1 hour' } },
      input: ({ rule, node, time }) => ({ rule, node, forMs: time }),
      change: ({ rule, node, time }) => ({ name: 'alerts.silence', input: { rule, node, forMs: time } }),
      answer: ({ node, rule }, { time }) => ({
        text: `${rule ?? 'All'} alerts on ${node ?? 'all nodes'} are silenced for ${formatDuration(time)}.`,
      }),
    }),
    frame({
      method: 'alerts.silence',
      commands: ['alerts silence'],
      examples: ['silence everything for {time}'],
      verbs: 'silence, mute, snooze, hush',
      nouns: ['everything, all'],
      also: 'next',
      slots: { time: { type: 'duration', isRequired: true } },
      input: ({ time }) => ({ forMs: time }),
      change: ({ time }) => ({ name: 'alerts.silence', input: { forMs: time } }),
      answer: (_, { time }) => ({ text: `All alerts on all nodes are silenced for ${formatDuration(time)}.` }),
    }),
    frame({
      method: 'alerts.silence',
      commands: ['alerts silence'],
      examples: ['silence {node} for {time}'],
      verbs: 'silence, mute, snooze, hush, shush',
      also: 'next',
      slots: { node: { type: 'node', isRequired: true }, time: { type: 'duration', isRequired: true } },
      input: ({ node, time }) => ({ node, forMs: time }),
      change: ({ node, time }) => ({ name: 'alerts.silence', input: { node, forMs: time } }),
      answer: (_, { node, time }) => ({ text: `All alerts on ${node} are silenced for ${formatDuration(time)}.` }),
    }),

    frame({
      method: 'alerts.silence',
      commands: ['alerts silence'],
      examples: ['silence the rule {rule} [on {node}] for {time}'],
      verbs: 'silence, mute, snooze',
      also: 'next',
      slots: {
        rule: { type: RULE, isRequired: true },
        node: { type: 'node' },
        time: { type: 'duration', isRequired: true },
      },
      input: ({ rule, node, time }) => ({ rule, node, forMs: time }),
      change: ({ rule, node, time }) => ({ name: 'alerts.silence', input: { rule, node, forMs: time } }),
      answer: (_, { rule, node, time }) => ({
        text: `${rule} alerts on ${node ?? 'all nodes'} are silenced for ${formatDuration(time)}.`,
      }),
    }),
    frame({
      method: 'alerts.unsilence',
      commands: ['alerts unsilence'],
      examples: ['end the silence {id}'],
      verbs: 'end',
      slots: { id: { type: SILENCE, isRequired: true } },
      input: ({ id }) => ({ id }),
      change: ({ id }) => ({ name: 'alerts.unsilence', input: { id } }),
      answer: ({ rule, node }) => ({
        text: `${rule ?? 'All'} alerts on ${node ?? 'all nodes'} are no longer silenced.`,
      }),
    }),
    unsilence({
      examples: ['unmute [{rule}] alerts [on {node}]'],
      verbs: 'unmute, unsilence, unsnooze, un-mute',
      also: `${ALERTS}, again, all`,
    }),
    unsilence({
      examples: ['lift the silence [of {rule}] [on {node}]'],
      verbs: 'lift, end, cancel, remove, clear, delete',
      nouns: ['=silence, =silences, =mute, =snooze'],
      also: `${ALERTS}, from`,
    }),
    unsilence({
      examples: ['resume [{rule}] alerts [on {node}]'],
      verbs: 'resume, re-enable, reenable, turn on, switch on',
      nouns: [ALERTS],
      also: 'back, again, from',
    }),
    frame({
      method: 'alerts.notify',
      commands: ['alerts test'],
      examples: ['send a test alert'],
      verbs: 'send, send out, fire, fire off, trigger, raise, do, make, create, generate, push',
      nouns: ['test, trial, dummy, sample', ALERTS],
      also: 'me, message',
      input: () => ({ source: 'test', summary: 'This is a test notification.' }),
      answer: ({ receivers }) => ({
        text:
          receivers.length === 0
            ? 'No receiver is configured, so nothing was sent.'
            : `Queued for ${listOf(receivers)}; \`robonet alerts test\` also checks the delivery.`,
      }),
    }),
    commandFrame({
      method: 'alerts.notify',
      commands: ['alerts test'],
      examples: ['test the alerts'],
      verbs: 'test, try out',
      nouns: [ALERTS],
      also: 'receiver, delivery, setup',
      command: () => ['alerts', 'test'],
      page: () => ({ panel: 'receivers' }),
    }),
  ],
};
