/** Joins consecutive clauses about machines ("update attic", "reboot it") into stages. Pure. */
import { termsFor } from '#agent/features/work/actions/public/orderable.ts';
import type { Graph } from '#agent/features/work/workflows/public/plans/graph.ts';
import { named } from '#agent/features/work/workflows/public/plans/verbs.ts';
import { trim, type Utterance } from './courtesy.ts';
import { has } from './disambiguate.ts';
import type { Lexicon } from './lexicon.ts';
import { rejectQuestion } from './mood.ts';
import { type Act, ORDER_VERBS, parseOrder } from './parse-order.ts';
import { matchQuery, type QuestionClause } from './query-clause.ts';
import { isMeasured, type Selection, shownQuestions, stepsFor } from './parse-selection.ts';
import { parseGuard, parseTarget, withGuard } from './parse-target.ts';
import { ask, spanOf } from './reading.ts';
import { findWords, textOf, type Word } from './tokenize.ts';

type Stage = { readonly selection: Selection } & (
  | { readonly acts: readonly Act[] }
  | { readonly as: QuestionClause['as']; readonly isRankCounted?: boolean }
);

export const GUARD =
  /(?<!\S)(?:, )?(?:but )?(?:only )?(?<word>if|unless|provided that|provided|as long as|in case|when(?! (?:did|was|were|does|will|has) )|whenever)(?!\S)/;
const NOW =
  /(?<!\S)(?:right now|right away|straight away|immediately|now|asap|again|too|as well|afterwards|afterward|after that|after|first|(?:when|once) (?:it is |that is )?(?:done|finished))$/;
/** Verbs that begin questions as well as orders. */
const NEUTRAL_VERBS = new Set([
  'run',
  'do',
  'perform',
  'get',
  'give',
  'bring',
  'pull',
  'grab',
  'back',
  'send',
  'place',
  'collect',
  'take',
]);

/**
 * Returns the plan of consecutive clauses about nodes. `isRecurring` is true for a schedule, which checks repeatedly,
 * so that "when" means "if".
 */
