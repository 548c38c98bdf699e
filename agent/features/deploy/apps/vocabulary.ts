/** Sentences about apps. An app is also a service, so the services' sentences cover its state, logs, restart and rollback. */
import type { ServiceView } from '#agent/features/deploy/services/contract.ts';
import { stateWord, stoppedServices } from '#agent/lib/services/state-words.ts';
import { listing, listOf, momentWords, troubleIn, unknownFor, withLead } from '#agent/platform/contract/answers.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import {
  ABOUT_LOGS,
  ABOUT_STATE,
  type Answer,
  type AnswerContext,
  commandFrame,
  frame,
  LOG_TROUBLE,
  LOG_WORDS,
  type NameType,
  STATE_WORDS,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';

const APPS = 'app, application, stack, compose app, compose stack, compose project, docker app';

const isApp = ({ spec }: ServiceView): boolean => spec.containers !== undefined;
const containersOf = ({ spec }: ServiceView): readonly string[] => Object.keys(spec.containers ?? {});
const appsOf = async (api: ApiCaller): Promise<readonly ServiceView[]> =>
  (await api.call('services.list', {})).filter(isApp);

const APP: NameType = {
  nouns: `${APPS}, service`,
  list: async (api) => (await appsOf(api)).map(({ name }) => name),
  takesPrecedence: true,
};
const CONTAINER: NameType = {
  nouns: 'container',
  list: async (api) => [
    ...new Set((await appsOf(api)).map(containersOf).flatMap((names) => (names.length > 1 ? names : []))),
  ],
  aliases: (name) => (/^(db|postgres|mysql|mariadb)$/.test(name) ? ['database'] : []),
};
const app = { type: APP, isRequired: true } as const;
const container = { type: CONTAINER, isRequired: true } as const;

async function overview(
  all: readonly ServiceView[],
  { node }: { readonly node: string | undefined },
  { api }: AnswerContext,
): Promise<Answer> {
  const stopped = node === undefined ? await stoppedServices(api) : [];
  const services = all.filter(
    ({ replicas }) => node === undefined || replicas.some((replica) => replica.node === node),
  );
  const apps = services.filter(isApp);
  const others = services.filter((service) => !isApp(service));
  const withState = (service: ServiceView): string => `${service.name} (${stateWord(service)})`;
  const rest = others.length === 0 ? '' : ` Services without containers: ${listOf(others.map(withState))}.`;
  return {
    text:
      (node === undefined ? '' : `On ${node}: `) +
      listing(
        'app',
        apps.toSorted((a, b) => Number(stateWord(a) === 'healthy') - Number(stateWord(b) === 'healthy')).map(withState),
      ) +
      rest +
      (stopped.length === 0 ? '' : ` Stopped apps and services: ${listOf(stopped)}.`),
    rows: apps.map((one) => ({
      app: one.name,
      state: stateWord(one),
      nodes: one.replicas.map(({ node }) => node).join(', '),
      containers: containersOf(one).join(', '),
      link: one.links?.[0] ?? null,
    })),
  };
}

function containersAnswer(
  [found]: readonly ServiceView[],
  asked: { readonly app: string; readonly container: string | undefined },
): Answer {
  const { app } = asked;
  const all = (found?.replicas ?? []).flatMap(({ node, containers = [] }) =>
    containers.map(({ name, state }) => ({ container: name, node, state })),
  );
  const rows = all.filter(({ container }) => container === (asked.container ?? container));
  const states = listOf(rows.map(({ container, node, state }) => `${container} is ${state} on ${node}`));
  return {
    text: rows.length === 0 ? `The state of the containers of ${app} is unknown.` : `In ${app}, ${states}.`,
    rows,
  };
}

