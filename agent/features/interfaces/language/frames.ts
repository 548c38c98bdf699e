/** Chooses among the frames that features declare (agent/platform/contract/vocabulary.ts), and makes the plan. Pure. */
import { phrases } from '#agent/features/work/queries/public/question.ts';
import type { NameType } from '#agent/platform/contract/vocabulary.ts';
import {
  type Candidate,
  candidatesOf,
  type Fill,
  fillFrame,
  type Filling,
  type FillOptions,
  type Said,
  takesSeveral,
} from './fill-frame.ts';
import { answerOfFrame } from './frame-answer.ts';
import {
  type CompiledFrame,
  type CompiledSlot,
  FILLER_KEYS,
  GENERAL_KEYS,
  isNameType,
  keyOf,
  type Names,
  stemOf,
} from './frame-words.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { rejectQuestion } from './mood.ts';
import { ask, type PlanReading } from './reading.ts';
import { parseTemplate, type Template } from './template.ts';
import { durationOf, rangeOf } from './time-range.ts';
import { textOf } from './tokenize.ts';

export interface Match extends Filling {
  readonly compiled: CompiledFrame;
}

const MISSING: Readonly<Record<string, string>> = {
  node: 'which node?',
  number: 'how many?',
  duration: 'for how long?',
  range: 'when?',
  moment: 'to which time?',
};
const PROHIBITION =
  /^(do not|never|no need|not |no more|(i|we) (do|did) not (?!know|see|understand)|what (if|would|happens if|will happen if) (?!.* (planned outage|dies|died|fails|failed|breaks|broke|crashes|(goes|went) (down|offline))$))/;
/** Matches verbs of orders that can also begin a request for information. */
const ALSO_ASKS = /^(print|open|search|scan|inspect|verify|confirm|validate|go|use|hold)$/;
/**
 * Caches a sentence's candidate frames and verbs of change. A sentence is matched several times, with more names each
 * time, and always against the same frames.
 */
const prepared = new WeakMap<
  Said,
  { readonly candidates: readonly Candidate[]; readonly changes: ReturnType<typeof changesIn> }
>();
/** Nouns of questions that are also verbs of change. */
const OTHER_VERBS =
  /^(quarantine|isolate|restrict|flag|trust|snapshot|schedule|backup|replicate|protect|pin|serve|host|load|alert|page|route|point|fail|crash|break|lose|corrupt|damage|rebuild|mirror|version|attack|hack|elect|lead|vote|power|cool|heat|warm|fill|free|finish|complete|process|link|silence|secure)$/;
/** Matches orders that begin with a verb that usually asks for information: "get the blog running again". */
const RESULT_WANTED =
  /^get (?!me |us |an? |(the )?(list|status|state) ).*\b(running|going|working|started|online|up|up to date|updated|upgraded|installed|set up|back)( again)?$|^(time for )?an? (\w+ )?backup$|^get .+ ready\b|^let (?!me |us )|^do an? (\w+ )?backup\b(?! check| status)/;
/** Matches the words before an order that is phrased as a noun: "give it a restart" does not ask about restarts. */
const BEFORE_ORDER_AS_NOUN = /(\bgive (it|them)|(,|\bso) do) an?( quick)?$/;
const YES_OR_NO = /^(?!.*\b(any|anything|anywhere)\b)(is|are|was|were|does|do|did|has|have|can)\b|\b(why|how come)\b/;
const ASKS_FOR_NODES = /\bwhere\b|\b(nodes|machines|hosts|pis|boxes)\b|\b(which|what|any) (node|machine|host|pi|box)\b/;
/** If another order scores within this distance of the best match, the user is asked which is meant. */
const CLOSE_SCORES = 1;
const verbSets = new WeakMap<readonly CompiledFrame[], ReadonlySet<string>>();

/** Returns the frames that account for every word of the sentence, best first. */
export function matchesOf(said: Said, frames: readonly CompiledFrame[], options: FillOptions): readonly Match[] {
  const known = prepared.get(said) ?? {
    candidates: PROHIBITION.test(textOf(said.utterance.words)) ? [] : candidatesOf(frames, said),
    changes: changesIn(said, frames),
  };
  prepared.set(said, known);
  const { names, guessesNames = false, allowsMissingSlots = false, omissionCosts } = options;
  return known.candidates
    .flatMap(({ compiled, secondPart }) => {
      const filling = fillFrame({
        names,
        guessesNames,
        allowsMissingSlots,
        omissionCosts,
        changes: known.changes,
        compiled,
        secondPart,
        said,
      });
      return filling === undefined || asksForComplement(said, compiled, filling.fills)
        ? []
        : [{ ...filling, compiled }];
    })
    .sort((a, b) => b.score - a.score);
}