export function machineStages(
  clauses: readonly (readonly Word[])[],
  { words, isQuestion, endsAsQuestion }: Utterance,
  lexicon: Lexicon,
  isRecurring: boolean,
): Graph {
  const stages: Stage[] = [];
  /** Actions that share the nodes of a later clause: "update and reboot attic". */
  let waiting: readonly Act[] = [];
  let leadingGuard: readonly Word[] | undefined;
  for (const [at, clause] of clauses.entries()) {
    const guardAt = findWords(withoutNow(clause), GUARD);
    if (guardAt?.from === 0 && at === 0 && clauses.length > 1) {
      leadingGuard = clause;
      continue;
    }
    const previous = stages.at(-1);
    const order = parseOrder(withoutNow(clause.slice(0, guardAt?.from)), lexicon);
    if (order === undefined && previous !== undefined && 'acts' in previous && beginsWithName(clause, lexicon)) {
      stages.push({
        selection: parseTarget(withoutNow(clause), lexicon, true) ?? ask('which nodes?'),
        acts: previous.acts,
      });
      continue;
    }
    if (order === undefined) {
      const state = clause.at(-1);
      const subject = clause.slice(0, -1);
      if (
        !isQuestion &&
        state?.text === 'off' &&
        subject.length > 0 &&
        !subject.some(({ text }) => /^(is|are|which|what|who|any\w*)$/.test(text))
      )
        ask('an order, or a question?', spanOf(clause), `shut down ${textOf(subject)}`, `is ${textOf(subject)} online`);
      if (waiting.length > 0) ask('which nodes?');
      const link = words.filter(
        ({ start }) => start >= (clauses[at - 1]?.at(-1)?.end ?? 0) && start < (clause[0]?.start ?? 0),
      );
      if (
        previous !== undefined &&
        'acts' in previous &&
        textOf(link) === 'and' &&
        namesOtherNode(clause, previous.selection, lexicon)
      )
        ask('an order for one node, and then a question about another?', spanOf(link), 'and then');
      if (leadingGuard !== undefined) ask('put the condition at the end of the question.');
      stages.push(questionStage(clause, previous, lexicon));
      continue;
    }
    // In "is attic hot? then reboot it", the question mark ends an earlier clause.
    if (isQuestion && (previous === undefined || 'acts' in previous || endsAsQuestion))
      rejectQuestion(order.acts[0]?.action ?? '');
    if (at === 0 && /\bafter(wards?| that)?$/.test(textOf(clause))) ask('after what?');
    const acts = [...waiting, ...order.acts];
    if (leadingGuard !== undefined && guardAt !== undefined) ask('a sentence takes one "if".');
    const guardWords = leadingGuard ?? (guardAt === undefined ? undefined : clause.slice(guardAt.from));
    if (
      order.target === undefined &&
      order.pronoun === undefined &&
      previous === undefined &&
      guardWords === undefined &&
      at < clauses.length - 1
    ) {
      waiting = acts;
      continue;
    }
    const guard = guardWords === undefined ? undefined : guardOf(guardWords, acts, previous, lexicon, isRecurring);
    const isOwnSubject =
      leadingGuard !== undefined &&
      order.target === undefined &&
      guard !== undefined &&
      (guard.selection.query.on.length === 1 || (guard.isAnyNode && order.pronoun !== undefined));
    const target = isOwnSubject ? guard.selection : (order.target ?? previous?.selection);
    const end = withoutNow(clause.slice(0, guardAt?.from)).at(-1)?.end ?? 0;
    if (target === undefined)
      return ask(
        'which nodes? Name them, or say "all nodes".',
        { start: end, end },
        ...(order.pronoun !== undefined
          ? []
          : [...lexicon.names.slice(0, lexicon.names.length > 3 ? 0 : 3), 'all nodes'].map(
              (name) => ` ${order.preposition}${name}`,
            )),
      );
    const followsReason =
      at === 1 &&
      order.pronoun === 'it' &&
      guard === undefined &&
      !isRecurring &&
      isStatement(clauses[0] ?? [], words, lexicon);
    if (followsReason && target.query.on.length === 1) {
      const selection = { query: target.query, questions: [], conditions: [], anyOf: undefined, rank: undefined };
      stages[0] = { selection, acts };
    } else if (order.target === undefined && previous !== undefined)
      referBack(
        stages,
        previous,
        acts,
        guard === undefined ? undefined : withGuard({ ...target, questions: usedQuestions(target) }, guard),
        order.pronoun,
      );
    else {
      if (at > 1 && clauses[0] !== undefined && findWords(clauses[0], GUARD)?.from === 0 && leadingGuard === undefined)
        ask('does the condition apply to both orders? Say one sentence for each.');
      stages.push({ selection: guard === undefined || isOwnSubject ? target : withGuard(target, guard), acts });
    }
    waiting = [];
    leadingGuard = undefined;
  }
  return stages.flatMap((stage) => stepsOfStage(stage, lexicon));
}

/**
 * Whether a clause states a fact about a node. "Shed is hot, reboot it" gives a reason, whereas "shed is hot? reboot
 * it" gives a condition.
 */
function isStatement(clause: readonly Word[], sentence: readonly Word[], lexicon: Lexicon): boolean {
  const isAsked = sentence.find(({ start }) => start >= spanOf(clause).end)?.raw === '?';
  return beginsWithName(clause, lexicon) && /\b(?:is|has|seems|looks|feels|gets)\b/.test(textOf(clause)) && !isAsked;
}

function namesOtherNode(words: readonly Word[], { query }: Selection, lexicon: Lexicon): boolean {
  return (
    query.on.length > 0 &&
    lexicon
      .tag(words)
      .tokens.some((token) => token.kind === 'name' && token.names.some((name) => !query.on.includes(name)))
  );
}

function usedQuestions(selection: Selection): readonly string[] {
  return selection.questions.filter((name) => !shownQuestions(selection).includes(name));
}

