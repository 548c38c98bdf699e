/** Sentences about the timeline and the logs of the past. */
import { counted, rangeWords, unknownFor, withLead } from '#agent/platform/contract/answers.ts';
import type { Api, InputOf, OutputOf } from '#agent/platform/contract/contract.ts';
import {
  type Answer,
  type AnswerContext,
  frame,
  LATEST_WORDS,
  type TimeRange,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import { timelineAnswer } from './timeline-answer.ts';
import { formatLocal } from '#agent/cli/moment.ts';
import { MINUTE } from '#core/time/time.ts';
import type { Line } from './public/line.ts';
import { LOG_LIMITS as LIMITS } from './public/limits.ts';
import { readAround, unloggedCaveats, unloggedNodes, withCaveats } from './public/period.ts';

const day = { type: 'range', fallback: 'in the last 24 hours' } as const;
const nodes = { type: 'nodes' } as const;
const focus = {
  type: {
    choices: {
      changes: 'what changed, what has changed, anything change, change',
      failures: 'fail, went wrong, gone wrong, go wrong',
    },
  },
} as const;
const LEVELS = {
  error: 'error, error level, failure, critical, fatal, severe, exception',
  warning: 'warning, warning level, problem, issue, complaint, complain',
};
const NOTABLE = `recent, latest, last, new, unusual, interesting, important, bad, odd, strange, weird, funny, serious, major, noteworthy, of note, summarize, summarise, history, notable, should,
  went, up, doing, out of ordinary, worth knowing, log, sequence, worth mentioning, of interest, big, significant, special, unexpected, exciting, main, key, highlights, wrong,
        need to know, ought, must, system, pi, network`;
const OFFLINE = 'offline, down, unreachable, reboot, restarted, crash, die, died, asleep, sleep';
const LINES = 'log, logged, logging, message, line, entry';

interface Asked {
  readonly nodes: readonly string[] | undefined;
  readonly range: TimeRange;
  readonly focus?: readonly string[] | undefined;
}

function timelineInput({ nodes, range }: Asked): InputOf<Api['logs.timeline']> {
  return { from: range.from, to: range.to, nodes: nodes?.slice(), limit: LIMITS.linesMax };
}

/**
 * Returns the function that answers a question about outages or about all events. It reads the timeline of all nodes,
 * because only the other nodes record that a node was offline.
 */
const answerAbout =
  (subject: 'outages' | 'everything') =>
  async (own: OutputOf<Api['logs.timeline']> | undefined, asked: Asked, context: AnswerContext): Promise<Answer> => {
    const { api, self, now } = context;
    const timeline =
      own !== undefined && asked.nodes === undefined
        ? own
        : await api.call('logs.timeline', timelineInput({ ...asked, nodes: undefined }));
    const [{ earlier, caveats }, failures, status] = await Promise.all([
      readAround(timeline, asked, context),
      subject === 'outages' && asked.nodes !== undefined ? [] : context.failures(asked),
      api.call('status.checked', {}),
    ]);
    const members = status.nodes.map(({ name, self: isSelf, liveness }) => ({
      name,
      isOnline: isSelf || liveness === 'up' || liveness === 'suspect',
    }));
    const isOver = (asked.range.to ?? Infinity) < now - MINUTE;
    const problems = status.problems.filter(({ severity }) => severity !== 'notice');
    const background = { earlier, members, problems, isOver, failures };
    return withCaveats(
      timelineAnswer(timeline, { ...asked, self, isAboutOutages: subject === 'outages' }, background),
      caveats,
    );
  };

function linesAnswer(
  { lines, truncated, unreachable }: { lines: readonly Line[]; truncated: boolean; unreachable: readonly string[] },
  what: string,
): Answer {
  const last = lines.at(-1);
  const count = `${truncated ? 'More than ' : ''}${counted(lines.length, 'line')}`;
  return {
    text:
      (last === undefined
        ? `The agents' logs${unreachable.length === 0 ? '' : ' that could be read'} have no line ${what}.`
        : `${count} ${what}; the latest is from ${last.node}: ${last.text}.`) + unknownFor(unreachable),
    rows: lines.map(({ at, node, level, text }) => ({ time: formatLocal(at).slice(0, 19), node, level, text })),
  };
}

/** Answers with the result of a log search, plus a caveat about nodes whose log is turned off and so has no lines. */
async function searchAnswer(
  found: Parameters<typeof linesAnswer>[0],
  what: string,
  nodes: Asked['nodes'],
  { api }: AnswerContext,
): Promise<Answer> {
  return withCaveats(linesAnswer(found, what), unloggedCaveats(await unloggedNodes(api), nodes));
}

export const vocabulary: Vocabulary = {
  topic: 'history',
  frames: [
    frame({
      method: 'logs.timeline',
      commands: ['timeline', 'events'],
      examples: [
        'what happened [on {nodes}] {range}',
        'what happened',
        '(show [me] the|show) (timeline|events) [{range}]',
        'did anything (happen|go wrong|break) [{range}]',
        'what did i miss',
      ],
      nouns: [
        `happen, event, timeline, incident, went on, went wrong, gone wrong, go wrong, been going on, was going on, i miss, i missed, recap, catch me up, fill me in, bring me up to speed,
          what changed, what has changed, anything change, broke, break, history, recent activity, activity log, occur, take place, took place, what is new, we miss, we missed,
        has been happening, did i change, did i do, chronology, highlights, catch up`,
      ],
      also: `${NOTABLE}, most recent, newest`,
      slots: { nodes, range: day, focus },
      input: timelineInput,
      answer: answerAbout('everything'),
    }),
    frame({
      method: 'logs.timeline',
      commands: ['events'],
      examples: ['show the last {count} events'],
      nouns: ['event', 'last, latest, most recent'],
      coversPast: true,
      slots: { count: { type: 'number', isRequired: true } },
      input: ({ count }) => ({ limit: Math.min(Math.max(count, 1), LIMITS.linesMax) }),
      answer: (found) => linesAnswer({ ...found, truncated: false }, 'of the timeline'),
    }),
    frame({
      method: 'logs.timeline',
      commands: ['timeline'],
      examples: ['summarize [{nodes}] {range}'],
      nouns: [
        `summary, summarize, summarise, rundown, overview, report, digest, activity, going on, news, change, unusual, interesting, odd, strange, weird, bad, notable, noteworthy, trouble, problem, issue,
          wrong, fail, hiccup, drama, quiet, ok, okay, fine, all right, alright, stable, smoothly, how did, how has, how have, how was, how were, go well, funny, unexpected,
        abnormal`,
      ],
      also: `${NOTABLE}, go, run, thing, stay, service, app, job, ever`,
      slots: { nodes, range: { type: 'range', isRequired: true }, focus },
      input: timelineInput,
      answer: answerAbout('everything'),
    }),
    frame({
      method: 'logs.timeline',
      commands: ['timeline'],
      examples: [
        'outages [of {nodes}] {range}',
        'did (anything|any node|[the] {nodes}) go (offline|down) [{range}]',
        'were there any outages [{range}]',
        'when did [the] {nodes} go (offline|down)',
      ],
      nouns: [
        `outage, downtime, go offline, went offline, gone offline, go down, went down, gone down, drop off, drop out, dropped, disconnect, been offline, been down, come back, came back, nodes survive, machines survive,
    power cut, blackout, lose power, lost power, lose connection, lost connection, disappear, go missing, went missing, last seen, last online, fall off, fell off, fallen off, power failure, power loss, power go out, power went out,
    lose contact, lost contact, was offline, was down, were offline, were down, flapping, vanish, interruption, go dark, went dark, cut out, stop responding, stopped responding,
        became unreachable, power outage, lost network, lose network, go away, went away, leave mesh, left mesh, last see, last heard, lose any nodes, lose node, lost node,
        lose any machines`,
      ],
      also: `${LATEST_WORDS}, why, long, often, network, offline, online, up, pi, point, keep, history, wifi, much, briefly, while, at some point, again,
        lot, frequently, many times, duration, start, end, pis, electricity`,
      slots: { nodes, range: { type: 'range', fallback: 'in the last 7 days' } },
      input: timelineInput,
      answer: answerAbout('outages'),
    }),
    frame({
      method: 'logs.timeline',
      commands: ['timeline'],
      examples: ['was ({nodes}|anything) offline {range}'],
      nouns: [`${OFFLINE}, online, stay up, up, available, availability, reachable, uptime`],
      also: 'when, why, long, time, often, point, stay, go, went, pi, unexpected, unexpectedly, itself, service, app',
      slots: { nodes, range: { type: 'range', isRequired: true } },
      input: timelineInput,
      answer: answerAbout('outages'),
    }),
    frame({
      method: 'logs.timeline',
      commands: ['timeline'],
      examples: ['outages of {nodes} {range}'],
      nouns: ['was, ever', 'down, offline, unreachable'],
      also: 'when, why, time, often, last, long',
      slots: { nodes: { ...nodes, isRequired: true }, range: { type: 'range', fallback: 'in the last 7 days' } },
      input: timelineInput,
      answer: answerAbout('outages'),
    }),
    frame({
      method: 'logs.timeline',
      commands: ['timeline'],
      examples: ['why is {nodes} offline [{range}]'],
      nouns: ['why is, why are', 'down, offline, unreachable'],
      slots: { nodes: { ...nodes, isRequired: true }, range: { type: 'range', fallback: 'in the last 7 days' } },
      input: timelineInput,
      answer: answerAbout('outages'),
    }),
    frame({
      method: 'logs.timeline',
      commands: ['timeline'],
      examples: ['did [the] {nodes} (crash|restart) [{range}]'],
      nouns: [
        'did, has, was',
        'reboot, restarted, crash, shut down, die, died, freeze, turn off, stop, go off, quit, leave, fail',
      ],
      also: 'when, why, time, often, ever, last, unexpectedly, itself, long, point',
      slots: { nodes: { ...nodes, isRequired: true }, range: { type: 'range', fallback: 'in the last 7 days' } },
      input: timelineInput,
      answer: answerAbout('outages'),
    }),
    frame({
      method: 'logs.search',
      commands: ['logs'],
      examples: [
        '[{level}] logs [of {nodes}] {range}',
        '[were there] any (errors|warnings) [on [the] {nodes}] {range}',
      ],
      nouns: [`${LINES}, ${LEVELS.error}, warning, complaint, complain`],
      also: `agent, system, say, said, throw, threw, only, appear, show up, come up, pop up, occur, happen, output, wrote, written, recorded, tail, new, serious, bad,
        reported, produced, came, occurred, seen, noticed, worth, important, recent, latest, give, raised, generated`,
      slots: { nodes, level: { type: { choices: LEVELS } }, range: { type: 'range', isRequired: true } },
      input: ({ nodes = [], level, range }) => ({
        from: range.from,
        to: range.to,
        nodes,
        level: level === undefined ? 'info' : level.includes('warning') ? 'warning' : 'error',
      }),
      answer: async (found, { nodes, level, range }, context) => {
        const answer = linesAnswer(
          found,
          `${level === undefined ? '' : `with ${level.includes('warning') ? 'a warning or ' : ''}an error `}${range.text}`,
        );
        if (found.lines.length > 0 && level === undefined) return answer;
        // Most failures are logged as warnings, or not at all.
        const { text } = await answerAbout('everything')(undefined, { nodes, range }, context);
        return found.lines.length === 0 ? withLead(answer, text) : { ...answer, text: `${answer.text} ${text}` };
      },
    }),
    frame({
      method: 'logs.search',
      commands: ['logs'],
      examples: ['agent logs [of {nodes}] {range}'],
      nouns: ['agent log, mesh log, cluster log, robonet log'],
      precedes: true,
      also: 'recent, latest, last, tail, say',
      slots: { nodes, range: day },
      input: ({ nodes = [], range }) => ({ from: range.from, to: range.to, nodes }),
      answer: (found, { nodes, range }, context) => searchAnswer(found, range.text, nodes, context),
    }),
    frame({
      method: 'logs.search',
      commands: ['logs'],
      examples: ['any voltage warnings [on {nodes}] {range}'],
      nouns: ['undervoltage, under-voltage, under voltage, voltage, low voltage', `${LINES}, warning, error`],
      slots: { nodes, range: { type: 'range', isRequired: true } },
      input: ({ nodes = [], range }) => ({ from: range.from, to: range.to, nodes, text: 'voltage' }),
      answer: (found, { nodes, range }, context) =>
        searchAnswer(found, `about the voltage ${range.text}`, nodes, context),
    }),
    frame({
      method: 'logs.search',
      commands: ['logs'],
      examples: ['search the logs [of {nodes}] for {text} [{range}]'],
      nouns: [
        LINES,
        'search, grep, find, look, check, scan, filter, mention, contain, matching, with, about, say, saying',
      ],
      also: 'through, word, text, string, term, agent, that, related',
      slots: {
        nodes,
        text: {
          type: 'word',
          isRequired: true,
          after:
            'for, grep, search, find, mention, mention of, contain, matching, with, about, word, say, saying, related to',
        },
        range: { type: 'range' },
      },
      input: ({ nodes = [], text, range }) => ({ from: range?.from, to: range?.to, nodes, text }),
      answer: async (found, { nodes, text, range }, context) => {
        const answer = await searchAnswer(found, `with "${text}"${rangeWords(range)}`, nodes, context);
        return {
          ...answer,
          text: `${answer.text} The output of services was not searched; use \`robonet service logs NAME | grep TEXT\`.`,
        };
      },
    }),
  ],
};