/**
 * Whether a negated question asks for something that the frame's answer cannot show. A list of states answers "which
 * apps are not running?", but not "which apps are not running on nas?" or "where is web not running?".
 */
function asksForComplement({ utterance: { words } }: Said, { frame }: CompiledFrame, fills: readonly Fill[]): boolean {
  const negation = words.find(({ text }) => /^(not|no|without)$/.test(text));
  const text = textOf(words);
  if (frame.coversNegation === undefined || negation === undefined || YES_OR_NO.test(text)) return false;
  return (
    fills.some(({ slot, start = 0 }) => slot.type !== 'range' && start > negation.end) ||
    (frame.coversNegation !== 'nodes' && ASKS_FOR_NODES.test(text))
  );
}

/** Returns the frames' verbs that always order a change and never ask for information. */
export function changeVerbsOf(frames: readonly CompiledFrame[]): ReadonlySet<string> {
  const verbs =
    verbSets.get(frames) ??
    new Set(
      frames
        .flatMap((frame) => [...frame.verbs])
        .filter((verb) => !FILLER_KEYS.question.has(keyOf(verb)) && !ALSO_ASKS.test(verb)),
    );
  verbSets.set(frames, verbs);
  return verbs;
}

/**
 * Returns the positions of words that are used as verbs of change, so that "stop web", "can I stop web?" and "I have
 * stopped web" are not read as asking whether web has stopped.
 */
function changesIn(
  { grams, lexicon, utterance }: Said,
  frames: readonly CompiledFrame[],
): NonNullable<FillOptions['changes']> {
  const verbs = changeVerbsOf(frames);
  const words = grams.map(([first]) => first?.text ?? '');
  // "Snapshot wiki": a word that nobody declares is a name.
  const isUndeclared = (word: string | undefined): boolean =>
    word !== undefined &&
    lexicon.get(word) === undefined &&
    !frames.some(({ nouns, also }) => also.has(stemOf(word)) || nouns.some((list) => list.has(stemOf(word))));
  return grams.flatMap((here, at) => {
    const word = words[at] ?? '';
    const before = words.slice(0, at).join(' ');
    const tag = lexicon.get(word);
    const isReport =
      /^(\w+ )?(i|we)( already| just| have| had)*$/.test(before) &&
      !/^(have|had|did|do|when|what|am|are) /.test(before) &&
      word.endsWith('ed') &&
      (tag?.kind === 'change' || verbs.has(stemOf(word)) || verbs.has(word.slice(0, -1)));
    if (
      /^log(ged|ging)?$/.test(word) &&
      /^(in|on|out)$/.test(words[at + 1] ?? '') &&
      /^(who|is|anyone|anybody|someone)$/.test(words[at - 1] ?? '')
    )
      return [{ at, next: at + 1 }];
    // "Quarantine the laptop" is an order, although no frame has that verb.
    const hasObject = (): boolean =>
      /^(the|my|our|a|an)$/.test(utterance.words[1]?.text ?? '') ||
      lexicon.isName(words[1] ?? '') ||
      isUndeclared(words[1]);
    const isImperative = at === 0 && OTHER_VERBS.test(word) && hasObject();
    if (at === 0 && RESULT_WANTED.test(textOf(utterance.words))) return [{ at, next: at + 1 }];
    if (
      here[0]?.followsComma === true &&
      /^(it|them)$/.test(words[at + 1] ?? '') &&
      RESULT_WANTED.test(words.slice(at).join(' '))
    )
      return [{ at, next: at + 1 }];
    if (word === 'let' && /^(it|them)$/.test(words[at + 1] ?? '')) return [{ at, next: at + 1 }];
    if (/\b(should|must)( not| never)? be$/.test(before) && tag?.kind === 'change') return [{ at, next: at + 1 }];
    if (at === 1 && /^(app|service) down \S/.test(words.join(' '))) return [{ at, next: at + 1 }];
    const next =
      here.findLast(({ text }) => verbs.has(text))?.next ??
      (isReport || isImperative || (tag?.kind === 'change' && tag.word === word) ? at + 1 : undefined);
    if (next === undefined) return [];
    const isVerb =
      at === 0
        ? !/^\w+ (status|ok|okay|history|count|logs?|list|state|doctor|diagnostics|sure|of)$|^(store|queue)( \w+)?$/.test(
            words.slice(0, 2).join(' '),
          )
        : isReport ||
          BEFORE_ORDER_AS_NOUN.test(textOf(utterance.words.filter(({ start }) => start < (here[0]?.start ?? 0)))) ||
          here[0]?.followsComma === true ||
          /^(it|them)$/.test(words[next] ?? '') ||
          /\b(would|should|might|must)\b/.test(before) ||
          (/\b(i|we|you|to|not|never|and|then|needs?|wants?|can|could)$/.test(before) &&
            !/\b(did|does|why|when|failed|due|safe|have (i|we))\b/.test(before)) ||
          isBareVerb(word, before, words[next]);
    return isVerb ? [{ at, next }] : [];
  });
}

