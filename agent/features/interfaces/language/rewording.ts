/**
 * The last attempt to parse a question that has no plan: finds the cheapest synonyms and omissions that give it a plan.
 * Features' frames and node queries compete in one ranking. Pure.
 */
import { stepOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { phrases } from '#agent/features/work/queries/public/question.ts';
import { type Said, saidOf } from './fill-frame.ts';
import { GENERAL_KEYS, keyOf } from './frame-words.ts';
import { matchesOf } from './frames.ts';
import type { Lexicon } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { OMISSION_COSTS, omissionsOf } from './omission.ts';
import { readExactly, utteranceOf } from './read-sentence.ts';
import { applyEdits, changesSomething, type Edit, type PlanReading } from './reading.ts';
import type { Known } from './reason.ts';
import { textOf } from './tokenize.ts';
import type { Declared } from './vocabularies.ts';
import { anyOf, BYSTANDERS, SYNONYMS } from './word-classes.ts';

export interface Rewording {
  readonly sentence: string;
  /** The omitted words that may have mattered. */
  readonly ignored: readonly string[];
}

interface Candidate extends Rewording {
  readonly cost: number;
  /**
   * Whether an omitted word may have been the topic. If so, the plan counts only if the remaining words name a topic.
   */
  readonly needsTopic: boolean;
}

const QUESTION = new RegExp(
  `^(?:(?:on|in|at|to|for|from) (?=wh|how))?${anyOf(`names of, is, are, am, was, were, has, have, do i, do we, do you, do the, do my, do any, do all, does, did, what, which, who, where,
    whereabouts, when, since when, why, how, any, anything, anyone, everything, all, show, list, tell, give me, send me, remind me,
    let me, check, checking, see, know, find out, i forgot, i forget, i wonder, can i trust, can i rely, can i see, can i still, can i restore, can i really, could i, would, can all, can the, got, do they, do both, make sure, confirm, look for, (?:need )?the (?:link|url|address|port|ip)`)} `,
);
/** Matches questions that ask for instructions or a prediction, not about the mesh's state. */
const NOT_ABOUT_STATE =
  /^how (?:to|(?:do|can|should) (?:i|we)) |^(?:what|would) .*\bif\b|^if |\bwill\b|^can i (?:have|get) |^remind me to |^let me know /;
const BYSTANDER = new RegExp(`(?:\\b(?:for|to)|(?<=\\b(?:give|send|tell))) (?:my|our|the) ${anyOf(BYSTANDERS)}\\b`);
const PRESENT_TIME = /(?<=^(?:how )?(?:is|are) .*) (?:today|this (?:morning|afternoon|evening))$/;
/** Matches the occasion at the end of a question, such as "after the power cut", which may be left out. */
const OCCASION =
  / (?:(?:after|despite|following) (?:the|that|this|all|my) [a-z ]+|(?<=\bsurvived? )the [a-z ]+|since (?:i|we) [a-z ]+|(?:for|to run|to install) (?:another|one more|a new) \w+|(?:that )?(?:i|we) (?:have not|should|need to|ought to) \w+(?: about| at| of)?(?: yet)?)$/;

/** Patterns for a circumstance, a purpose or an expectation at the end of a question, which may be left out. */
const ADJUNCTS = [
  / (?:with|when|since|now|now that|after|while) (?:the )?\S+ (?:is |being |has |went )?(?:offline|down|gone|dead|died|off|out|missing|failed)$/,
  / (?:that|when (?:it|they)) should(?: not)?(?: be)?$| without (?:a )?re(?:boot|start)\w*$/,
  /(?<=\b(?:enough|room|space)\b.*) (?:for|to \w+) [\w -]+$/,
  / to (?:send|give|share|put|bookmark|tell|ssh|log in) .*$/,
  /(?<=\b(?:log|say|print)\w*\b.*) (?:just |right )?before it \w+(?: down)?$/,
  / or (?:something|anything|what|so)$/,
];
const SYNONYM_COST = 0.9;
const SYNONYM_PATTERNS = Object.entries(SYNONYMS).map(
  ([text, list]) => [text, new RegExp(`(?<!\\S)${anyOf(list)}(?!\\S)`, 'g')] as const,
);

/**
 * Returns a rewording of the question that has a read-only plan, or undefined. `declared` must hold all the names of
 * this mesh.
 */
export function rewordedQuestion(
  sentence: string,
  lexicon: Lexicon,
  declared: Declared,
  known: Known,
): Rewording | undefined {
  const words = utteranceOf(sentence, lexicon)?.words ?? [];
  const normal = textOf(words);
  const first = words[0]?.text ?? '';
  const isElliptic =
    lexicon.get(first)?.kind === 'topic' ||
    (sentence.endsWith('?') && !words.some(({ text }) => known.isVerbOfChange(text)));
  if (!(QUESTION.test(normal) || isElliptic) || NOT_ABOUT_STATE.test(normal)) return undefined;
  // The name of a file keeps its case.
  const question = words.map(({ text, raw }) => (/\w[./]\w/.test(text) ? raw : text)).join(' ');
  const replacements = replacementsIn(question).filter(
    ({ start, end, text }) =>
      text === '' ||
      !question
        .slice(start, end)
        .split(' ')
        .some((word) => known.isName(word)),
  );
  const candidates = subsetsOf(replacements)
    .filter(areApart)
    .slice(0, LIMITS.synonymSetsMax)
    .flatMap((edits) =>
      shortenings(applyEdits(question, edits), lexicon, declared, known).map((candidate) => ({
        ...candidate,
        cost: candidate.cost + edits.length * SYNONYM_COST,
      })),
    )
    .filter(({ cost, ignored }) => ignored.length <= 1 && cost <= LIMITS.rewordingCostMax)
    .sort((a, b) => a.cost - b.cost)
    .slice(0, LIMITS.rewordingsMax);
  return candidates.find(({ sentence: text, needsTopic }) => {
    const plan = readExactly(text, lexicon, declared);
    if (plan.kind !== 'graph' || changesSomething(plan) || stepOf(plan.graph, 'schedule') !== undefined) return false;
    return !needsTopic || hasTopic(plan, text);
  });
}

function replacementsIn(question: string): readonly Edit[] {
  const replacing = (match: RegExpExecArray, text: string): Edit => ({
    start: match.index,
    end: match.index + match[0].length,
    text,
  });
  const asides = [OCCASION, BYSTANDER, PRESENT_TIME, ...ADJUNCTS]
    .map((pattern) => pattern.exec(question))
    .filter((match) => match !== null);
  return [
    ...SYNONYM_PATTERNS.flatMap(([text, pattern]) =>
      [...question.matchAll(pattern)].map((match) => replacing(match, text)),
    ),
    ...asides.map((aside) => replacing(aside, '')),
  ];
}

/**
 * Returns the candidates to try: the question itself, and the question without the words that each frame, or the node
 * queries, cannot use.
 */
function shortenings(question: string, lexicon: Lexicon, declared: Declared, known: Known): readonly Candidate[] {
  const { frames, names, now } = declared;
  const utterance = utteranceOf(question, lexicon);
  if (utterance === undefined) return [];
  const said = saidOf(question, { start: 0, end: question.length }, utterance, lexicon, now);
  const omissions = omissionsOf(said, frames, known);
  const omissionCosts = omissions.map((omission) => omission && OMISSION_COSTS[omission]);
  const ofFrames = matchesOf(said, frames, { names, omissionCosts })
    .filter(({ compiled }) => compiled.verbs.size === 0)
    .map(({ omitted }) => omitted);
  return [[], ...ofFrames, ...leftOverByQueries(said, omissionCosts)].map((omitted) => {
    const words = omitted.flatMap((at) => said.grams[at]?.[0] ?? []);
    const edits = words.map(({ start, typed }) => ({ start, end: start + typed.length, text: '' }));
    return {
      sentence: applyEdits(question, edits).replaceAll(/ +/g, ' ').trim(),
      ignored: words.filter(({ next }) => omissions[next - 1] === 'content').map(({ text }) => text),
      cost: omitted.reduce((sum, at) => sum + (omissionCosts[at] ?? Infinity), 0),
      needsTopic: omitted.some((at) => omissions[at] !== 'modifier'),
    };
  });
}

/**
 * Returns sets of word positions to omit. Each set has all the words that no query accepts, and up to two accepted
 * words, which may be meant in another sense.
 */
function leftOverByQueries(
  { grams, lexicon, utterance }: Said,
  costs: readonly (number | undefined)[],
): readonly (readonly number[])[] {
  const { tokens } = lexicon.tag(utterance.words);
  const kinds = grams.map(
    ([word]) => tokens.find(({ start, end }) => word !== undefined && word.start >= start && word.start < end)?.kind,
  );
  const positions = [...grams.keys()].filter((at) => kinds[at] !== undefined);
  const foreign = positions.filter((at) => /^(?:unknown|unsupported|change)$/.test(kinds[at] ?? ''));
  const others = positions.filter((at) => !foreign.includes(at) && costs[at] !== undefined);
  return subsetsOf(others).map((more) => [...foreign, ...more]);
}

/** Returns the subsets of at most two items, smallest first. */
function subsetsOf<Item>(items: readonly Item[]): readonly (readonly Item[])[] {
  const pairs = items.flatMap((item, at) => items.slice(at + 1).map((other) => [item, other]));
  return [[], ...items.map((item) => [item]), ...pairs];
}

function areApart([one, other]: readonly Edit[]): boolean {
  return one === undefined || other === undefined || one.end <= other.start || other.end <= one.start;
}

/**
 * Whether the plan asks for something more specific than the general state, which almost any sentence with a name would
 * match.
 */
function hasTopic({ graph, intent }: PlanReading, sentence: string): boolean {
  if (intent === undefined)
    return stepOf(graph, 'scatter')?.questions.join() !== 'health' || /\bundervoltage\b/.test(sentence);
  const said = ` ${keyOf(sentence)} `;
  return (intent.frame?.nouns ?? [])
    .flatMap((list) => phrases(list.replaceAll('=', '')).map(keyOf))
    .some((key) => said.includes(` ${key} `) && (!GENERAL_KEYS.has(key) || /^(?:wher|which |what )/.test(key)));
}
