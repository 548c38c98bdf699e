/**
 * The plain-language questions and requests about apps. An app is also a service, so the services' vocabulary covers
 * its state, logs, restart and rollback.
 */
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { byState, stateWord, stoppedServices } from '#agent/features/deploy/services/public/state-words.ts';
import { listing, listOf, momentWords, troubleIn, unknownFor, withLead } from '#agent/platform/contract/answers.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import {
  ABOUT_LOGS,
  ABOUT_STATE,
  type Answer,
  type AnswerContext,
  type AnyFrame,
  commandFrame,
  frame,
  LOG_TROUBLE,
  LOG_WORDS,
  type NameType,
  restatedFrame,
  STATE_WORDS,
  STOP_VERBS,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import { isApp } from './named-app.ts';
import { deployment } from '#agent/features/deploy/services/public/asked-change.ts';

const APPS = 'app, application, stack, compose app, compose stack, compose project, docker app';

const START_VERBS = `start, start up, resume, unpause, turn on, switch on, fire up, bring up, bring back up, spin up, launch, wake,
  wake up, enable, re-enable, reactivate, boot, boot up, power on, power up`;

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
    subsets: byState(apps, stopped, node),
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

/**
 * Returns the sentence pattern for requests such as "restart all my apps". The request is restated with the apps'
 * names, for the user to confirm.
 */
function forAllApps(verb: string, verbs: string, method: string): AnyFrame {
  const wantsStopped = verb === 'start';
  return restatedFrame({
    method,
    commands: [`app ${verb}`],
    examples: [`${verb} all apps`],
    verbs,
    nouns: [`=apps, =applications, =containers, every app, each app${wantsStopped ? ', everything, whatever' : ''}`],
    also:
      verb === 'update'
        ? 'all, latest, newest, version'
        : `all, again, back${wantsStopped ? ', stopped, that is, that are, is, up' : ''}`,
    precedes: APP,
    restate: () => ({
      sentences: async (api) => {
        const apps = (await appsOf(api)).filter(
          ({ spec }) => verb === 'update' || (spec.replicas === 0) === wantsStopped,
        );
        return apps.length === 0 ? [] : [`${verb} the app ${apps.map(({ name }) => name).join(' and ')}`];
      },
      ifNone: `no app is ${wantsStopped ? 'stopped' : 'running'}`,
    }),
  });
}

/**
 * Returns the sentence pattern for requests such as "stop the wiki on nas", which apply to the whole app if it runs on
 * no other node.
 */
function onItsNode(verb: string, verbs: string, method: string): AnyFrame {
  return restatedFrame({
    method,
    commands: [`app ${verb}`],
    examples: [`${verb} {app} on {node}`],
    verbs,
    slots: { app, node: { type: 'node', isRequired: true, after: 'on' } },
    restate: ({ app, node }) => ({
      sentences: async (api) => {
        const replicas = (await appsOf(api)).find(({ name }) => name === app)?.replicas ?? [];
        const isOnlyThere = replicas.length > 0 && replicas.every((replica) => replica.node === node);
        return isOnlyThere ? [`${verb} the app ${app}`] : [];
      },
      ifNone: `${app} does not run on ${node}, or not only there. "${verb} ${app}" applies wherever it runs`,
    }),
  });
}

async function installedAnswer(
  all: readonly ServiceView[],
  { app }: { readonly app: string },
  { api }: AnswerContext,
): Promise<Answer> {
  const found = all.find(({ name }) => name === app);
  if (found !== undefined) return { text: `${app} is installed, and is ${stateWord(found)}.` };
  if ((await stoppedServices(api)).includes(app))
    return { text: `${app} was removed; \`robonet service restore ${app}\` brings it back.` };
  return { text: `${app} is not installed as an app of the mesh. The nodes' system packages were not checked.` };
}