/**
 * Whether a word such as "restart" is a verb because no word around it suggests a question, as in "service restart
 * web".
 */
function isBareVerb(word: string, before: string, after = ''): boolean {
  return (
    /^(restart|reboot|stop|kill|rollback|retry|cancel|delete|remove)$/.test(word) &&
    !/\b(did|does|do|will|why|when|what|which|who|how|is|was|has|any|last|latest|since|after|before|of|show)\b/.test(
      before,
    ) &&
    !/^(count|history|status|logs?|loop|times?|policy)$/.test(after)
  );
}

/** Returns the name types whose names must be loaded to decide what the sentence means. */
export function typesNeeded(said: Said, frames: readonly CompiledFrame[], guessesNames: boolean): readonly NameType[] {
  const names: Names = new Map();
  const plain = matchesOf(said, frames, { names });
  const guessed = guessesNames
    ? matchesOf(said, frames, { names, guessesNames, allowsMissingSlots: plain.length === 0 })
    : [];
  // A word that only looks like a file's name may be a key.
  const sure = plain.filter(({ fills }) => !fills.some(({ slot }) => isNameType(slot.type)));
  const typesOf = ({ compiled }: Pick<Match, 'compiled'>): readonly NameType[] =>
    compiled.slots.map(({ type }) => type).filter(isNameType);
  const isUnsure = plain.some(({ fills }) =>
    fills.some(({ slot }) => isNameType(slot.type) && slot.type.isExact === true),
  );
  const exact = isUnsure
    ? frames.flatMap((compiled) => typesOf({ compiled })).filter(({ isExact }) => isExact === true)
    : [];
  return [
    ...new Set([
      ...exact,
      ...plain.flatMap(({ compiled, fills }) =>
        [compiled.frame.precedes, ...fills.map(({ slot }) => slot.type)].filter(isNameType),
      ),
      ...guessed.flatMap((match) =>
        typesOf(match).filter(
          (type) =>
            sure.length === 0 ||
            type.takesPrecedence === true ||
            plain.some((one) => one.compiled.topic === match.compiled.topic),
        ),
      ),
    ]),
  ];
}

/**
 * Whether the frame should win over a query of the nodes. It wins if it matched a name of this mesh, a time range, a
 * phrase of its own or a noun that the query skips, or if it declares `precedes`.
 */
export function isSpecific(
  { compiled, fills }: Match,
  { grams, keys, lexicon }: Said,
  names: Names,
  queryHasTime: boolean,
): boolean {
  const { precedes } = compiled.frame;
  // In the present tense, as in "is nas okay today?", "today" is no time range.
  const isPresent = keys.has('is') || keys.has('are');
  const isSkipped = ({ key, text }: { key: string; text: string }): boolean =>
    !GENERAL_KEYS.has(key) && compiled.nouns[0]?.has(key) === true && lexicon.get(text)?.kind === 'filler';
  const isOwnPhrase = ({ key, text }: { key: string; text: string }): boolean =>
    key.includes(' ') &&
    compiled.nouns[0]?.has(key) === true &&
    !key.split(' ').every((word) => FILLER_KEYS.question.has(word)) &&
    lexicon.get(text) === undefined;
  return (
    precedes === true ||
    grams.flat().some(isOwnPhrase) ||
    grams.flat().some(isSkipped) ||
    (precedes !== undefined &&
      (names.get(precedes)?.length ?? 0) > 0 &&
      fills.every(({ slot }) => slot.type === 'node')) ||
    fills.some(
      ({ slot, isListed, typed }) =>
        isListed === true || (slot.type === 'range' && !queryHasTime && !(isPresent && /^today$/i.test(typed))),
    )
  );
}