export const vocabulary: Vocabulary = {
  topic: 'apps',
  frames: [
    frame({
      method: 'services.list',
      commands: ['app list'],
      examples: [
        '(list|show [me]) [the|all|my] apps [on {node}]',
        '(what|which) apps are (running|deployed)',
        'are [all] [the|my] apps (running|healthy|okay)',
      ],
      nouns: [`${APPS}, container, docker container, docker ps, compose ps`],
      coversNegation: true,
      also: `${ABOUT_STATE}, deployed, installed, hosted, self-hosted, set up, docker, podman, compose, restarting, exited, run, host, live, located, use, installed apps,
        available`,
      precedes: true,
      slots: { node: { type: 'node' } },
      input: () => ({}),
      answer: overview,
    }),
    frame({
      method: 'services.list',
      commands: ['app list'],
      examples: ['list the containers of {app}'],
      nouns: ['container, made of, made up of, consist of, components'],
      coversNegation: true,
      also: `${ABOUT_STATE}, make up, part of, run, inside, consist`,
      slots: { app, container: { type: CONTAINER } },
      input: ({ app }) => ({ name: app }),
      answer: containersAnswer,
    }),
    frame({
      method: 'services.list',
      commands: ['app list'],
      examples: ['status of the container {container} of {app}'],
      nouns: [STATE_WORDS],
      coversNegation: true,
      also: ABOUT_STATE,
      slots: { app, container },
      input: ({ app }) => ({ name: app }),
      answer: containersAnswer,
    }),
    frame({
      method: 'services.logs',
      isStream: true,
      commands: ['app logs'],
      examples: ['logs of the container {container} of {app}'],
      nouns: [LOG_WORDS],
      also: ABOUT_LOGS,
      slots: { app, container, lines: { type: 'number' }, trouble: LOG_TROUBLE },
      input: ({ app, container, lines }) => ({ name: app, container, lines }),
      answer: (all, { container, trouble }) => {
        const lines = all.filter(({ isError }) => !isError);
        const last = lines.at(-1);
        const unread = unknownFor(all.filter(({ isError }) => isError).map(({ node }) => node));
        const answer = {
          text:
            (last === undefined ? `${container} has printed nothing.` : `${container} last printed: ${last.text}`) +
            unread,
          rows: lines.map(({ at, text }) => ({ time: momentWords(at), text })),
        };
        return withLead(answer, troubleIn(lines, trouble));
      },
    }),
    frame({
      method: 'services.restart-container',
      commands: ['app restart'],
      examples: ['restart the container {container} of {app}'],
      verbs: 'restart, bounce, reboot',
      also: 'only',
      slots: { app, container },
      input: ({ app, container }) => ({ name: app, container }),
      answer: (_, { app, container }) => ({ text: `The container ${container} of ${app} is restarted.` }),
    }),
    commandFrame({
      method: 'services.apply',
      commands: ['app update'],
      examples: ['update the app {app}'],
      verbs: 'update, upgrade, refresh',
      also: 'latest, newest, new, newer, version, image, its, container, most recent, release, current, pull, images',
      slots: { app },
      command: ({ app }) => ['app', 'update', app],
    }),
    commandFrame({
      method: 'services.apply',
      commands: ['app update'],
      examples: ['pull the latest images of {app}'],
      verbs: 'pull, get, fetch, deploy, install, switch to, move to',
      nouns: ['latest, newest, new, newer'],
      also: 'version, image, its',
      slots: { app },
      command: ({ app }) => ['app', 'update', app],
    }),
    commandFrame({
      method: 'services.apply',
      commands: ['app up'],
      examples: ['deploy {file}'],
      verbs: 'deploy, bring up, start, launch, compose up, spin up, install, run, apply, set up, app up',
      also: `${APPS}, from, compose file, using, with, new, this, file`,
      slots: {
        file: {
          type: {
            nouns: 'compose file',
            list: () => Promise.resolve([]),
            unlisted: /^[^-].*compose.*\.ya?ml$|^compose.*\.ya?ml$/,
          },
          isRequired: true,
        },
      },
      command: ({ file }) => ['app', 'up', file],
    }),
    frame({
      method: 'services.list',
      commands: ['app list'],
      examples: ['is {app} up to date'],
      nouns: [
        'up to date, up-to-date, out of date, outdated, newer version, new version, latest version, newer image, new image, updates for',
      ],
      also: 'available, running',
      slots: { app },
      input: ({ app }) => ({ name: app }),
      answer: (_, { app }) => ({
        text: `Whether ${app} has newer images is unknown until they are pulled; \`robonet app update ${app}\` does that.`,
      }),
    }),
    commandFrame({
      method: 'services.scale',
      commands: ['app stop'],
      examples: ['pause the app {app}'],
      verbs: 'pause, suspend, temporarily stop',
      also: 'for while, for bit, temporarily',
      slots: { app },
      command: ({ app }) => ['app', 'stop', app],
    }),
    frame({
      method: 'services.scale',
      commands: ['app stop'],
      examples: ['stop the app {app} for now'],
      verbs: 'stop, shut down, shut off, turn off, switch off, take down, take offline',
      nouns: ['for now, for while, for bit, for moment, for time being, temporarily'],
      isUnspoken: true,
      slots: { app },
      input: ({ app }) => ({ name: app, replicas: 0 }),
      answer: (_, { app }) => ({ text: `${app} stops; \`robonet app start ${app}\` starts it again.` }),
    }),
    commandFrame({
      method: 'services.scale',
      commands: ['app start'],
      examples: ['start the app {app}'],
      verbs: 'start, start up, resume, unpause, turn on, switch on, fire up, bring up, bring back up, spin up',
      also: 'again, back, up',
      slots: { app },
      command: ({ app }) => ['app', 'start', app],
    }),
    frame({
      method: 'services.versions',
      commands: ['app history'],
      examples: ['list the versions of {app}'],
      nouns: ['=versions, =what versions, =which versions, =versions of'],
      also: 'i go back to, i roll back to, available, kept',
      coversPast: true,
      isUnspoken: true,
      slots: { app },
      input: ({ app }) => ({ name: app }),
      answer: (all) => ({
        text: listing(
          'version',
          all
            .toReversed()
            .map(({ version, state, images }) => `${version} (${state}; ${listOf(images.map(({ image }) => image))})`),
        ),
      }),
    }),
    commandFrame({
      method: 'services.rollback',
      commands: ['app rollback'],
      examples: ['roll back {app} with its data'],
      verbs: 'roll back, rollback, revert',
      nouns: ['with its data, with data, including its data, including data, and its data'],
      also: 'previous, old, last, version, update, together',
      slots: { app },
      command: ({ app }) => ['app', 'rollback', app, '--with-data'],
    }),
  ],
};
