/** Sentences about the mesh's services. A name that is none of them is looked for among the nodes' systemd services. */
import { counted, isWithin, listing, listOf, momentWords, rangeWords, unknownFor } from '#agent/platform/answers.ts';
import { type Answer, frame, LOG_WORDS, type NameType, STATE_WORDS, type Vocabulary } from '#agent/platform/vocabulary.ts';
import type { ServiceView } from './contract.ts';

const SERVICE: NameType = {
  nouns: 'service, mesh service, server, app, application, daemon, container, broker',
  list: async (api) => (await api.call('services.list', {})).map(({ name }) => name),
  takesPrecedence: true,
  isProgram: true,
};
const name = { type: SERVICE, isRequired: true } as const;
const EARLIER = 'previous, last, old, earlier, good, working, healthy, version, one, its, update, change';
const REPLICAS = 'replica, copy, instance';

function stateOf({ name, state, replicas, spec, unplaced, stalled }: ServiceView): string {
  const healthy = replicas.filter((replica) => replica.state === 'healthy').map(({ node }) => node);
  const why = unplaced ?? stalled ?? replicas.find(({ detail }) => detail !== null)?.detail ?? null;
  const where = healthy.length === 0 ? '' : `, on ${listOf(healthy)}`;
  return `${name} is ${state}: ${String(healthy.length)} of ${counted(spec.replicas, 'replica')} healthy${where}${why === null ? '' : ` (${why})`}.`;
}

function overview(services: readonly ServiceView[]): Answer {
  const unwell = services.filter(({ state }) => state !== 'healthy');
  const names = services.map((service) => service.name);
  return {
    text: unwell.map(stateOf).join(' ') || `${listing('mesh service', names)}${names.length === 0 ? '' : ' All are healthy.'}`,
    rows: services.map(({ name, state, replicas }) => ({ service: name, state, nodes: replicas.map(({ node }) => node).join(', ') })),
  };
}

const scaled = (_: unknown, { name, replicas }: { name: string; replicas: number }): Answer => ({ text: `${name} is set to ${counted(replicas, 'replica')}.` });
const stopped = ({ unconfirmed }: { readonly unconfirmed: readonly string[] }, { name }: { name: string }): Answer => ({
  text: `${name} is stopped; \`robonet service restore ${name}\` brings it back.${unknownFor(unconfirmed)}`,
});
const rolledBack = (_: unknown, { name }: { name: string }): Answer => ({ text: `${name} returns to its last healthy version.` });