/**
 * Returns the plan of the best match. Throws a `ParseError` if another match is as good, or if an order is phrased as a
 * question.
 */
export function planOfMatches(matches: readonly Match[], said: Said): PlanReading | undefined {
  const { isQuestion } = said.utterance;
  const isOrder = ({ compiled }: Match): boolean => compiled.verbs.size > 0;
  const isAsked = (match: Match): boolean =>
    isQuestion && isOrder(match) && !match.fills.some(({ slot }) => slot.type === 'text');
  const [best, ...others] = matches.filter((match) => !isAsked(match));
  if (best === undefined) return matches.length === 0 ? undefined : rejectQuestion(said.grams[0]?.[0]?.text ?? '');
  // Among one feature's questions, the first declared is the most general.
  const meaningOf = ({ compiled, fills }: Match): string =>
    JSON.stringify([compiled.frame.method, compiled.frame.commands, fills.map(({ values }) => values)]);
  // "Run the backup" means a workflow of that name rather than an unnamed destination.
  const isOtherOperation = ({ compiled: { frame } }: Match): boolean =>
    frame.method !== best.compiled.frame.method && frame.restate === undefined;
  const rivals = others.filter(
    (other) =>
      meaningOf(other) !== meaningOf(best) &&
      (isOrder(other) || other.compiled.topic !== best.compiled.topic) &&
      (other.score === best.score ||
        (best.score - other.score <= CLOSE_SCORES && isOrder(other) && isOtherOperation(other))),
  );
  if (rivals.length > 0)
    offer(
      'this can mean several things.',
      said,
      ...[best, ...rivals].map(({ compiled, fills }) => wordingOf(compiled, fills)),
    );
  const { compiled, fills } = best;
  const unclear = fills.find(({ slot, values }) => values.length > 1 && !takesSeveral(slot));
  if (unclear !== undefined)
    offer(
      `which one is "${unclear.typed}"?`,
      said,
      ...unclear.values.map((value) =>
        wordingOf(compiled, fills.with(fills.indexOf(unclear), { ...unclear, values: [value] })),
      ),
    );
  const { frame } = compiled;
  const slots = Object.fromEntries(compiled.slots.map((slot) => [slot.name, valueOf(slot, fills, said.now)]));
  const phrase = wordingOf(compiled, fills);
  const call = { kind: 'call', method: frame.method } as const;
  const hasRange = compiled.slots.some(
    ({ type, name }) => (type === 'range' || type === 'moment') && slots[name] !== undefined,
  );
  return {
    kind: 'graph',
    graph: [{ ...call, input: frame.input(slots, said.now) }],
    ...(hasRange && { timeless: [{ ...call, input: [phrase, ...fills.map(({ typed }) => typed)] }] }),
    intent: {
      phrase,
      isReadOnly: !isOrder(best),
      isStream: frame.isStream === true,
      command: frame.command?.(slots),
      change: frame.change?.(slots),
      page: frame.page?.(slots),
      call: frame.call && {
        graph: [{ ...call, method: frame.call.method, input: frame.call.input(slots, said.now) }],
        warning: frame.call.warning?.bind(frame.call, slots),
      },
      restatement: frame.restate?.(slots),
      warning: frame.warning?.bind(frame, slots),
      filled: fills.map(({ slot, typed, start }) => ({ slot: slot.name, typed, start })),
      frame,
      span: said.span,
      progress: frame.command === undefined ? compiled.progress : undefined,
      answer: (output, context) => answerOfFrame({ compiled, fills, slots, said }, output, context),
    },
  };
}

