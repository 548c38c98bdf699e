/** A whole sentence: its time, its clauses, and what to notify about ("every night run a security scan and tell me if anything is odd"). Pure. */
import { type Graph, type Step, stepOf, stepsOf } from '#agent/features/plans/graph.ts';
import { removeCourtesy, trim, type Utterance } from './courtesy.ts';
import { has } from './disambiguate.ts';
import type { Lexicon } from './lexicon.ts';
import { beginsOrder, parseClauses } from './parse-clauses.ts';
import { parseQuestion, type QuestionClause } from './parse-question.ts';
import { shownQuestions, stepsFor } from './parse-selection.ts';
import { findTime, type TimePhrase } from './parse-time.ts';
import { ask, type Span } from './reading.ts';
import { findWords, textOf, type Word } from './tokenize.ts';

const NOTIFY =
  /(?<!\S)(?:(?:,|and|then|also|but|only) )*(?<verb>(?:tell|warn|notify|alert|inform|ping|message) (?:me|us)|let (?:me|us) know|warn|alert|notify) (?:only )?(?<when>if|when|whenever)(?!\S)/;
const FAILURE =
  /^(?:(?:any|anything|something|anybody|one|it|that|this|they|of|them|the|a|nodes?|machines?|copy|copies|has|have) )*(?:fail|fails|failed|goes wrong|does not work)$/;
const THERE_ARE_ANY = /^(?:(?:there|is|are|was|were|any|anything|something|one|some|you|find)(?: |$)){2,}$/;
const FUTURE = /\b(gets?|goes|go|becomes?|drops?|rises?|falls?|reaches|hits|starts?|ever|fills)\b/;
const NOTIFY_WHAT = 'tell you if what? Say for example "if any node is hot", "if any failed" or "if anything is odd".';

export const SCHEDULE_WORDS: readonly string[] = [NOTIFY, FAILURE].flatMap(({ source }) => source.match(/[a-z]{2,}/g) ?? []);

export function parseSentence(utterance: Utterance, lexicon: Lexicon): Graph {
  const { words } = utterance;
  const isImperative = words.some((word, at) => beginsOrder(words.slice(at), lexicon) || /^(check|scan|run)$/.test(word.text));
  const time = findTime(words, isImperative);
  if (time === undefined) {
    const notify = findWords(words, NOTIFY);
    const isStanding =
      notify !== undefined &&
      (notify.groups['when'] !== 'if' || !/^(tell|let)/.test(notify.groups['verb'] ?? '') || FUTURE.test(textOf(words.slice(notify.to))));
    if (isStanding) ask('how often should that be checked?', { start: 0, end: 0 }, 'every 5 minutes ', 'every hour ', 'every day ');
    // An order reports its failure anyway.
    const isRedundant = notify !== undefined && notify.from > 0 && FAILURE.test(textOf(words.slice(notify.to)));
    return parseClauses(isRedundant ? { ...utterance, words: words.slice(0, notify.from) } : utterance, lexicon, false);
  }
  const inner = removeCourtesy(trim(time.rest), lexicon.isName);
  const rest = inner.words.slice(findWords(inner.words, /^(?:schedule|set up)/)?.to ?? 0);
  const notify = findWords(rest, NOTIFY);
  const [main, clause] = [trim(rest.slice(0, notify?.from)), notify === undefined ? undefined : trim(rest.slice(notify.to))];
  if (main.length === 0 && clause === undefined) ask('what is to happen then? Say for example "every night run a security scan on all nodes".');
  const graph =
    main.length === 0
      ? undefined
      : parseClauses({ ...utterance, words: main, allowsGerund: utterance.allowsGerund || inner.allowsGerund }, lexicon, time.isRecurring);
  const steps = clause === undefined ? (graph ?? []) : graph === undefined ? notifyAlone(clause, lexicon) : withNotification(graph, clause, lexicon);
  if (stepOf(steps, 'act') !== undefined) checkOrderTime(time, main, words);
  const isSeveral = stepsOf(steps, 'query').length > 1 || stepsOf(steps, 'act').length > 1;
  if (isSeveral && !time.isRecurring && time.spans.some(({ start }) => start > (main[0]?.start ?? 0)))
    ask('do all steps wait, or only the last? To delay all, say the time first.');
  return [time.step(), ...steps];
}

/** In "reboot attic now and shed at 3 am" the time does not apply to everything. */
function checkOrderTime({ spans }: TimePhrase, main: readonly Word[], words: readonly Word[]): void {
  const guard = main.findIndex(({ text }) => /^(if|unless|when|whenever|but|only)$/.test(text));
  const order = main.slice(0, guard > 0 ? guard : undefined);
  const isInside = ({ start }: Span): boolean => order.some((word) => word.start < start) && order.some((word) => word.start > start);
  if (spans.some(isInside) || words.some(({ text }) => /^(now|immediately|again)$/.test(text)))
    ask('say the time at the beginning or at the end, so that it is clear what happens then.');
}

function parseTrigger(words: readonly Word[], lexicon: Lexicon, questions?: readonly string[]): QuestionClause {
  if (words.length === 0) ask(NOTIFY_WHAT);
  const clause = parseQuestion(words, lexicon, questions === undefined ? {} : { questions });
  const { tokens } = clause;
  const isSeveral = has(tokens, 'all') || tokens.some((token) => token.kind === 'name' && / and /.test(token.text));
  if (isSeveral && !has(tokens, 'any') && !words.some(({ text }) => text === 'either'))
    ask('only if several match at one time, or as soon as one is? A schedule reports each one: say "tell me if any node is hot".');
  if (
    clause.selection.conditions.length > 0 ||
    clause.selection.questions.join() !== 'health' ||
    clause.as !== 'table' ||
    !/wrong|problem|issue|trouble|bad|broken/.test(textOf(words))
  )
    return clause;
  return { ...clause, selection: { ...clause.selection, conditions: [{ question: 'health', column: 'condition', is: 'exists', value: 0 }] } };
}

/** "Tell me if any node is hot": the question is the condition. */
function notifyAlone(words: readonly Word[], lexicon: Lexicon): Graph {
  if (FAILURE.test(textOf(words))) ask('if what failed?');
  const { selection, as } = parseTrigger(words, lexicon);
  const graph: Graph = [...stepsFor(selection), { kind: 'synthesize', as }];
  return [...graph, notification(graph)];
}

function notification(graph: Graph): Step {
  const as = stepOf(graph, 'synthesize')?.as;
  if (stepOf(graph, 'filter') !== undefined) return { kind: 'tell', if: 'any', conditions: [] };
  return as === 'anomalies' || as === 'presence' ? { kind: 'tell', if: as === 'anomalies' ? 'odd' : 'failed', conditions: [] } : ask(NOTIFY_WHAT);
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
    return [...graph.map((step): Step => (step.kind === 'synthesize' ? { ...step, as } : step)), { kind: 'tell', if: 'odd', conditions: [] }];
  }
  if (conditions.length === 0 || anyOf !== undefined || stepOf(graph, 'filter')?.anyOf !== undefined || shownQuestions(selection).length > 0) ask(NOTIFY_WHAT);
  return [
    ...graph.map((step): Step => (step.kind === 'scatter' ? { ...step, questions: [...new Set([...asked, ...questions])] } : step)),
    { kind: 'tell', if: 'any', conditions },
  ];
}