export const vocabulary: Vocabulary = {
  topic: 'services',
  frames: [
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['(list|show [me]) [the|all|my] mesh services', '(what|which) mesh services are running'],
      nouns: ['mesh service, replica, deployment, deployed, deployed service'],
      also: `${STATE_WORDS}, service, not`,
      precedes: true,
      input: () => ({}),
      answer: overview,
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: ['(list|show [me]) [the|all|my] services', 'are [all] [the|my] services (running|healthy|okay)'],
      nouns: ['service'],
      also: 'status, state, health, healthy, unhealthy, ok, okay, fine, good, up, down, running, working, broken, degraded, doing, overview, not, hosting, host, set up, configured',
      precedes: SERVICE,
      input: () => ({}),
      answer: overview,
    }),
    frame({
      method: 'services.list',
      commands: ['service list'],
      examples: [
        'status of {name}',
        '(is|how is) [the] {name} [service] (running|up|okay|working|doing)',
        'where is [the] {name} [service] running',
        'how many (replicas|copies) of {name} are running',
      ],
      nouns: [
        `${STATE_WORDS}, ${REPLICAS}, where, how, which node, which machine, which pi, host, restarted, responding, reachable, stopped, started, live, about, show`,
      ],
      also: 'not, why, keep, times, often, box, pi, server, placed, deployed, port, listening, version, properly, came, come, back, out',
      slots: { name, node: { type: 'node' } },
      input: ({ name }) => ({ name }),
      answer: ([service], { name, node }) => {
        if (service === undefined) return { text: `${name} is gone.` };
        const here = service.replicas.find((replica) => replica.node === node);
        const lead = node === undefined ? '' : here === undefined ? `${name} does not run on ${node}. ` : `${name} is ${here.state} on ${node}. `;
        const rows = service.replicas.map(({ node, state, restarts, version, detail }) => ({
          node,
          state,
          restarts,
          version,
          port: service.spec.port ?? null,
          detail,
        }));
        return { text: lead + stateOf(service), rows };
      },
    }),
    frame({
      method: 'services.logs',
      isStream: true,
      commands: ['service logs'],
      examples: ['logs of {name} [on {node}] [{range}]', '[show [me]] [the] ({name} (logs|output)|(logs|output) (of|for|from) [the] {name} [service])'],
      nouns: [`${LOG_WORDS}, error, line`],
      also: 'last, latest, recent, few, newest, out, written, wrote',
      slots: { name, node: { type: 'node' }, lines: { type: 'number' }, range: { type: 'range' } },
      input: ({ name, node, lines }) => ({ name, node, lines }),
      answer: (all, { name, range }) => {
        const lines = all.filter(({ at, isError }) => !isError && isWithin(at, range));
        const last = lines.at(-1);
        const lead =
          last === undefined ? `The latest output of ${name} has no line${rangeWords(range)}.` : `${name} last printed${rangeWords(range)}: ${last.text}`;
        const rows = lines.map(({ at, node, text }) => ({ time: momentWords(at), node, text }));
        return { text: lead + unknownFor(all.filter(({ isError }) => isError).map(({ node }) => node)), rows };
      },
    }),
    frame({
      method: 'services.history',
      commands: ['service history'],
      examples: ['history of {name} [{range}]', 'who changed {name}'],
      nouns: ['history, change, changed, updated, versions, revision, deployed, scaled'],
      also: 'when, last, latest, recent, previous',
      slots: { name, range: { type: 'range' } },
      input: ({ name }) => ({ name }),
      answer: (all, { name, range }) => {
        const entries = all.filter(({ at }) => at === null || isWithin(at, range)).toReversed();
        const rows = entries.map(({ at, action, author }) => ({ time: at === null ? 'unknown' : momentWords(at), action, by: author ?? 'unknown' }));
        return {
          text:
            rows[0] === undefined
              ? `${name} has no recorded change${rangeWords(range)}.`
              : `${name} was last ${rows[0].action} by ${rows[0].by}: ${rows[0].time}.`,
          rows,
        };
      },
    }),
    frame({
      method: 'services.restart',
      commands: ['service update'],
      examples: ['restart the service {name}', 'restart [the] {name} [service]'],
      verbs: 'restart, bounce, reboot, cycle, relaunch',
      also: `all nodes, every node, everywhere, again, all, ${REPLICAS}`,
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: (_, { name }) => ({ text: `The replicas of ${name} restart one at a time.` }),
    }),
    frame({
      method: 'services.scale',
      commands: ['service update'],
      examples: ['scale {name} to {replicas} replicas'],
      verbs: 'scale, resize',
      also: `${REPLICAS}, up to, down to, out to, back to, just, only, node`,
      slots: { name, replicas: { type: 'number', isRequired: true } },
      input: ({ name, replicas }) => ({ name, replicas }),
      answer: scaled,
    }),
    frame({
      method: 'services.scale',
      commands: ['service update'],
      examples: ['run {replicas} replicas of {name}'],
      verbs: 'want, give, run, set, make, keep, change, use, bump, increase, reduce, raise, lower',
      nouns: [`${REPLICAS}, nodes, machines`],
      also: 'with, up to, down to, just, only, number of, count, run, have',
      slots: { name, replicas: { type: 'number', isRequired: true } },
      input: ({ name, replicas }) => ({ name, replicas }),
      answer: scaled,
    }),
    frame({
      method: 'services.rollback',
      commands: ['service update'],
      examples: ['roll back the service {name}', 'roll back {name}'],
      verbs: 'roll back, rollback, revert',
      also: EARLIER,
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: rolledBack,
    }),
    frame({
      method: 'services.rollback',
      commands: ['service update'],
      examples: ['roll {name} back'],
      verbs: 'roll, put, take, undo',
      nouns: ['back, update, deploy, deployment'],
      also: EARLIER,
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: rolledBack,
    }),
    frame({
      method: 'services.stop',
      commands: ['service stop'],
      examples: ['stop and remove the service {name}', 'stop [the] {name} [service]'],
      verbs: 'stop, stop and remove, shut down, shutdown, shut off, turn off, switch off, take down, bring down, kill, halt',
      also: 'all nodes, every node, everywhere',
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: stopped,
    }),
    frame({
      method: 'services.stop',
      commands: ['service stop'],
      examples: ['stop and remove the service {name}', 'shut {name} down'],
      verbs: 'shut, take, bring, turn, switch',
      nouns: ['down, off, offline'],
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: stopped,
    }),
  ],
};