/** Throws a `ParseError` that asks for the missing slot, if the sentence matches a frame except for that slot. */
export function askForSlot(said: Said, frames: readonly CompiledFrame[], names: Names): void {
  if (said.grams.length < 2) return;
  const [match] = matchesOf(said, frames, { names, allowsMissingSlots: true });
  if (match === undefined) return askAboutName(said, frames, names);
  const { compiled, fills } = match;
  const slot = compiled.slots.find((one) => one.isRequired === true && !fills.some((fill) => fill.slot === one));
  const { type } = slot ?? {};
  const isNamed = isNameType(type) && [...said.keys].some((key) => slot?.words.has(key));
  const hasOwnNoun = [...said.keys].some(
    (key) => !GENERAL_KEYS.has(key) && compiled.nouns[0]?.has(key) === true && compiled.nouns[0].size <= 3,
  );
  const isStarted =
    compiled.verbs.size === 0 ? hasOwnNoun && isNameType(type) : fills.length + compiled.nouns.length > 0;
  if (slot === undefined || type === undefined || !(isNamed || isStarted)) return;
  const values = isNameType(type) ? (names.get(type) ?? []) : type === 'node' ? said.lexicon.names : [];
  const question = isNameType(type)
    ? `which ${phrases(type.nouns)[0] ?? ''}?${names.get(type)?.length === 0 && type.unlisted === undefined ? ' The mesh has none.' : ''}`
    : (MISSING[typeof type === 'string' ? type : ''] ?? `the ${slot.name} is missing.`);
  const offered = values.length > LIMITS.choicesMax ? [] : values;
  offer(
    question,
    said,
    ...offered.map((value) => wordingOf(compiled, [...fills, { slot, values: [value], typed: value }])),
  );
}

/**
 * Throws a `ParseError` with the known names if the sentence names something that does not exist: "restart the blog
 * app" when no app is called blog.
 */
function askAboutName(said: Said, frames: readonly CompiledFrame[], names: Names): void {
  const text = ` ${textOf(said.utterance.words)} `;
  const isBeside = (noun: string, name: string): boolean =>
    [`${name} ${noun}`, `${noun} ${name}`, `${noun} called ${name}`].some((pair) => text.includes(` ${pair} `));
  for (const { compiled, fills } of matchesOf(said, frames, { names: new Map(), guessesNames: true })) {
    const guess = fills.find(
      ({ values, typed }) =>
        values.length === 0 && !typed.includes(' ') && said.lexicon.get(typed.toLowerCase()) === undefined,
    );
    const type = guess?.slot.type;
    const known = isNameType(type) ? names.get(type) : undefined;
    const noun = isNameType(type)
      ? phrases(type.nouns).find((one) => isBeside(one, guess?.typed.toLowerCase() ?? ''))
      : undefined;
    if (guess === undefined || known === undefined || noun === undefined) continue;
    const offered = known.length > LIMITS.choicesMax ? [] : known;
    offer(
      `no ${noun} is called "${guess.typed}".`,
      said,
      ...offered.map((value) => wordingOf(compiled, fills.with(fills.indexOf(guess), { ...guess, values: [value] }))),
    );
  }
}

function offer(question: string, { span }: Said, ...sentences: readonly string[]): never {
  return ask(question, span, ...sentences);
}

function valueOf(slot: CompiledSlot, fills: readonly Fill[], now: number): unknown {
  const values = fills.filter((fill) => fill.slot === slot).flatMap((fill) => fill.values);
  if (values.length > 0) return takesSeveral(slot) ? [...new Set(values)] : values[0];
  return slot.fallback === undefined
    ? undefined
    : slot.type === 'range'
      ? rangeOf(slot.fallback.replace(' the ', ' '), now)
      : durationOf(slot.fallback);
}

/**
 * Returns the frame's first example sentence with the values of `fills`. An optional part stays only if it has a value.
 */
export function wordingOf({ frame, slots }: CompiledFrame, fills: readonly Fill[]): string {
  const wordsFor = (name: string): string | undefined => {
    const own = fills.filter(({ slot }) => slot.name === name);
    const words = own.flatMap(({ slot, values, typed }) =>
      slot.type === 'node' || slot.type === 'nodes' || isNameType(slot.type) ? values.map(String) : [typed],
    );
    return own.length === 0 ? slots.find((slot) => slot.name === name)?.fallback : words.join(' and ');
  };
  const render = (template: Template): string | undefined => {
    const parts = template.map((part) => {
      if ('word' in part) return part.word;
      if ('slot' in part) return wordsFor(part.slot);
      const isOptional = part.choices.at(-1)?.length === 0;
      const choices = part.choices.filter(
        (choice) => !isOptional || choice.length === 0 || choice.some((one) => 'slot' in one),
      );
      return choices.map(render).find((text) => text !== undefined);
    });
    return parts.includes(undefined) ? undefined : parts.filter(Boolean).join(' ');
  };
  return render(parseTemplate(frame.examples[0])) ?? frame.examples[0];
}