/** Adds actions on "it" or "them". They join the previous stage where possible, so that its nodes are selected only once. */
function referBack(
  stages: Stage[],
  previous: Stage,
  acts: readonly Act[],
  guarded: Selection | undefined,
  pronoun: string | undefined,
): void {
  const { selection } = previous;
  const isUncounted =
    !('acts' in previous) &&
    selection.rank !== undefined &&
    selection.rank.count > 1 &&
    previous.isRankCounted !== true;
  if ((pronoun === 'it' && selection.query.on.length > 1) || isUncounted)
    ask('which nodes? Name them, or say how many.');
  if ('acts' in previous) {
    if (guarded === undefined) stages[stages.length - 1] = { selection, acts: [...previous.acts, ...acts] };
    else if (isMeasured(selection)) ask('a sentence takes one condition for the same nodes.');
    else stages.push({ selection: guarded, acts });
    return;
  }
  const isSelective = isMeasured(guarded ?? selection) || selection.query.on.length + selection.query.needs.length > 0;
  if (
    !isSelective ||
    (pronoun === undefined && selection.query.on.length !== 1) ||
    previous.as === 'presence' ||
    previous.as === 'anomalies'
  )
    ask('which nodes? Name them, or say "all nodes".');
  const target = guarded ?? { ...selection, questions: usedQuestions(selection) };
  if (selection.questions.every((name) => target.questions.includes(name))) stages.pop();
  stages.push({ selection: target, acts });
}

function guardOf(
  words: readonly Word[],
  acts: readonly Act[],
  previous: Stage | undefined,
  lexicon: Lexicon,
  isRecurring: boolean,
): ReturnType<typeof parseGuard> {
  const { to = 0, groups = {} } = findWords(words, GUARD) ?? {};
  const word = words[to - 1];
  if (groups['word']?.startsWith('when') === true && !isRecurring)
    ask(
      'a sentence checks its condition once, now. To keep checking, add a schedule.',
      word,
      'if',
      'every 5 minutes if',
    );
  const service = acts.length === 1 && acts[0]?.action === 'restart-service' ? acts[0].words[0] : undefined;
  return parseGuard(trim(words.slice(to)), groups['word'] === 'unless', lexicon, {
    service,
    ...(previous !== undefined && { questions: previous.selection.questions }),
  });
}

function questionStage(words: readonly Word[], previous: Stage | undefined, lexicon: Lexicon): Stage {
  const { selection, as, tokens } = matchQuery(words, lexicon);
  if (previous === undefined || has(tokens, 'name', 'nodes', 'node', 'all', 'any', 'need'))
    return { selection, as, isRankCounted: tokens.some((token) => token.kind === 'rank' && token.isCounted) };
  if (isMeasured(previous.selection)) ask('which nodes? They may no longer match after the first step, so name them.');
  return { selection: { ...selection, query: previous.selection.query }, as };
}

function stepsOfStage(stage: Stage, lexicon: Lexicon): Graph {
  const { selection } = stage;
  if ('as' in stage) return [...stepsFor(selection), { kind: 'synthesize', as: stage.as }];
  const terms = stage.acts.flatMap(({ action, words }) => {
    const declared = named(lexicon.verbs.orders, action);
    return declared === undefined ? [] : termsFor(declared, words);
  });
  return [
    ...stepsFor({
      ...selection,
      query: { ...selection.query, needs: [...new Set([...selection.query.needs, ...terms])].sort() },
    }),
    ...stage.acts,
  ];
}

export function beginsWithName(words: readonly Word[], lexicon: Lexicon): boolean {
  const [first] = lexicon.tag(words).tokens;
  return first?.kind === 'name' && first.before.every((word) => /^(the|on)$/.test(word));
}

function withoutNow(words: readonly Word[]): readonly Word[] {
  return trim(words.slice(0, findWords(words, NOW)?.from));
}

export function beginsOrder(words: readonly Word[], lexicon: Lexicon): boolean {
  const [first = '', second = ''] = words.slice(0, 2).map(({ text }) => text);
  if (!ORDER_VERBS.has(first) || lexicon.isName(first)) return false;
  if (!NEUTRAL_VERBS.has(first)) return true;
  return (
    `${first} ${second}` === 'back up' ||
    words
      .slice(1, 5)
      .some(
        ({ text }) =>
          /^(script|skill|update[sd]?|upgrade[sd]?|reboot(ed)?|restart(ed)?|date|down|offline)$|\/|\.\w+$/.test(text) ||
          lexicon.skills.includes(`skill=${text}`),
      )
  );
}