export const vocabulary: Vocabulary = {
  topic: 'apps',
  frames: [
    frame({
      method: 'services.list',
      commands: ['app list', 'app ps', 'app stats'],
      examples: [
        '(list|show [me]) [the|all|my] apps [on {node}]',
        '(what|which) apps are (running|deployed)',
        'are [all] [the|my] apps (running|healthy|okay)',
      ],
      nouns: [`${APPS}, container, docker container, docker ps, compose ps`],
      coversNegation: true,
      also: `${ABOUT_STATE}, deployed, installed, hosted, self-hosted, set up, docker, podman, compose, restarting, exited, run, host, live, located, use, installed apps,
        available, off, paused, link, url, address`,
      precedes: true,
      slots: { node: { type: 'node' } },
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
      method: 'services.spread',
      isStream: true,
      commands: ['app spread'],
      examples: ['spread the apps'],
      verbs: 'spread, spread out, rebalance, balance, distribute, redistribute, even out',
      nouns: [`${APPS}, service, load, workload, mesh, cluster`],
      also: 'again, evenly, more evenly, over, across, between, among, around, all, node, machine',
      change: () => ({ name: 'services.spread', input: {} }),
      answer: (moves) => {
        const moved = moves.filter(({ state }) => state !== 'moving').map(({ name, to }) => `${name} moves to ${to}.`);
        return { text: moved.join(' ') || 'No move of a healthy app would even out the nodes.' };
      },
    }),
    ...(['pin', 'unpin'] as const).map((verb) =>
      frame({
        method: 'services.set-on-node',
        commands: [`app ${verb}`],
        examples: [`${verb} the version of {app} on {node}`],
        verbs: verb,
        nouns: ['version'],
        slots: { app, node: { type: 'node', isRequired: true } },
        change: ({ app, node }) => ({
          name: 'services.set-on-node',
          input: { name: app, node, isPinned: verb === 'pin' },
        }),
        input: ({ app, node }) => ({ name: app, node, isPinned: verb === 'pin' }),
        answer: ({ node }, { app }) => ({ text: `The version of ${app} on ${node} is ${verb}ned.` }),
      }),
    ),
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
      change: ({ app }) => deployment(app, { kind: 'update' }),
      command: ({ app }) => ['app', 'update', app],
    }),
    commandFrame({
      method: 'services.apply',
      commands: ['app update'],
      examples: ['pull the latest images of {app}'],
      verbs: 'pull, get, fetch, deploy, install, switch to, move to, bump, move, switch, bring, put, take',
      nouns: ['latest, newest, new, newer'],
      also: 'version, release, image, its, up',
      slots: { app },
      change: ({ app }) => deployment(app, { kind: 'update' }),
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
        'up to date, up-to-date, out of date, outdated, newer version, new version, latest version, newer image, new image, updates for, =updates, =have update, =has update, update available, need update, need updating, newer, newest version, latest image, new release, latest release, =new, =upgrades, =update for, =there update',
      ],
      also: 'available, running, waiting, pending, out, ready, due, image, version, release',
      slots: { app },
      input: ({ app }) => ({ name: app }),
      answer: (_, { app }) => ({
        text: `Whether ${app} has newer images is unknown until its registry is asked; \`robonet app update ${app} --dry-run\` does that.`,
      }),
    }),
    frame({
      method: 'services.scale',
      commands: ['app stop'],
      examples: ['stop the app {app}', '(stop|shut down|turn off) [the] {app} [app]'],
      verbs: `${STOP_VERBS}, pause, suspend, temporarily stop`,
      also: 'for while, for bit, temporarily, whole, entire, completely, altogether, everywhere, all nodes, server, container, site',
      slots: { app },
      change: ({ app }) => deployment(app, { kind: 'stop' }),
      input: ({ app }) => ({ name: app, replicas: 0 }),
      answer: (_, { app }) => ({ text: `${app} stops; "start ${app}" starts it again.` }),
    }),
    commandFrame({
      method: 'services.scale',
      commands: ['app start'],
      examples: ['start the app {app}'],
      verbs: START_VERBS,
      also: 'again, back, up, container, server',
      slots: { app },
      change: ({ app }) => deployment(app, { kind: 'start' }),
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
      change: ({ app }) => deployment(app, { kind: 'rollback', withData: true }),
      command: ({ app }) => ['app', 'rollback', app, '--with-data'],
    }),
    frame({
      method: 'services.stop',
      commands: ['app down'],
      examples: ['remove the app {app}'],
      verbs: 'remove, delete, get rid of, ditch, bin, scrap, throw out',
      also: 'completely, entirely, for good, permanently',
      isUnspoken: true,
      slots: { app },
      input: ({ app }) => ({ name: app }),
      answer: ({ unconfirmed }, { app }) => ({
        text:
          `${app} is removed, and its volumes are kept; \`robonet service restore ${app}\` brings it back.` +
          (unconfirmed.length === 0 ? '' : ` It may still run on ${listOf(unconfirmed)}.`),
      }),
    }),
    frame({
      method: 'services.list',
      commands: ['app list'],
      examples: ['is {app} installed'],
      nouns: ['=installed, =set up', '=is, =have, =got'],
      isUnspoken: true,
      slots: { app: { ...app, after: 'is, have, got' } },
      answer: installedAnswer,
    }),
    frame({
      method: 'services.list',
      commands: ['app list'],
      examples: ['what is installed'],
      nouns: ['=installed, =did i install', 'what, list, show'],
      precedes: APP,
      isUnspoken: true,
      answer: (all, _, context) => overview(all, { node: undefined }, context),
    }),
    restatedFrame({
      method: 'services.apply',
      commands: ['app up'],
      examples: ['install {app}'],
      verbs: 'install',
      slots: { app },
      restate: ({ app }) => ({
        sentences: () => Promise.resolve([]),
        ifNone: `${app} is installed already; "update ${app}" gets its newest version`,
      }),
    }),
    onItsNode('restart', 'restart, bounce', 'services.restart'),
    onItsNode('stop', STOP_VERBS, 'services.scale'),
    forAllApps('restart', 'restart, bounce, reboot', 'services.restart'),
    forAllApps('stop', `${STOP_VERBS}, pause`, 'services.scale'),
    forAllApps('start', START_VERBS, 'services.scale'),
    forAllApps('update', 'update, upgrade', 'services.apply'),
  ],
};
