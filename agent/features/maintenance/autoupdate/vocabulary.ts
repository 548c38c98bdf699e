/** Sentences about unattended updates. */
import { isWithin, listOf, momentWords, rangeWords } from '#agent/platform/contract/answers.ts';
import {
  ABOUT_STATE,
  type Answer,
  type AnswerContext,
  type AnyFrame,
  commandOrCallFrame,
  frame,
  LATEST_WORDS,
  type NameType,
  restatedFrame,
  type TimeRange,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import type { Overview } from './contract.ts';
import type { Scheduled } from './public/schemas.ts';

const APP: NameType = {
  nouns: 'app, application',
  list: async (api) =>
    (await api.call('services.list', {})).filter(({ spec }) => spec.containers !== undefined).map(({ name }) => name),
  takesPrecedence: true,
};
const app = { type: APP, isRequired: true } as const;
const AUTOMATIC =
  'automatic update, auto update, auto-update, autoupdate, unattended update, unattended upgrade, update schedule, nightly update, automatic upgrade, automatic app update';
const BY_ITSELF = 'automatically, by itself, on its own, by themselves, on their own';
const SYSTEM = '=nodes, =machines, =pis, every node, package, system, operating system, os';

function appWords({ name, schedule, checkedAt, available, last }: Overview['apps'][number]): string {
  const found = listOf(available.map(({ image }) => `a newer ${image}`)) || 'no newer image';
  const check =
    checkedAt === null
      ? 'it has not been checked yet'
      : `the check on ${momentWords(checkedAt)} left ${found} to install`;
  const result = last === null ? '' : ` Its last update, on ${momentWords(last.at)}: ${last.text}.`;
  return `${name} updates automatically (${schedule}); ${check}.${result}`;
}

function appsAnswer({ apps }: Overview, { app }: { readonly app?: string | undefined }): Answer {
  const sentences = apps.filter(({ name }) => name === (app ?? name)).map(appWords);
  if (app === undefined)
    return {
      text: `${sentences.join(' ') || 'No app updates automatically.'} Newer images of an app without a schedule are unknown; \`robonet app update APP --dry-run\` looks for them.`,
    };
  return {
    text:
      sentences[0] ??
      `${app} does not update automatically, so newer images are unknown; \`robonet app update ${app}\` pulls them.`,
  };
}

function nodesWords({ nodes }: Overview): string {
  if (nodes === null) return "The nodes' packages do not update automatically.";
  const results = nodes.progress.map(
    ({ node, last }) => `${node}: ${last === null ? 'not run yet' : `${last.phase} on ${momentWords(last.at)}`}`,
  );
  return `The nodes' packages update automatically (${nodes.schedule}); ${listOf(results)}.`;
}

async function releasesWords(api: AnswerContext['api']): Promise<string> {
  const { channel } = await api.call('update.status', {});
  return `roboNet itself ${channel?.cron == null ? 'does not update' : 'updates'} automatically.`;
}

/** Lists the app versions that were deployed in the period, by a person or a schedule. */
async function updatesAnswer(
  overview: Overview,
  { app, range }: { readonly app: string | undefined; readonly range: TimeRange | undefined },
  { api }: AnswerContext,
): Promise<Answer> {
  const names = app === undefined ? await APP.list(api) : [app];
  const histories = await Promise.all(names.map((name) => api.call('services.history', { name })));
  const updates = histories
    .flat()
    .flatMap(({ name, at, action, outcome }) =>
      action === 'updated' && at !== null && isWithin(at, range) ? [{ name, at, outcome }] : [],
    )
    .sort((a, b) => Number(b.outcome === 'failed') - Number(a.outcome === 'failed') || b.at - a.at)
    .map(({ name, at, outcome }) => `${name} on ${momentWords(at)} (${outcome ?? 'result unknown'})`);
  const sentences = [
    updates.length === 0
      ? `No update of ${app ?? 'an app'} is on record${rangeWords(range)}.`
      : `Updated or restarted: ${listOf(updates)}.`,
    ...overview.apps.filter(({ name }) => names.includes(name)).map(appWords),
    ...(app === undefined ? [nodesWords(overview)] : []),
  ];
  return { text: sentences.join(' ') };
}

type State = 'on' | 'off';
type Wording = Pick<AnyFrame, 'examples' | 'nouns' | 'also' | 'isUnspoken'> & { readonly verbs: string };

const FLAGS = { on: [], off: ['--off'] } as const;

function scheduledAnswer({ description, warnings, request }: Scheduled): Answer {
  return { text: [`${request === null ? 'Done' : 'Requested'}: ${description}.`, ...warnings].join(' ') };
}

function appSchedule(state: State, wording: Wording): AnyFrame {
  return commandOrCallFrame({
    method: 'autoupdate.schedule-app',
    commands: ['auto-update app'],
    ...wording,
    slots: { app },
    command: ({ app }) => ['auto-update', 'app', app, ...FLAGS[state]],
    input: ({ app }) => ({ name: app, isOff: state === 'off' }),
    answer: scheduledAnswer,
  });
}

function nodesSchedule(state: State, wording: Wording): AnyFrame {
  const isOff = state === 'off';
  return commandOrCallFrame({
    method: 'autoupdate.schedule-nodes',
    commands: ['auto-update nodes'],
    ...wording,
    command: () => ['auto-update', 'nodes', ...FLAGS[state]],
    input: () => ({ isOff }),
    warning: async (_, api) => {
      const { description, warnings } = await api.call('autoupdate.schedule-nodes', { isOff, dryRun: true });
      return [`This will ${description}.`, ...warnings, 'roboNet and each app have their own schedule.'].join(' ');
    },
    answer: scheduledAnswer,
  });
}

function switches(state: State, verbs: string): readonly AnyFrame[] {
  const spoken = `(turn ${state}|switch ${state}|${state === 'on' ? 'enable' : 'disable|stop'}) (automatic|auto)`;
  return [
    appSchedule(state, { examples: [`${spoken} updates for [the] {app}`], verbs, nouns: [AUTOMATIC] }),
    restatedFrame({
      method: 'autoupdate.schedule-app',
      commands: ['auto-update app'],
      examples: [`turn ${state} automatic updates for all apps`],
      verbs,
      nouns: [AUTOMATIC, '=apps, every app, each app'],
      also: 'all',
      restate: () => ({
        sentences: async (api) => {
          const names = await APP.list(api);
          return names.length === 0 ? [] : [`turn ${state} automatic updates for ${names.join(' and ')}`];
        },
        ifNone: 'no app is installed',
      }),
    }),
    nodesSchedule(state, {
      examples: [
        `${spoken} updates for (the nodes|all nodes|the system)`,
        `${spoken} [system] updates`,
        `(turn|switch) automatic updates ${state}`,
      ],
      verbs,
      nouns: [`${AUTOMATIC}, automatic, auto, unattended`, `${AUTOMATIC}, ${SYSTEM}, security update`],
      also: 'all, update, upgrade, security',
    }),
  ];
}

export const vocabulary: Vocabulary = {
  topic: 'automatic updates',
  frames: [
    frame({
      method: 'autoupdate.list',
      commands: ['auto-update list'],
      examples: ['show the automatic updates [of {app}]', 'are automatic updates (on|enabled)'],
      nouns: [
        `${AUTOMATIC}, update automatically, automatically updated, update itself, update themselves, update by itself, next update, updated automatically, updates automatic, update on its own, update on their own, update policy, update setting`,
      ],
      also: `${ABOUT_STATE}, ${LATEST_WORDS}, next, run, was, go, set up, set to, will, turned on, switched on, turned off, switched off, disabled, setting, off, pi, package, system, succeed`,
      coversNegation: true,
      coversPast: true,
      slots: { app: { type: APP } },
      answer: async (all, asked, { api }) =>
        asked.app === undefined
          ? { text: `${appsAnswer(all, asked).text} ${nodesWords(all)} ${await releasesWords(api)}` }
          : appsAnswer(all, asked),
    }),
    frame({
      method: 'autoupdate.list',
      commands: ['auto-update list'],
      examples: ['which apps have updates'],
      nouns: [
        'app, application, container, image',
        '=newer, can be updated, =updates, need updating, need update, update available, up to date, out of date, outdated, new version, newer version',
      ],
      also: 'available, pending, waiting',
      precedes: APP,
      answer: (all) => appsAnswer(all, {}),
    }),
    frame({
      method: 'autoupdate.list',
      commands: ['auto-update list'],
      examples: ['did the updates [of {app}] succeed [{range}]'],
      nouns: [
        'update, upgrade, =patched',
        '=did anything, =what was, =what got, =were, =get, anything been, =what has been, apps been, fail, succeed, successful, work, go, went, =did any, break, broke',
      ],
      also: 'why, when, last, latest, recent, well, ok, okay, wrong, smoothly, automatic, auto, app',
      slots: { app: { type: APP }, range: { type: 'range' } },
      answer: updatesAnswer,
    }),
    appSchedule('on', {
      examples: ['auto-update {app}'],
      verbs: 'auto-update, auto update, autoupdate, automatically update',
      isUnspoken: true,
    }),
    ...switches('on', 'turn on, switch on, enable, activate, set up'),
    ...switches('off', 'turn off, switch off, disable, deactivate, stop'),
    appSchedule('off', {
      examples: ['stop updating [the] {app} automatically'],
      verbs: 'stop updating, stop upgrading, stop auto-updating',
      nouns: [BY_ITSELF],
    }),
    appSchedule('on', {
      examples: ['update [the] {app} automatically'],
      verbs: 'update, upgrade, keep updating',
      nouns: [BY_ITSELF],
    }),
    appSchedule('on', {
      examples: ['keep [the] {app} (up to date|updated) [automatically]'],
      verbs: 'keep',
      nouns: ['up to date, =updated'],
      also: BY_ITSELF,
    }),
    nodesSchedule('off', {
      examples: ['stop updating the (nodes|system) automatically'],
      verbs: 'stop updating, stop upgrading, stop installing',
      nouns: [BY_ITSELF, `${SYSTEM}, =updates`],
    }),
    nodesSchedule('on', {
      examples: ['update the (nodes|system|machines) automatically', 'install [system] updates automatically'],
      verbs: 'update, upgrade, keep updating, install',
      nouns: [BY_ITSELF, `${SYSTEM}, =updates`],
      also: 'all, security',
    }),
    nodesSchedule('on', {
      examples: ['keep the (nodes|system|machines) (up to date|updated) [automatically]'],
      verbs: 'keep',
      nouns: ['up to date, =updated', SYSTEM],
      also: `${BY_ITSELF}, all`,
    }),
  ],
};
