/** A whole sentence: its time, its clauses, and what to notify about ("every night run a security scan and tell me if anything is odd"). Pure. */
import { type Graph, type Step, stepOf, stepsOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { planFault } from '#agent/features/work/workflows/public/plans/type-check.ts';
import { removeCourtesy, trim, type Utterance } from './courtesy.ts';
import { has } from './disambiguate.ts';
import type { Lexicon } from './lexicon.ts';
import { beginsOrder } from './machine-stages.ts';
import { parseClauses } from './parse-clauses.ts';
import { matchQuery, type QuestionClause } from './query-clause.ts';
import { shownQuestions, stepsFor } from './parse-selection.ts';
import { findTime, type TimePhrase } from './parse-time.ts';
import {
  ask,
  attempt,
  changesSomething,
  ParseError,
  partsOfPlan,
  type PlanReading,
  type Span,
  spanOf,
  storageFault,
} from './reading.ts';
import { findWords, textOf, type Word } from './tokenize.ts';
import type { Clause, Vocabularies } from './vocabularies.ts';

const NOTIFY =
  /(?<!\S)(?:(?:,|and|then|also|but|only) )*(?<verb>(?:tell|warn|notify|alert|inform|ping|message) (?:me|us)|let (?:me|us) know|warn|alert|notify) (?:only )?(?<when>if|when|whenever)(?!\S)/;
const FAILURE =
  /^(?:(?:any|anything|something|anybody|one|it|that|this|they|of|them|the|a|nodes?|machines?|copy|copies|has|have) )*(?:fail|fails|failed|goes wrong|does not work)$/;
const THERE_ARE_ANY = /^(?:(?:there|is|are|was|were|any|anything|something|one|some|you|find)(?: |$)){2,}$/;
const FUTURE = /\b(gets?|goes|go|becomes?|drops?|rises?|falls?|reaches|hits|starts?|ever|fills)\b/;
/** Matches the start of a second question that has its own subject: "is web up and when was the last backup?" */
const SECOND_QUESTION = / and (?:(?:when|where|how) )?(?:is|are|was|were|did|does|has|have) (?:the|my|our) /;
const NOTIFY_WHAT = 'tell you if what? Say for example "if any node is hot", "if any failed" or "if anything is odd".';

export const SCHEDULE_WORDS: readonly string[] = [NOTIFY, FAILURE].flatMap(
  ({ source }) => source.match(/[a-z]{2,}/g) ?? [],
);

export function parseSentence(utterance: Utterance, vocabularies: Vocabularies): PlanReading {
  const whole: Clause = { ...utterance, span: { start: 0, end: vocabularies.sentence.length } };
  const time = timeOf(utterance.words, vocabularies);
  const read = (parse: () => PlanReading): PlanReading | ParseError =>
    attempt(() => typeChecked(parse(), vocabularies.lexicon));
  // "Check the backups every night" does not ask about last night.
  const isPeriodic = time?.isRecurring === true && utterance.words.some(({ text }) => /^(every|each)$/.test(text));
  const standsNow = ({ graph, timeless }: PlanReading): boolean =>
    stepOf(graph, 'call') !== undefined && !(isPeriodic && timeless !== undefined);
  let plan = read(() => (time === undefined ? parseNow(whole, vocabularies) : parseLater(whole, time, vocabularies)));
  if (plan instanceof ParseError || stepOf(plan.graph, 'call') !== undefined) {
    // A frame that accounts for every word is not split: "stop and remove web", "restore the wiki to monday at 3 pm".
    const call = vocabularies.call(whole);
    if (call !== undefined && standsNow(call)) {
      if (changesSomething(call) || !SECOND_QUESTION.test(textOf(utterance.words))) return call;
      const split = read(() => parseNow(whole, vocabularies));
      return split instanceof ParseError || changesSomething(split) ? call : split;
    }
  }
  if (plan instanceof ParseError && time !== undefined && vocabularies.hasFeatures) {
    // The time may belong to a clause: "is web up, and did the backup run today?"
    const now = read(() => parseNow(whole, vocabularies));
    if (now instanceof ParseError ? now.nodeSet !== undefined && !time.isRecurring : standsNow(now)) plan = now;
  }
  if (plan instanceof ParseError) {
    if (!plan.isNotAnOrder && plan.nodeSet === undefined && !(plan.kind === 'unclear' && plan.edits.length > 0))
      vocabularies.askForSlot(whole);
    throw plan;
  }
  vocabularies.rejectPrograms(plan.graph);
  vocabularies.rejectSharedNouns(plan, utterance.words);
  return plan;
}

/**
 * Returns the phrase that says when the sentence is to run, if any. A one-off time in a question does not count,
 * because it is more likely about the past.
 */
function timeOf(words: readonly Word[], vocabularies: Vocabularies): TimePhrase | undefined {
  const time = findTime(words);
  if (time === undefined || time.isRecurring) return time;
  const isImperative = words.some(
    (word, at) => beginsOrder(words.slice(at), vocabularies.lexicon) || /^(check|scan|run)$/.test(word.text),
  );
  return isImperative || vocabularies.beginsOrder(removeCourtesy(trim(time.rest), vocabularies.lexicon.isName).words)
    ? time
    : undefined;
}

function typeChecked(plan: PlanReading, { verbs }: Lexicon): PlanReading {
  const [fault] = partsOfPlan(plan).flatMap(({ graph, intent }) =>
    intent === undefined ? (planFault(graph, verbs) ?? []) : [],
  );
  return fault === undefined ? plan : ask(fault);
}

function parseNow(whole: Clause, vocabularies: Vocabularies): PlanReading {
  const { words } = whole;
  const notify = findWords(words, NOTIFY);
  const isStanding =
    notify !== undefined &&
    (notify.groups['when'] !== 'if' ||
      !/^(tell|let)/.test(notify.groups['verb'] ?? '') ||
      FUTURE.test(textOf(words.slice(notify.to))));
  if (isStanding)
    ask('how often should that be checked?', { start: 0, end: 0 }, 'every 5 minutes ', 'every hour ', 'every day ');
  if (notify === undefined || notify.from === 0 || !FAILURE.test(textOf(words.slice(notify.to))))
    return parseClauses(whole, vocabularies);
  // An order reports its failure anyway, unless it continues in the background.
  const plan = parseClauses({ ...whole, words: words.slice(0, notify.from) }, vocabularies);
  return partsOfPlan(plan).at(-1)?.intent?.progress === undefined
    ? plan
    : ask('this continues in the background. Say "then show its status" to wait for it.');
}

function parseLater(whole: Clause, time: TimePhrase, vocabularies: Vocabularies): PlanReading {
  const { lexicon } = vocabularies;
  const inner = removeCourtesy(trim(time.rest), lexicon.isName);
  const rest = inner.words.slice(findWords(inner.words, /^(?:schedule|set up)/)?.to ?? 0);
  const notify = findWords(rest, NOTIFY);
  const main = trim(rest.slice(0, notify?.from));
  const clause = notify === undefined ? undefined : trim(rest.slice(notify.to));
  if (main.length === 0) {
    if (clause === undefined)
      ask('what is to happen then? Say for example "every night run a security scan on all nodes".');
    const steps = notifyAlone(clause, lexicon);
    return { kind: 'graph', graph: [time.step(), ...steps] };
  }
  const allowsGerund = whole.allowsGerund || inner.allowsGerund;
  const plan = parseClauses(
    { ...whole, words: main, span: spanOf(main), allowsGerund, time: time.isRecurring ? 'recurring' : 'once' },
    vocabularies,
  );
  const hasCalls = stepOf(plan.graph, 'call') !== undefined;
  if (hasCalls)
    checkTimedCalls(
      plan,
      main,
      clause,
      time.spans.every(({ start }) => start < (main[0]?.start ?? 0)),
    );
  const steps = clause === undefined || hasCalls ? plan.graph : withNotification(plan.graph, clause, lexicon);
  if (changesSomething(plan)) checkOrderTime(time, main, whole.words);
  const isSeveral =
    stepsOf(steps, 'query').length > 1 ||
    stepsOf(steps, 'act').length > 1 ||
    new Set(plan.parts?.map(({ intent }) => intent?.span?.start)).size > 1;
  if (isSeveral && (hasCalls || !time.isRecurring) && time.spans.some(({ start }) => start > (main[0]?.start ?? 0)))
    ask('do all steps wait, or only the last? To delay all, say the time first.');
  return { kind: 'graph', graph: [time.step(), ...steps], ...(hasCalls && { parts: partsOfPlan(plan) }) };
}

/**
 * Throws a `ParseError` unless the calls can run at a later time. Such calls become a workflow, which reports a failure
 * by itself, and in which nobody would read an answer.
 */
function checkTimedCalls(
  plan: PlanReading,
  main: readonly Word[],
  notification: readonly Word[] | undefined,
  isTimeFirst: boolean,
): void {
  const parts = partsOfPlan(plan);
  if (!parts.every(changesSomething))
    ask('only questions about machines can be scheduled. `robonet status` and the alerts report the other problems.');
  // "Roll web back to monday at 3 pm" names a version, and "stop the backup every night" a schedule.
  const isEnding =
    /^(stop \w+ing|remove|delete)\b/.test(textOf(main)) ||
    stepsOf(plan.graph, 'call').some(({ method }) => /(cancel|rollback|restore)$/.test(method));
  if (!isTimeFirst && (isEnding || / (to|from|of|for|in|at|as|by|before|was|were|like)$/.test(textOf(main))))
    ask('is the time when this runs? Then say it first.');
  if (notification !== undefined && !FAILURE.test(textOf(notification)))
    ask('after an order, only "tell me if any failed" can be said.');
  if (parts.some(({ intent }) => intent === undefined))
    ask('a schedule takes one step for machines, or only steps for services and data.');
  if (plan.timeless !== undefined) ask('a return to an earlier time cannot be scheduled.');
  const fault = storageFault(plan);
  if (fault !== undefined) ask(fault);
}

/** Throws a `ParseError` if the time may apply to only part of an order, as in "reboot attic now and shed at 3 am". */
function checkOrderTime({ spans }: TimePhrase, main: readonly Word[], words: readonly Word[]): void {
  const guard = main.findIndex(({ text }) => /^(if|unless|when|whenever|but|only)$/.test(text));
  const order = main.slice(0, guard > 0 ? guard : undefined);
  const isInside = ({ start }: Span): boolean =>
    order.some((word) => word.start < start) && order.some((word) => word.start > start);
  if (spans.some(isInside) || words.some(({ text }) => /^(now|immediately|again)$/.test(text)))
    ask('say the time at the beginning or at the end, so that it is clear what happens then.');
}

function parseTrigger(words: readonly Word[], lexicon: Lexicon, questions?: readonly string[]): QuestionClause {
  if (words.length === 0) ask(NOTIFY_WHAT);
  const clause = matchQuery(words, lexicon, questions === undefined ? {} : { questions });
  const { tokens } = clause;
  const isSeveral = has(tokens, 'all') || tokens.some((token) => token.kind === 'name' && / and /.test(token.text));
  if (isSeveral && !has(tokens, 'any') && !words.some(({ text }) => text === 'either'))
    ask(
      'only if several match at one time, or as soon as one is? A schedule reports each one: say "tell me if any node is hot".',
    );
  if (
    clause.selection.conditions.length > 0 ||
    clause.selection.questions.join() !== 'health' ||
    clause.as !== 'table' ||
    !/wrong|problem|issue|trouble|bad|broken/.test(textOf(words))
  )
    return clause;
  return {
    ...clause,
    selection: {
      ...clause.selection,
      conditions: [{ question: 'health', column: 'condition', is: 'exists', value: 0 }],
    },
  };
}

/**
 * Returns the plan of a notification with no other step, such as "tell me if any node is hot": the condition is also
 * the query.
 */
function notifyAlone(words: readonly Word[], lexicon: Lexicon): Graph {
  if (FAILURE.test(textOf(words))) ask('if what failed?');
  const { selection, as } = parseTrigger(words, lexicon);
  const graph: Graph = [...stepsFor(selection), { kind: 'synthesize', as }];
  return [...graph, notification(graph)];
}

function notification(graph: Graph): Step {
  const as = stepOf(graph, 'synthesize')?.as;
  if (stepOf(graph, 'filter') !== undefined) return { kind: 'tell', if: 'any', conditions: [] };
  return as === 'anomalies' || as === 'presence'
    ? { kind: 'tell', if: as === 'anomalies' ? 'odd' : 'failed', conditions: [] }
    : ask(NOTIFY_WHAT);
}

function withNotification(graph: Graph, words: readonly Word[], lexicon: Lexicon): Graph {
  if (FAILURE.test(textOf(words))) return [...graph, { kind: 'tell', if: 'failed', conditions: [] }];
  if (THERE_ARE_ANY.test(textOf(words)) && stepOf(graph, 'act') === undefined) return [...graph, notification(graph)];
  const asked = stepOf(graph, 'scatter')?.questions ?? [];
  const { selection, as } = parseTrigger(words, lexicon, asked);
  if (stepOf(graph, 'act') !== undefined) ask('after an order, only "tell me if any failed" can be said.');
  const { query, questions, conditions, anyOf, rank } = selection;
  const isOtherNodes = query.on.length > 0 && query.on.join() !== stepOf(graph, 'query')?.on.join();
  if (isOtherNodes || Object.keys(query).length > 3 || query.needs.length > 0 || rank !== undefined)
    ask('tell you about other nodes than those? Make that a schedule of its own.');
  if (as === 'presence') return [...graph, { kind: 'tell', if: 'failed', conditions: [] }];
  if (as === 'anomalies') {
    if (
      questions.some((name) => !asked.includes(name)) ||
      conditions.length > 0 ||
      stepOf(graph, 'filter') !== undefined ||
      stepOf(graph, 'rank') !== undefined
    )
      ask(NOTIFY_WHAT);
    return [
      ...graph.map((step): Step => (step.kind === 'synthesize' ? { ...step, as } : step)),
      { kind: 'tell', if: 'odd', conditions: [] },
    ];
  }
  if (
    conditions.length === 0 ||
    anyOf !== undefined ||
    stepOf(graph, 'filter')?.anyOf !== undefined ||
    shownQuestions(selection).length > 0
  )
    ask(NOTIFY_WHAT);
  return [
    ...graph.map((step): Step =>
      step.kind === 'scatter' ? { ...step, questions: [...new Set([...asked, ...questions])] } : step,
    ),
    { kind: 'tell', if: 'any', conditions },
  ];
}
