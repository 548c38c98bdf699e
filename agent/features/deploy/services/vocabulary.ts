/**
 * Sentences about the mesh's services. A name that is not a mesh service is looked up among the nodes' systemd
 * services.
 */
import { LOG_LIMITS } from '#agent/features/monitoring/logs/public/limits.ts';
import { readAround, withCaveats } from '#agent/features/monitoring/logs/public/period.ts';
import {
  counted,
  droppedBefore,
  isWithin,
  listing,
  listOf,
  momentWords,
  rangeWords,
  troubleIn,
  unknownFor,
  withLead,
} from '#agent/platform/contract/answers.ts';
import type { Api, InputOf, OutputOf } from '#agent/platform/contract/contract.ts';
import {
  ABOUT_LOGS,
  ABOUT_STATE,
  type Answer,
  type AnswerContext,
  type AnyFrame,
  commandFrame,
  EARLIER_WORDS,
  frame,
  LATEST_WORDS,
  LOG_TROUBLE,
  LOG_WORDS,
  type NameType,
  optionWords,
  type Progress,
  type ProgressContext,
  type Restatement,
  restatedFrame,
  STATE_WORDS,
  STOP_VERBS,
  type TimeRange,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { DAY } from '#core/time/time.ts';
import { nodesWithout, servicesNotOn } from './answers/absence-answer.ts';
import type { Applied, HistoryEntry, ServiceView } from './public/schemas.ts';
import { pastAnswer } from './answers/past-answer.ts';
import { portsOf, portWords } from './answers/port-answer.ts';
import { byState, stateWord, stoppedServices, replicasWanted } from './public/state-words.ts';
import { usageAnswer } from './answers/usage-answer.ts';
import { copiesAnswer, copyAnswer } from './answers/copy-answer.ts';
import { failureAnswer, restartAnswer } from './answers/outage-answer.ts';
import { deployment } from './public/asked-change.ts';
import { followDeployment } from './public/follow-deployment.ts';

const SERVICE: NameType = {
  nouns:
    'service, mesh service, server, app, application, daemon, container, broker, program, web server, web site, web app, stack, site, website, deployment, compose app, compose stack, docker app',
  list: async (api) => (await api.call('services.list', {})).map(({ name }) => name),
  takesPrecedence: true,
  isProgram: true,
  sharedNouns: 'app, application',
};
const name = { type: SERVICE, isRequired: true } as const;
/** A slot for exactly one service, because two services cannot share an address. */
const oneName = { ...name, isSingle: true } as const;
const STOPPED: NameType = { ...SERVICE, list: stoppedServices };
/**
 * The names of services without containers. Apps have their own sentence for stopping, because a stopped app stays
 * defined.
 */
const WITHOUT_CONTAINERS: NameType = {
  ...SERVICE,
  list: async (api) =>
    (await api.call('services.list', {})).filter(({ spec }) => spec.containers === undefined).map(({ name }) => name),
};
/** The names of services without volumes. A service with volumes is moved by moving its volumes. */
const STATELESS: NameType = {
  ...SERVICE,
  list: async (api) =>
    (await api.call('services.list', {})).filter(({ spec }) => spec.volumes === undefined).map(({ name }) => name),
};
/**
 * The names of services with one replica and no volumes. A move from one node must not move the replicas on other
 * nodes.
 */
const SINGLE_STATELESS: NameType = {
  ...SERVICE,
  list: async (api) =>
    (await api.call('services.list', {}))
      .filter(({ spec }) => spec.volumes === undefined && spec.replicas === 1)
      .map(({ name }) => name),
};
/** The ports that services declare. A question about any other port goes to the nodes. */
const PORT: NameType = {
  nouns: 'port',
  list: async (api) => [...new Set((await api.call('services.list', {})).flatMap(portsOf))].map(String),
  form: /^\d+$/,
};
const REPLICAS = 'replica, copy, instance';
const EVERYWHERE = 'all nodes, every node, all machines, every machine, everywhere, across mesh, across cluster';
/**
 * A slot for the number of replicas to add or remove. It does not match after words such as "to", because "add replicas
 * up to 3" gives a total.
 */
const step = { type: 'number', notAfter: /\b(to|of|for|replica|instance)( (the|an?|my|our|,))*$/ } as const;
const requiredStep = { ...step, isRequired: true } as const;
const count = { type: 'number', isRequired: true } as const;

const isUp = (service: ServiceView): boolean => stateWord(service) === 'healthy';

/**
 * Describes how often a service has restarted, or returns ''. The count is a lower bound: a node keeps it in memory,
 * and only for the replica that it runs.
 */
function restartWords(name: string, replicas: ServiceView['replicas']): string {
  const restarts = replicas.reduce((sum, replica) => sum + replica.restarts, 0);
  const scope = 'the count covers its present replicas, and can fall when an agent restarts';
  return restarts === 0 ? '' : `${name} has had at least ${counted(restarts, 'restart')}, at unknown times; ${scope}.`;
}

function stateOf(service: ServiceView): string {
  const { name, state, replicas, unplaced, stalled } = service;
  if (stateWord(service) !== state) return `${name} is ${stateWord(service)}, so it is not running.`;
  const healthy = replicas.filter((replica) => replica.state === 'healthy').map(({ node }) => node);
  const why = unplaced ?? stalled ?? replicas.find(({ detail }) => detail !== null)?.detail ?? null;
  const where = healthy.length === 0 ? '' : `, on ${listOf(healthy)}`;
  return `${name} is ${state}: ${String(healthy.length)} of ${counted(replicasWanted(service), 'replica')} healthy${where}${why === null ? '' : ` (${why})`}.`;
}

/** Describes a service's uptime. This is a lower bound, because an agent counts only from its own start. */
function uptimeWords({ name, replicas }: ServiceView): string {
  const spans = replicas.flatMap(({ node, healthyMs }) =>
    healthyMs === undefined ? [] : [`${formatDuration(healthyMs)} on ${node}`],
  );
  return spans.length === 0
    ? `The uptime of ${name} is unknown.`
    : `${name} has been up for at least ${listOf(spans)}.`;
}

function overview(all: readonly ServiceView[], { node }: { readonly node?: string | undefined }): Answer {
  const services = all.filter(
    ({ replicas }) => node === undefined || replicas.some((replica) => replica.node === node),
  );
  const unwell = services.filter((service) => !isUp(service));
  const healthy = services.filter(isUp).map((service) => service.name);
  const restarted = services
    .filter(({ replicas }) => replicas.some(({ restarts }) => restarts > 0))
    .map((service) => service.name);
  return {
    text:
      (node === undefined ? '' : `On ${node}: `) +
      (unwell.length === 0
        ? `${listing('mesh service', healthy)}${healthy.length === 0 ? '' : ' All are healthy.'}`
        : [...unwell.map(stateOf), listing('healthy service', healthy)].join(' ')) +
      (restarted.length === 0 ? '' : ` Replicas of ${listOf(restarted)} have restarted.`),
    rows: services.map((one) => ({
      service: one.name,
      state: stateWord(one),
      nodes: one.replicas.map(({ node }) => node).join(', '),
    })),
  };
}

async function overviewWithStopped(
  all: readonly ServiceView[],
  slots: { readonly node?: string | undefined },
  { api }: AnswerContext,
): Promise<Answer> {
  const names = slots.node === undefined ? await STOPPED.list(api) : [];
  const { text, ...table } = { ...overview(all, slots), subsets: byState(all, names, slots.node) };
  return { text: names.length === 0 ? text : `${text} ${listing('stopped service', names)}`, ...table };
}

/**
 * Returns a service's changes in a period, newest first. An update that raises `generation` is reported as a restart.
 */
function changesOf(
  all: readonly HistoryEntry[],
  range: TimeRange | undefined,
): readonly { at: number | null; action: string; author: string | null }[] {
  const isRestart = ({ action, spec }: HistoryEntry, before: HistoryEntry | undefined): boolean =>
    action === 'updated' && before !== undefined && (spec?.generation ?? 0) > (before.spec?.generation ?? 0);
  const actionOf = (entry: HistoryEntry, before: HistoryEntry | undefined): string => {
    if (entry.action === 'scaled' && entry.spec?.replicas === 0) return 'stopped';
    return isRestart(entry, before) ? 'restarted' : entry.action;
  };
  return all
    .map((entry, index) => ({ ...entry, action: actionOf(entry, all[index - 1]) }))
    .filter(({ at }) => at === null || isWithin(at, range))
    .toReversed();
}

function historyOf(
  all: readonly HistoryEntry[],
  { name, range }: { readonly name: string; readonly range: TimeRange | undefined },
): Answer {
  const entries = changesOf(all, range);
  const rows = entries.map(({ at, action, author }) => ({
    time: at === null ? 'unknown' : momentWords(at),
    action,
    by: author ?? 'unknown',
  }));
  const [last] = rows;
  const others = [...Map.groupBy(rows, ({ action }) => action).values()].slice(1).flatMap((group) => group.slice(0, 1));
  const before =
    others.length === 0
      ? ''
      : ` Before, it was ${listOf(others.map(({ action, by, time }) => `${action} by ${by} (${time})`))}.`;
  const text =
    last === undefined
      ? `${name} has no recorded change${rangeWords(range)}.`
      : `${name} was ${last.action === 'created' ? '' : 'last '}${last.action} by ${last.by}: ${last.time}.${before}`;
  const isFull = all.length > 0 && all[0]?.action !== 'created';
  return withLead({ text, rows }, ...(isFull ? droppedBefore('Changes', all[0]?.at ?? -Infinity, range) : []));
}

async function latestChanges(all: readonly ServiceView[], _: unknown, { api }: AnswerContext): Promise<Answer> {
  const histories = await Promise.all(
    all.map(async ({ name }) => ({ name, entries: await api.call('services.history', { name }) })),
  );
  const sentences = histories
    .toSorted((a, b) => (b.entries.at(-1)?.at ?? 0) - (a.entries.at(-1)?.at ?? 0))
    .map(({ name, entries }) => historyOf(entries, { name, range: undefined }).text);
  return { text: sentences.join(' ') || 'There are no services.' };
}

const unknownStart = (name: string): string =>
  `When the program of ${name} last started is unknown, because only changes by people are recorded; \`robonet service logs ${name}\` may show it.`;

const timelineInput = ({ range }: { readonly range: TimeRange }): InputOf<Api['logs.timeline']> => ({
  from: range.from,
  to: range.to,
  limit: LOG_LIMITS.linesMax,
});

async function problemsOf(
  found: OutputOf<Api['logs.timeline']> | undefined,
  asked: { readonly name: string; readonly range: TimeRange },
  context: AnswerContext,
): Promise<Answer> {
  const { api, self } = context;
  const timeline = found ?? (await api.call('logs.timeline', timelineInput(asked)));
  const [{ earlier, caveats }, all] = await Promise.all([
    readAround(timeline, asked, context),
    api.call('services.list', {}),
  ]);
  const services = all.filter(({ name }) => name === asked.name);
  const replicas = services.flatMap((service) => service.replicas);
  const [first] = await api.call('services.history', { name: asked.name });
  if (first?.action === 'created' && first.at !== null && first.at > (asked.range.to ?? Infinity))
    return { text: `${asked.name} was created only on ${momentWords(first.at)}.` };
  return withLead(
    withCaveats(pastAnswer(timeline, asked, { earlier, hosts: replicas.map(({ node }) => node), self }), caveats),
    ...services.filter((service) => !isUp(service)).map((service) => `Now ${stateOf(service)}`),
    // A single crash leaves no event.
    restartWords(asked.name, replicas),
  );
}

async function restartsOf(
  all: readonly HistoryEntry[],
  asked: { readonly name: string; readonly range: TimeRange },
  context: AnswerContext,
): Promise<Answer> {
  const { name, range } = asked;
  const restarts = changesOf(all, range)
    .filter(({ action }) => /^(restarted|updated|restored|undone)$/.test(action))
    .map(
      ({ action, author, at }) =>
        `${action} by ${author ?? 'unknown'} (${at === null ? 'at an unknown time' : momentWords(at)})`,
    );
  const lead =
    restarts.length === 0
      ? `Nobody restarted or updated ${name} ${range.text}.`
      : `${name} was ${listOf(restarts, 3)}.`;
  const dropped =
    all.length > 0 && all[0]?.action !== 'created' ? droppedBefore('Changes', all[0]?.at ?? -Infinity, range) : [];
  return withLead(await problemsOf(undefined, asked, context), lead, ...dropped);
}

const scaled = (_: unknown, { name, replicas }: { name: string; replicas: number }): Answer => ({
  text: `${name} is set to ${counted(replicas, 'replica')}.`,
});

/**
 * Restates a relative change of the replica count as a total. Refuses to reach zero, which takes the service down and
 * must be requested explicitly.
 */
function scaledBy(name: string, change: number): Restatement {
  return {
    sentences: async (api) =>
      (await api.call('services.list', {}))
        .filter((service) => service.name === name && service.spec.replicas + change > 0)
        .map(({ spec }) => `scale ${name} to ${counted(spec.replicas + change, 'replica')}`),
    ifNone: `${name} would have no replica left; "scale ${name} to 0" does that`,
  };
}

function publish({ name, as }: { readonly name: string; readonly as: string | undefined }): readonly string[] {
  const label = as?.replace(/\.local$/, '');
  const flag = /^[\d.]+$/.test(label ?? '') ? '--address' : label?.includes('.') === true ? '--domain' : '--name';
  return ['service', 'update', name, '--publish', ...optionWords(flag, label)];
}

const stopped = ({ unconfirmed }: { readonly unconfirmed: readonly string[] }, { name }: { name: string }): Answer => ({
  text: `${name} is stopped and removed; \`robonet service restore ${name}\` brings it back.${unconfirmed.length === 0 ? '' : ` It may still run on ${listOf(unconfirmed)}.`}`,
});
const rolledBack = (_: unknown, { name }: { name: string }): Answer => ({
  text: `${name} returns to its last healthy version.`,
});

async function rollout(
  { change, version }: Applied,
  { name }: { readonly name: string },
  { api, signal }: ProgressContext,
): Promise<Progress> {
  if (change === 'unchanged') return 'done';
  const started = await api.call('services.deployment', { name });
  if (started?.version !== version) return { failure: `another command changed ${name}` };
  const work = { output: { note: () => undefined }, signal };
  const { deployment: followed, waiting } = await followDeployment(api, started, work, { until: 'postponed' });
  if (followed.error !== null) return { failure: followed.error.message };
  if (waiting !== undefined) return { failure: stateOf(waiting).slice(0, -1) };
  return followed.phase === 'done' ? 'done' : 'running';
}

const ABOUT_PORTS =
  'use, using, used, listen, run, publish, expose, open, serve, reach, connect, mapped, bound, was, tcp, udp, http, available';

function portsAnswer(services: readonly ServiceView[]): Answer {
  const sentences = services.flatMap((service) => [portWords(service), ...(isUp(service) ? [] : [stateOf(service)])]);
  return { text: sentences.join(' ') || 'There is no such service.' };
}

function addressAnswer([service]: readonly ServiceView[], { name }: { readonly name: string }): Answer {
  const links = service?.links ?? [];
  const direct = service === undefined ? '' : ` ${portWords(service)}`;
  const text = `${name} is not published; \`robonet service update ${name} --publish\` gives it a name.${direct}`;
  const trouble = service === undefined || isUp(service) ? '' : ` ${stateOf(service)}`;
  return { text: (links.length === 0 ? text : `${name} is at ${listOf(links)}.`) + trouble };
}

function portUsersAnswer(all: readonly ServiceView[], port: number): Answer {
  const users = all.filter((service) => portsOf(service).includes(port));
  return users.length > 0
    ? portsAnswer(users)
    : { text: `No app or service declares port ${String(port)}. For other programs, ask "which ports are open?".` };
}

const ranking = (measure: 'memory' | 'CPU', words: string): AnyFrame =>
  frame({
    method: 'services.list',
    commands: ['service list'],
    examples: [`which app uses the most ${measure.toLowerCase()}`],
    nouns: ['app, application, service, container', words],
    also: 'use, using, usage, take, take up, eating, eating up, consume, consumption, hogging, hog, need',
    precedes: SERVICE,
    isUnspoken: true,
    slots: { node: { type: 'node' } },
    answer: (all, { node }) => usageAnswer(all, measure, node),
  });

export const vocabulary: Vocabulary = {
  topic: 'services',
  frames: [
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: [
        '(list|show [me]) [the|all|my] mesh services',
        '(what|which) mesh services are running',
        'what is deployed',
      ],
      nouns: [
        `mesh service, replica, deployment, deployed, deployed service, workload, hosting, rollout, running on cluster, running on mesh, running in cluster, crash looping,
        not running that should, mesh run, cluster run, we host, i host, self-host`,
      ],
      coversNegation: true,
      also: `${ABOUT_STATE}, service, missing`,
      precedes: true,
      answer: overviewWithStopped,
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: [
        '(list|show [me]) [the|all|my] services [on {node}]',
        'are [all] [the|my] services (running|healthy|okay|up)',
        '(what|which) services are running',
      ],
      nouns: ['service'],
      coversNegation: true,
      also: `status, state, health, healthy, unhealthy, ok, okay, fine, good, well, all right, alright, up, down, running, working, broken, degraded, doing, hosting, set up,
        configured, problem, issue, wrong, trouble, happy, online, offline, alive, active, stopped, responding, stuck, properly, placed, restarting, keep, crash loop, crash looping,
        run, located, placed, installed, deployed, live, available, hosted, behaving, stable`,
      precedes: SERVICE,
      slots: { node: { type: 'node' } },
      answer: overviewWithStopped,
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['what is running [on {node}]'],
      nouns: [
        '=what is running, =what runs, =anything running, =what is currently running, =what is still running, =what is on, =what lives on, =what is installed on, =what is hosted on, =what depends on, =used for, =hosting anything, =running anything, =what am i running, =what are we running',
      ],
      precedes: SERVICE,
      isUnspoken: true,
      slots: { node: { type: 'node' } },
      answer: (all, slots) => {
        const { text, ...table } = overview(all, slots);
        return {
          text: `${text} For other programs, ask for the "processes" or "tasks"${slots.node === undefined ? '' : ` on ${slots.node}`}.`,
          ...table,
        };
      },
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['which services are not running on {node}'],
      nouns: [
        'service, mesh service, app, application, what',
        'not running on, not run on, not on, not deployed on, not hosted on',
      ],
      precedes: SERVICE,
      isUnspoken: true,
      slots: { node: { type: 'node', isRequired: true, after: 'on' } },
      answer: async (all, { node }, { api }) => servicesNotOn(node, all, await STOPPED.list(api)),
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['which nodes are not running {name}'],
      nouns: [
        'which node, what node, which machine, what machine, which host, which pi, what pi, where',
        'not running, not run, not hosting, not host, not have, not deployed',
      ],
      isUnspoken: true,
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: ([service], { name }, { members }) =>
        service === undefined ? { text: `${name} is gone.` } : nodesWithout(service, members),
    }),
    frame({
      method: 'services.list',
      commands: ['service history'],
      examples: ['which app was changed last'],
      nouns: [
        'app, application, service, =what did i',
        '=changed, =updated, =installed, =deployed, =added, =modified, =install, =deploy, i change, i update',
        'last, most recently, recently, lately',
      ],
      also: 'was, were, when',
      coversPast: true,
      isUnspoken: true,
      answer: latestChanges,
    }),
    frame({
      method: 'services.list',
      commands: ['volume list'],
      examples: ['does {app} have a volume'],
      nouns: ['volume, data, snapshot, standby, replicated, disk space, much space, much storage'],
      also: `${ABOUT_STATE}, copy, safe, stored, store, kept, keep, hold, live, located, persistent, use, saved, last, when, pi, using, take up`,
      isUnspoken: true,
      slots: { app: { type: STATELESS, isRequired: true } },
      answer: (_, { app }) => ({ text: `${app} uses no volume, so the mesh copies no data that it writes.` }),
    }),
    ranking('memory', 'memory, ram, most memory, most ram'),
    ranking('CPU', 'cpu, most cpu'),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['which services are stopped'],
      nouns: [
        'service, app',
        '=stopped, =removed, =deleted, =uninstalled, i stop, i remove, i delete, turned off, switched off',
      ],
      also: 'was, were, recently, lately',
      coversPast: true,
      precedes: SERVICE,
      slots: { node: { type: 'node' } },
      answer: async (all, slots, { api }) => {
        const { text, ...table } = overview(all, slots);
        const paused = all.filter((service) => stateWord(service) === 'stopped');
        const names = [...paused.map(({ name }) => name), ...(await STOPPED.list(api))];
        const others = all.every((service) => isUp(service) || paused.includes(service))
          ? 'No other service is down.'
          : text;
        return { text: `${listing('stopped service', names)} ${names.length === 0 ? text : others}`, ...table };
      },
    }),
    frame({
      method: 'services.history',
      commands: ['service history'],
      examples: ['status of the stopped service {name}'],
      nouns: [`${STATE_WORDS}, stopped, who stopped, who shut down`],
      coversNegation: true,
      also: `${ABOUT_STATE}, when`,
      coversPast: true,
      slots: { name: { type: STOPPED, isRequired: true }, range: { type: 'range' } },
      input: ({ name }) => ({ name }),
      answer: async (all, { name, range }, context) => {
        const { text, ...table } = historyOf(all, { name, range: undefined });
        const period = range ?? context.past;
        const past = period === undefined ? '' : (await problemsOf(undefined, { name, range: period }, context)).text;
        return withLead(
          { text: `${name} is not running. ${text} \`robonet service restore ${name}\` brings it back.`, ...table },
          past,
        );
      },
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['which services are failing'],
      nouns: ['service', '=failing, =crashing, =crashed'],
      also: 'keep',
      precedes: SERVICE,
      answer: (all) => overview(all, {}),
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: [
        'status of {name}',
        'is [the] {name} [service|app] [still] (running|up|down|okay|working|healthy)',
        'how is [the] {name} [service|app] [doing]',
        'where is [the] {name} [service|app] running',
        'how many (replicas|copies) of {name} are running',
      ],
      nouns: [
        `${STATE_WORDS}, replica, =copies, instance, where, how, which node, which machine, which pi, which box, which host, what node, what machine, what pi, what box, host, restarted, stopped,
          started, live, about, show, there, placed, deployed, serving, answering, look, behaving, update on, update go through, update work, update succeed, update finish, finished, done, came back, come back, not load,
        not loading, not open, not opening, not start, not come up, not connect, not reach, run, healthcheck, on which, lives, accepting connections, taking requests, serving requests, slow, sluggish, flaky, flapping, off, turned off, switched off, paused, turned on, switched on`,
      ],
      coversNegation: true,
      also: `${ABOUT_STATE}, times, often, pi, listening, came, come, back, out, sitting, located, scheduled, use, using, spread, go, went, rolling out, rollout, loop, looping, accepting connections, taking requests, serving requests, many restarts,
        will, loading, open, opening, work, connect, reach, access, anywhere, any more, currently on, desired, wanted, page`,
      slots: { name, node: { type: 'node' } },
      input: ({ name }) => ({ name }),
      coversPast: true,
      answer: async ([service], { name, node }, context) => {
        if (service === undefined) return { text: `${name} is gone.` };
        const here = service.replicas.find((replica) => replica.node === node);
        const lead =
          node === undefined
            ? ''
            : here === undefined
              ? `${name} does not run on ${node}. `
              : `${name} is ${here.state} on ${node}. `;
        const rows = service.replicas.map(({ node, state, restarts, version, detail }) => ({
          node,
          state,
          restarts,
          version,
          port: service.spec.port ?? null,
          detail,
        }));
        if (context.past !== undefined) {
          const { text } = await problemsOf(undefined, { name, range: context.past }, context);
          return { text: `${text}${isUp(service) ? ` Now ${stateOf(service)}` : ''} ${lead}`.trim(), rows };
        }
        return { text: `${lead}${stateOf(service)} ${restartWords(name, service.replicas)}`.trim(), rows };
      },
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['status of {name} and {other}'],
      nouns: [`${STATE_WORDS}, how, where, same node, same machine`],
      coversNegation: true,
      also: ABOUT_STATE,
      slots: { name, other: name },
      answer: (all, { name, other }) => ({
        text: all.flatMap((one) => (one.name === name || one.name === other ? [stateOf(one)] : [])).join(' '),
      }),
    }),
    frame({
      method: 'logs.timeline',
      commands: ['timeline'],
      examples: ['did {name} fail {range}'],
      nouns: ['crash, fail, die, died, down, outage, problem, issue, trouble, stable, was, did, ok, okay, fine, up'],
      coversNegation: true,
      also: `${ABOUT_STATE}, go, went, stay, time, often, when, point`,
      slots: { name, range: { type: 'range', isRequired: true } },
      input: timelineInput,
      answer: problemsOf,
    }),
    frame({
      method: 'logs.timeline',
      commands: ['timeline'],
      examples: ['was {name} down {range}'],
      nouns: ['was, ever, when did', 'down, go down, fail, offline, unavailable, unreachable, broken, crash, outage'],
      also: 'when, why, long, time, last, point, often',
      slots: { name, range: { type: 'range', fallback: 'in the last 7 days' } },
      input: timelineInput,
      answer: problemsOf,
    }),
    frame({
      method: 'services.history',
      commands: ['service history'],
      examples: ['was {name} restarted {range}'],
      nouns: ['restarted, rebooted, bounced', 'was, did, has, have, been, got, any'],
      coversNegation: true,
      also: 'when, why, times, often, ever, itself, unexpectedly, by itself, on its own, who',
      slots: { name, range: { type: 'range', fallback: 'in the last 7 days' } },
      input: ({ name }) => ({ name }),
      answer: restartsOf,
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['how long has {name} been running'],
      nouns: ['how long, uptime, since when'],
      also: `${STATE_WORDS}, stopped, off`,
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: async (all, { name }, context) => {
        const history = historyOf(await context.api.call('services.history', { name }), { name, range: undefined });
        if (all.some(({ spec }) => spec.replicas === 0)) return withLead(history, ...all.map(stateOf));
        return all.every(isUp)
          ? { text: [...all.map(uptimeWords), ...all.map(stateOf), history.text].join(' ') }
          : problemsOf(
              undefined,
              { name, range: { from: context.now - 7 * DAY, to: undefined, text: 'in the last 7 days' } },
              context,
            );
      },
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['how much memory does {name} use'],
      nouns: ['memory, ram, cpu, resource, footprint'],
      also: 'use, using, used, usage, take, take up, eating, consume, consumption, hogging, much, heavy, load, hungry, hog, need, lot',
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: ([service], { name }) => {
        const uses = (service?.replicas ?? []).map(
          ({ node, memoryBytes, cpuPercent }) =>
            `${memoryBytes === undefined ? 'an unknown amount' : formatBytes(memoryBytes)} of memory and ${cpuPercent === undefined ? 'an unknown share' : `${cpuPercent.toFixed(0)} %`} of a core on ${node}`,
        );
        return { text: uses.length === 0 ? `${name} has no replica.` : `${name} uses ${listOf(uses)}.` };
      },
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['what image does {name} run'],
      nouns: [
        'what image, which image, what tag, which tag, what command, which command, image of, command of, command line, =version, =tag, =image, =what version, =which version, what release, which release',
      ],
      also: 'run, use, using, container, docker, start, execute, installed, deployed, number, image',
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: ([service], { name }) => {
        if (service === undefined) return { text: `${name} is gone.` };
        const { command, containers = {} } = service.spec;
        const images = Object.values(containers).map(({ image }) => image);
        const what = images.length === 0 ? `the command \`${command.join(' ')}\`` : listOf(images);
        const behind = service.replicas
          .filter(({ version, runningVersion }) => (runningVersion ?? version) !== service.version)
          .map(({ node }) => node);
        if (behind.length > 0)
          return { text: `${name} is set to run ${what}, but an earlier version still runs on ${listOf(behind)}.` };
        return { text: isUp(service) ? `${name} runs ${what}.` : `${name} is set to run ${what}. ${stateOf(service)}` };
      },
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['what is the address of {name}', 'how do i reach [the] {name}'],
      nouns: [
        `url, link, address, web address, ip, floating ip, floating address, hostname, host name, domain, dns name, what name, which name, endpoint, published, exposed, accessible, reach, access, browser, by name, https, tls, ssl,
          i open, i reach, i access, i get to, i get into, i connect to, i browse to, i visit, to reach, to open, to access, i type, to type, i find, i use, i go to, i log in, i see,
        we open, we reach, we access, get to, web page, web interface, where to go, from lan, from network, from phone, from browser, on lan, have name, has name, its name`,
      ],
      also: `under, name, use, using, local, lan, network, outside, phone, page, point, available, reachable, ui, set up, enabled, open, type, go, enter, bookmark, tablet, tv,
        computer, should, work, secure, served, http, visit, connect, public, internal, browse, full`,
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: addressAnswer,
    }),
    // Each of these words is general, so it takes matches in two lists to outrank the question about the state.
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['how do i get to {name}'],
      nouns: ['how, where', 'get to, get into, get on, i find'],
      isUnspoken: true,
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: addressAnswer,
    }),
    frame({
      method: 'services.logs',
      isStream: true,
      commands: ['service logs', 'app logs'],
      examples: [
        'logs of {name} [on {node}] [{range}]',
        '[show [me]] [the] ({name} (logs|output)|(logs|output) (of|for|from) [the] {name} [service])',
      ],
      nouns: [`${LOG_WORDS}, error, warning, line, exception, complaining`],
      also: `${ABOUT_LOGS}, before it crashed, before it died, before crashing, before crash, throwing, ${REPLICAS}`,
      slots: {
        name,
        node: { type: 'node' },
        lines: { type: 'number' },
        range: { type: 'range' },
        trouble: LOG_TROUBLE,
      },
      input: ({ name, node, lines }) => ({ name, node, lines }),
      answer: (all, { name, range, trouble }) => {
        const lines = all.filter(({ at, isError }) => !isError && isWithin(at, range));
        const last = lines.at(-1);
        const lead =
          last === undefined
            ? `Only the latest output of ${name} was read, and it has no line${rangeWords(range)}.`
            : `${name} last printed${rangeWords(range)}: ${last.text}`;
        const rows = lines.map(({ at, node, text }) => ({ time: momentWords(at), node, text }));
        return withLead(
          { text: lead + unknownFor(all.filter(({ isError }) => isError).map(({ node }) => node)), rows },
          troubleIn(lines, trouble),
        );
      },
    }),
    frame({
      method: 'services.history',
      commands: ['service history'],
      examples: ['history of {name} [{range}]', 'who changed {name}'],
      nouns: [
        `history, change, changed, modified, touched, edited, revision, scaled, changelog, rolled back, who stopped, who deployed, who created, last deployed,
          previous versions, old versions, past deployments, who restarted, who updated, who started, who removed, who rolled, who upgraded, who turned off,
        who shut down, who took down, deploy history, update history, release history, earlier versions, older versions,
        previous releases, earlier releases, past releases, past versions`,
      ],
      also: `${LATEST_WORDS}, previous, past, version, deployed, rollout, made, who`,
      slots: { name, range: { type: 'range' } },
      input: ({ name }) => ({ name }),
      answer: historyOf,
    }),
    frame({
      method: 'services.history',
      commands: ['service history'],
      examples: ['what happened to {name} {range}'],
      nouns: ['happened to, happened with, =moved, =moved to another'],
      slots: { name, range: { type: 'range', fallback: 'in the last 7 days' } },
      input: ({ name }) => ({ name }),
      answer: async (all, asked, context) =>
        withLead(historyOf(all, asked), (await problemsOf(undefined, asked, context)).text),
    }),
    frame({
      method: 'services.history',
      commands: ['service history'],
      examples: ['when was {name} last updated [{range}]'],
      nouns: [
        'when, since when, who, was, been',
        'updated, upgraded, deployed, last restarted, last started, created, started, stopped, installed, redeployed, last deploy, last update, set up, added, turn off, switch off',
      ],
      also: LATEST_WORDS,
      slots: {
        name,
        range: { type: 'range' },
        about: { type: { choices: { start: 'last restarted, last started, started', person: 'who' } } },
      },
      input: ({ name }) => ({ name }),
      answer: (all, { name, range, about = [] }) =>
        withLead(
          historyOf(all, { name, range }),
          about.includes('start') && !about.includes('person') ? unknownStart(name) : '',
        ),
    }),
    frame({
      method: 'services.restart',
      commands: ['service update', 'app restart'],
      examples: ['restart the service {name}', 'restart [the] {name} [service|app]'],
      verbs: `restart, bounce, reboot, cycle, recycle, relaunch, reload, redeploy, kick, power-cycle, rolling restart, do rolling restart, force restart, re-start, restart again,
        kick over, power cycle`,
      also: `${EVERYWHERE}, again, all, whole, entire, quick, rolling, =replicas, =copies, =instances, every replica, every instance, once, once more, one more time, fresh, process`,
      slots: { name },
      change: ({ name }) => deployment(name, { kind: 'restart' }),
      input: ({ name }) => ({ name }),
      answer: (_, { name }) => ({ text: `The replicas of ${name} restart one at a time.` }),
    }),
    frame({
      method: 'services.scale',
      commands: ['service update', 'app stop', 'app start'],
      examples: ['scale {name} to {replicas} replicas'],
      verbs: 'scale, resize, rescale, scale out',
      also: `${REPLICAS}, up to, down to, out to, back to, only, node, machine, single, at, =, total, exactly, running, from now on`,
      slots: { name, replicas: count },
      input: ({ name, replicas }) => ({ name, replicas }),
      answer: scaled,
    }),
    frame({
      method: 'services.scale',
      commands: ['service update'],
      examples: ['run {replicas} replicas of {name}'],
      verbs: `want, give, run, set, make, keep, change, use, bring, put, go, spin up, start, launch, deploy, have, limit, adjust`,
      nouns: [`${REPLICAS}, nodes, machines`],
      also: 'with, up to, down to, back to, at, only, number of, count, run, running, have, total, =, exactly, single, in total, going, it',
      slots: { name, replicas: count },
      input: ({ name, replicas }) => ({ name, replicas }),
      answer: scaled,
    }),
    // Without "to", the number after these verbs is a difference.
    frame({
      method: 'services.scale',
      commands: ['service update'],
      examples: ['scale {name} to {replicas} replicas'],
      verbs: 'bump, increase, reduce, raise, lower, decrease, drop, cut, take, grow, shrink, scale up, scale down',
      nouns: [`${REPLICAS}, nodes, machines`, 'to'],
      also: 'up, down, back, only, number of, count, running, total, exactly, single, in total',
      slots: { name, replicas: count },
      input: ({ name, replicas }) => ({ name, replicas }),
      answer: scaled,
    }),
    restatedFrame({
      method: 'services.scale',
      commands: ['service update'],
      examples: ['add [{count}] replicas to {name}'],
      verbs: 'add',
      nouns: [REPLICAS],
      also: 'more, another, extra, additional, new, further',
      slots: { name, count: step },
      restate: ({ name, count = 1 }) => scaledBy(name, count),
    }),
    restatedFrame({
      method: 'services.scale',
      commands: ['service update'],
      examples: ['run [{count}] more replicas of {name}'],
      verbs: 'run, start, spin up, launch, give, want, create, deploy, bring up, fire up',
      nouns: [REPLICAS, 'more, another, extra, additional'],
      also: 'running',
      slots: { name, count: step },
      restate: ({ name, count = 1 }) => scaledBy(name, count),
    }),
    restatedFrame({
      method: 'services.scale',
      commands: ['service update'],
      examples: ['scale {name} up by {count}'],
      verbs: 'scale up, scale out, increase, grow, bump, bump up, raise',
      nouns: ['by'],
      also: `${REPLICAS}, more, number of, count`,
      slots: { name, count: requiredStep },
      restate: ({ name, count }) => scaledBy(name, count),
    }),
    restatedFrame({
      method: 'services.scale',
      commands: ['service update'],
      examples: ['scale {name} down by {count}'],
      verbs: 'scale down, scale back, decrease, shrink, reduce, lower, cut',
      nouns: ['by'],
      also: `${REPLICAS}, number of, count`,
      slots: { name, count: requiredStep },
      restate: ({ name, count }) => scaledBy(name, -count),
    }),
    restatedFrame({
      method: 'services.scale',
      commands: ['service update'],
      examples: ['remove {count} replicas from {name}'],
      verbs: 'remove, take away',
      nouns: ['replica, instance'],
      also: 'from',
      slots: { name, count: requiredStep },
      restate: ({ name, count }) => scaledBy(name, -count),
    }),
    restatedFrame({
      method: 'services.scale',
      commands: ['service update'],
      examples: ['remove a replica from {name}'],
      verbs: 'remove, take away, drop',
      nouns: ['=replica'],
      also: 'from',
      slots: { name },
      restate: ({ name }) => scaledBy(name, -1),
    }),
    frame({
      method: 'services.rollback',
      commands: ['service update', 'app rollback'],
      examples: ['roll back the service {name}', 'roll back [the] {name} [service|app]', 'roll [the] {name} back'],
      verbs: 'roll back, rollback, roll-back, revert, downgrade, roll-back, fall back, backout',
      also: EARLIER_WORDS,
      slots: { name },
      change: ({ name }) => deployment(name, { kind: 'rollback' }),
      input: ({ name }) => ({ name }),
      answer: rolledBack,
    }),
    frame({
      method: 'services.rollback',
      commands: ['service update', 'app rollback'],
      examples: ['undo the last update of {name}'],
      verbs:
        'undo, put back, take back, go back, switch back, bring back, get back, back out, return, restore, change back, set back, turn back, reverse',
      nouns: [
        `update, upgrade, deploy, deployment, rollout, change, version, release, old, previous, way it was, how it was, as it was, before, last working, last good,
        known good`,
      ],
      also: EARLIER_WORDS,
      slots: { name },
      change: ({ name }) => deployment(name, { kind: 'rollback' }),
      input: ({ name }) => ({ name }),
      answer: rolledBack,
    }),
    frame({
      method: 'services.stop',
      commands: ['service stop', 'app down'],
      examples: ['stop and remove the service {name}', '(stop|shut down|turn off) [the] {name} [service|app]'],
      verbs: `${STOP_VERBS}, stop and remove`,
      also: `${EVERYWHERE}, all, whole, entire, completely, for good, permanently, altogether`,
      slots: { name: { type: WITHOUT_CONTAINERS, isRequired: true } },
      input: ({ name }) => ({ name }),
      answer: stopped,
    }),
    frame({
      method: 'services.stop',
      commands: ['service stop', 'app down'],
      examples: ['stop and remove the service {name}'],
      verbs: 'stop and remove, tear down, undeploy, uninstall',
      also: `${EVERYWHERE}, all, whole, entire, completely, for good, permanently, altogether, from mesh, from cluster`,
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: stopped,
    }),
    frame({
      method: 'services.stop',
      commands: ['service stop', 'app down'],
      examples: ['stop and remove the service {name}', 'remove the {name} service'],
      verbs: 'remove, delete, get rid of',
      nouns: ['service, app, application, stack, from mesh, from cluster'],
      slots: { name },
      also: 'completely, entirely, from',
      input: ({ name }) => ({ name }),
      answer: stopped,
    }),
    commandFrame({
      method: 'services.apply',
      commands: ['service restore'],
      examples: ['start the stopped service {name}'],
      verbs: `start, restore, restart, bring back, bring up, turn on, switch on, start up, spin up, fire up, boot up, wake up, resume, enable, relaunch, launch, revive, put back, run again, reactivate,
        undelete`,
      also: 'stopped, again, back, up, online, on, running',
      slots: { name: { type: STOPPED, isRequired: true } },
      command: ({ name }) => ['service', 'restore', name],
    }),
    commandFrame({
      method: 'services.apply',
      commands: ['service update'],
      examples: ['publish {name} [as {as}]'],
      verbs: 'publish, expose, announce, advertise',
      also: 'lan, network, local network, home network, by name, with name, on name, to everyone at home',
      slots: { name: oneName, as: { type: 'word', after: 'as, at, under, under name, with name' } },
      command: publish,
    }),
    commandFrame({
      method: 'services.apply',
      commands: ['service update'],
      examples: ['make {name} reachable [as {as}]'],
      verbs: 'make, give, put, assign, add, create, set up',
      nouns: [
        'reachable, accessible, available, hostname, host name, local name, dns name, local address, url, name, address, web address, domain, on network, on lan, visible',
      ],
      also: 'lan, network, local network, home network, by name, its own, from, nice, friendly, proper, browser, other devices, phone, tablet, tv',
      slots: { name: oneName, as: { type: 'word', after: 'as, at, under, name, address, hostname, url' } },
      command: publish,
    }),
    commandFrame({
      method: 'services.apply',
      commands: ['service update'],
      examples: ['change the address of {name} to {as}'],
      verbs: 'change, set',
      nouns: ['address, url, hostname, host name, local name, dns name, domain'],
      slots: { name: oneName, as: { type: 'word', isRequired: true, after: 'to' } },
      command: publish,
    }),
    commandFrame({
      method: 'services.logs',
      commands: ['service logs'],
      examples: ['follow the logs of {name}'],
      verbs: 'follow, stream',
      nouns: ['log, output'],
      also: 'from, live',
      slots: { name },
      command: ({ name }) => ['service', 'logs', name, '--follow'],
    }),
    commandFrame({
      method: 'services.apply',
      commands: ['service update'],
      examples: ['hide {name} from the network'],
      verbs: 'hide, take, remove, withdraw',
      nouns: ['from network, from lan, off network, off lan, address, url, hostname, local name, dns name'],
      also: 'from, away',
      slots: { name },
      command: ({ name }) => ['service', 'update', name, '--unset', 'publish'],
    }),
    commandFrame({
      method: 'services.apply',
      commands: ['service update'],
      examples: ['unpublish {name}'],
      verbs: 'unpublish, un-publish, stop publishing, stop exposing, unexpose',
      also: 'from, lan, network',
      slots: { name },
      command: ({ name }) => ['service', 'update', name, '--unset', 'publish'],
    }),
    commandFrame({
      method: 'terminal.forward',
      commands: ['forward'],
      examples: ['forward the service {name}'],
      verbs: 'forward, port-forward, port forward, tunnel',
      also: 'port, here, localhost, this computer, this machine',
      slots: { name },
      command: ({ name }) => ['forward', `service/${name}`],
    }),
    commandFrame({
      method: 'services.apply',
      commands: ['service update'],
      examples: ['move {name} to {node}'],
      verbs: 'move, migrate, relocate, pin, shift, transfer, reschedule',
      also: 'over, back',
      slots: {
        name: { type: STATELESS, isRequired: true },
        node: { type: 'node', isRequired: true, after: 'to, onto' },
      },
      command: ({ name, node }) => ['service', 'update', name, '--on', node],
    }),
    commandFrame({
      method: 'services.apply',
      commands: ['service update'],
      examples: ['move {name} from {from} to {node}'],
      verbs: 'move, migrate, relocate, shift, transfer',
      also: 'over, back',
      isUnspoken: true,
      slots: {
        name: { type: SINGLE_STATELESS, isRequired: true },
        from: { type: 'node', isRequired: true, after: 'from, off' },
        node: { type: 'node', isRequired: true, after: 'to, onto' },
      },
      command: ({ name, node }) => ['service', 'update', name, '--on', node],
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['what port does {name} use'],
      nouns: ['port, what port, which port, port number'],
      also: ABOUT_PORTS,
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: portsAnswer,
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['what ports do the apps use'],
      nouns: ['port', 'app, application, container'],
      also: ABOUT_PORTS,
      precedes: SERVICE,
      isUnspoken: true,
      slots: { port: { type: 'number' } },
      answer: (all, { port }) => (port === undefined ? portsAnswer(all) : portUsersAnswer(all, port)),
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['what is on port {port}'],
      nouns: ['=port', 'what, who, anything, something, taken, free, in use'],
      also: 'use, using, run, listen',
      isUnspoken: true,
      slots: { port: { type: PORT, isRequired: true } },
      answer: (all, { port }) => portUsersAnswer(all, Number(port)),
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['is anything stopped'],
      nouns: ['anything stopped, =what is stopped, anything paused, =what is not running, anything not running'],
      precedes: SERVICE,
      isUnspoken: true,
      answer: (all, _, context) => overviewWithStopped(all, {}, context),
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['what happens if {node} fails'],
      nouns: [
        `=dies, =died, =fails, =failed, =breaks, =broke, =crashes, goes down, went down, goes offline, i unplug, i lose, i lost`,
        '=if',
      ],
      also: 'happen, will, lose, lost, data, app, service, survive, keep running, keep working, work, safe, ok, affected, sd card, card, disk, tomorrow',
      isUnspoken: true,
      coversPast: true,
      slots: { node: { type: 'node', isRequired: true }, name: { type: SERVICE } },
      input: ({ name }) => ({ name }),
      answer: (all, { node }, { api }) => failureAnswer(all, node, api),
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['what happens if {node} has a planned outage'],
      nouns: ['planned outage', '=if'],
      also: 'happen, will, lose, data, app, service',
      isUnspoken: true,
      coversPast: true,
      slots: { node: { type: 'node', isRequired: true } },
      answer: (all, { node }, { api }) => restartAnswer(all, node, api),
    }),
    restatedFrame({
      method: 'volumes.move',
      commands: ['app move'],
      examples: ['move {name} off {node}'],
      verbs: 'move',
      slots: { name, node: { type: 'node', isRequired: true, isSingle: true, after: 'off, away from' } },
      restate: ({ name, node }) => ({
        sentences: async (api) => {
          const [{ nodes }, apps] = await Promise.all([api.call('status', {}), api.call('services.list', { name })]);
          const replicas = apps.find((app) => app.name === name)?.replicas ?? [];
          if (!replicas.some((replica) => replica.node === node)) return [];
          const others = nodes.filter((other) => other.liveness === 'up' && other.name !== node);
          return others.map((other) => `move ${name} to ${other.name}`);
        },
        ifNone: `${name} does not run on ${node}, or no other node is online`,
      }),
    }),
    frame({
      method: 'services.list',
      commands: ['volume list'],
      examples: ['does {name} have a copy'],
      nouns: ['=copy, =copied, redundant'],
      also: 'have, has, got, anywhere, elsewhere, somewhere, else, another, other, another node, up to date, current, online',
      slots: { name: { type: SERVICE, isRequired: true }, node: { type: 'node' } },
      input: ({ name }) => ({ name }),
      answer: ([app], { name, node }, { api }) =>
        app === undefined ? { text: `${name} is not installed.` } : copyAnswer(app, api, node),
    }),
    frame({
      method: 'services.list',
      commands: ['volume list'],
      examples: ['does every app have a copy'],
      nouns: ['=copy', '=apps, every app, each app, any app, which app'],
      also: 'have, has, got, all, lack, missing, anywhere, elsewhere, another node',
      coversNegation: true,
      answer: (apps, _, { api }) => copiesAnswer(apps, api),
    }),
  ],
  progress: { 'services.restart': rollout, 'services.scale': rollout, 'services.rollback': rollout },
  failures: async ({ nodes }, api) => {
    const services = await api.call('services.list', {});
    const restarted = services.filter(({ replicas }) =>
      replicas.some(({ node, restarts }) => restarts > 0 && (nodes?.includes(node) ?? true)),
    );
    return restarted.length === 0
      ? []
      : [`Replicas of ${listOf(restarted.map(({ name }) => name))} have restarted, at unknown times.`];
  },
};
