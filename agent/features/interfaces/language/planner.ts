/** Reads a sentence with the words of this mesh: its members, its installed queries and its features' vocabularies. Runs in the agent and in the command. */
import { conditionsOf, stepOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { BUILT_IN } from '#agent/features/work/workflows/public/plans/verbs.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { membersOf } from '#agent/platform/peers/selection.ts';
import type { AnyProgress, NameType } from '#agent/platform/contract/vocabulary.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { ignoring } from './caveat.ts';
import { correctionIn } from './correction.ts';
import { explained, hasKnownLimit } from './explain.ts';
import { saidOf } from './fill-frame.ts';
import { compileFrame, type Names } from './frame-words.ts';
import { changeVerbsOf } from './frames.ts';
import { directRequests, statesWish } from './indirect.ts';
import { type LoadedIntent, loadIntent, needsLists } from './intents.ts';
import { Lexicon } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { loadNames, type Unavailable } from './live-names.ts';
import { commandsOf, nearestCommand } from './nearest.ts';
import { possibleAliases, quotesAlias, withAliases } from './node-aliases.ts';
import { withNodeNames } from './node-set.ts';
import { powerRefusalOf } from './outlook.ts';
import { paraphrase, withoutIdiom } from './paraphrase.ts';
import { PIS, withNodesForPis } from './pis.ts';
import { possibleOrders, statementsIn } from './possible-orders.ts';
import { questionsIn } from './question-clause.ts';
import { hasUnknownWord, readExactly, readSentence, utteranceOf } from './read-sentence.ts';
import {
  applyEdits,
  changesSomething,
  type Edit,
  partsOfPlan,
  type PlanReading,
  type Reading,
  type Rejection,
} from './reading.ts';
import { type Known, mayHaveReason, withoutReason } from './reason.ts';
import { mayHaveRemark, requestsIn } from './remark.ts';
import { rewordedQuestion } from './rewording.ts';
import { coversPast, IMPLIED_PERIOD, isAboutPast } from './tense.ts';
import { readByTopic } from './topic.ts';
import { type Declared, Loading, NamesNeeded, nameTypesOf } from './vocabularies.ts';
import { questionBack, wishesForChange } from './wishes.ts';

export interface Mesh {
  readonly status: StatusAnswer;
  readonly lexicon: Lexicon;
  /** The present wall-clock time in milliseconds, from which time ranges count back. */
  readonly now: number;
}

export async function loadMesh(api: ApiCaller, now: number): Promise<Mesh> {
  const status = await api.call('status', {});
  const members = membersOf(status);
  const skills = members.flatMap(({ capabilities }) => capabilities?.skills ?? []);
  const installed = skills.some((skill) => skill.startsWith('query=')) ? await api.call('queries.installed', {}) : [];
  const pis = members
    .filter(({ capabilities }) => capabilities?.model?.startsWith('Raspberry Pi') === true)
    .map(({ name }) => name);
  const verbs = installed.length === 0 ? BUILT_IN : { ...BUILT_IN, questions: [...BUILT_IN.questions, ...installed] };
  return { status, now, lexicon: new Lexicon({ names: members.map(({ name }) => name), skills, pis }, verbs) };
}

type KnownMesh = Pick<Mesh, 'lexicon' | 'now'> & Partial<Pick<Mesh, 'status'>>;
type Declarations = Pick<Declared, 'frames' | 'intents'>;

const vocabularies = new WeakMap<readonly Feature[], Promise<Declarations>>();

/**
 * Parses a sentence into a plan or a rejection. `previous` is the earlier sentence, which this sentence may correct.
 */
export async function interpret(
  sentence: string,
  mesh: KnownMesh,
  features: readonly Feature[],
  api: ApiCaller,
  previous?: string,
): Promise<Reading> {
  const read = (text: string): Promise<Reading> => readOrderOrQuestion(text, mesh, features, api, previous);
  let reading = await readWithAliases(sentence, mesh.lexicon, read);
  if (reading.kind === 'graph' && !changesSomething(reading))
    reading = (await askAboutNode(sentence, mesh.lexicon, read)) ?? reading;
  const refusal = reading.kind === 'graph' && mesh.status ? powerRefusalOf(reading.graph, mesh.status) : undefined;
  return refusal === undefined ? reading : { kind: 'refused', message: refusal.cause, next: refusal.next, choices: [] };
}

type Read = (sentence: string) => Promise<Reading>;

/** Reads an article that can only be a node's name as that node, since the grammar would skip the word. */
async function readWithAliases(sentence: string, lexicon: Lexicon, read: Read): Promise<Reading> {
  const aliased = withAliases(sentence, lexicon);
  if (aliased === sentence) return read(sentence);
  const reading = await read(aliased);
  if (reading.kind !== 'graph') return reading;
  return quotesAlias(reading, lexicon) ? read(sentence) : { ...reading, sentence: reading.sentence ?? aliased };
}

/** Returns a question back if a sentence that reads as a question is an order once one of its words is read as a node. */
async function askAboutNode(sentence: string, lexicon: Lexicon, read: Read): Promise<Rejection | undefined> {
  for (const text of possibleAliases(sentence, lexicon)) {
    const order = await read(text);
    if (order.kind !== 'graph' || !changesSomething(order) || quotesAlias(order, lexicon)) continue;
    const message = "this may be an order, because one of its words is also a node's name. Nothing was done.";
    return { kind: 'unclear', message, choices: [order.sentence ?? text] };
  }
  return undefined;
}

async function readOrderOrQuestion(
  sentence: string,
  mesh: KnownMesh,
  features: readonly Feature[],
  api: ApiCaller,
  previous: string | undefined,
): Promise<Reading> {
  const reading = await readWhole(sentence, mesh, features, api, previous);
  if (reading.kind !== 'graph' || changesSomething(reading)) return reading;
  return (
    (await readOrderIn(sentence, mesh, features, api)) ?? (await askAboutWish(sentence, mesh, features, api)) ?? reading
  );
}

/**
 * Handles a sentence that reads as a question as a whole, although one of its clauses may be an order. An answer would
 * let the user believe that the order was carried out. Returns the order if the rest is only a reason, and otherwise
 * offers it as a choice. Returns undefined if no clause is an order.
 */
async function readOrderIn(
  sentence: string,
  mesh: KnownMesh,
  features: readonly Feature[],
  api: ApiCaller,
): Promise<Reading | undefined> {
  const clauses = statementsIn(sentence);
  if (clauses.length === 0) return undefined;
  const { frames } = await loadVocabularies(features);
  const names = await loadNames(nameTypesOf(frames), api, { skills: mesh.lexicon.skills, status: mesh.status });
  const known = knownWords(mesh.lexicon, frames, names);
  for (const clause of clauses)
    for (const text of possibleOrders(clause, sentence, known)) {
      const order = await readWhole(text, mesh, features, api, undefined);
      if (order.kind !== 'graph' || !changesSomething(order)) continue;
      if (withoutReason(sentence, known).includes(text)) return { ...order, sentence: order.sentence ?? text };
      const message =
        text === clause
          ? `"${clause}" is an order, and the rest of the sentence may limit it, so nothing was done.`
          : `"${clause}" may be an order, but nothing was done.`;
      return { kind: 'unclear', message, choices: [text] };
    }
  return undefined;
}

/** Returns a question back if a sentence that reads as a question is a wish for a change, and otherwise undefined. */
async function askAboutWish(
  sentence: string,
  { lexicon, status }: KnownMesh,
  features: readonly Feature[],
  api: ApiCaller,
): Promise<Rejection | undefined> {
  const utterance = utteranceOf(sentence, lexicon);
  if (utterance === undefined || !wishesForChange(utterance)) return undefined;
  const { frames } = await loadVocabularies(features);
  const names = await loadNames(nameTypesOf(frames), api, { skills: lexicon.skills, status });
  return questionBack(utterance, knownWords(lexicon, frames, names));
}

async function readWhole(
  sentence: string,
  mesh: KnownMesh,
  features: readonly Feature[],
  api: ApiCaller,
  previous: string | undefined,
): Promise<Reading> {
  const read = async (text: string): Promise<Reading> =>
    inItsTense(await readInAnyWording(text, mesh, features, api, previous), text, mesh, features, api);
  const question = withoutIdiom(sentence);
  if (question !== undefined) {
    const plan = await read(question);
    if (plan.kind === 'graph' && !changesSomething(plan)) return { ...plan, sentence: plan.sentence ?? question };
  }
  const general = withNodesForPis(sentence, mesh.lexicon);
  let reading = await read(sentence);
  if (reading.kind !== 'graph' && general !== sentence) {
    const plan = await read(general);
    if (plan.kind === 'graph') reading = { ...plan, sentence: plan.sentence ?? general };
    else if (reading.choices.length === 0) reading = plan;
  }
  const hidesOrder =
    reading.kind === 'graph' && !changesSomething(reading) && statesWish(utteranceOf(general, mesh.lexicon));
  if (reading.kind !== 'graph' || hidesOrder) reading = await readReworded(reading, general, mesh, features, api);
  return reading.kind === 'graph'
    ? readRestated(reading, sentence, mesh, features, api)
    : explained(reading, sentence, mesh.lexicon);
}

/**
 * Handles a question in a past tense whose plan reports only the present. Returns a plan that reads a history if one
 * fits, and otherwise marks the plan with `isAboutPast`.
 */
async function inItsTense(
  reading: Reading,
  typed: string,
  mesh: KnownMesh,
  features: readonly Feature[],
  api: ApiCaller,
): Promise<Reading> {
  const isPlan = reading.kind === 'graph';
  if (!isPlan && reading.lacksNames === true) return reading;
  if (isPlan && (changesSomething(reading) || !isOnlyPresent(reading))) return reading;
  const sentence = (isPlan ? reading.sentence : undefined) ?? typed;
  if (!isAboutPast(utteranceOf(sentence, mesh.lexicon)?.words ?? [])) return reading;
  const dated = `${sentence.replace(/[\s.?!]+$/, '')} in the ${IMPLIED_PERIOD}`;
  const history = await readWithNames(dated, mesh, features, api, undefined);
  const isHistory =
    history.kind === 'graph' &&
    history.corrections === undefined &&
    history.timeless !== undefined &&
    !changesSomething(history);
  if (isHistory) return { ...history, sentence: dated };
  return isPlan ? { ...reading, isAboutPast: true } : reading;
}

/**
 * Whether the plan reports only the present state. The uptime, the system log and the security scan also cover the
 * past.
 */
function isOnlyPresent({ graph, intent, parts }: PlanReading): boolean {
  // Each part carries its own `isAboutPast` mark.
  if (parts !== undefined) return false;
  if (intent !== undefined) return intent.frame !== undefined && !coversPast(intent.frame);
  const questions = stepOf(graph, 'scatter')?.questions ?? [];
  const looksBack =
    questions.every((question) => /^(logs|load|security)$/.test(question)) &&
    conditionsOf(graph).every(({ question, column }) => question !== 'load' || column === 'uptime');
  return !looksBack && (stepOf(graph, 'schedule') ?? stepOf(graph, 'wait')) === undefined;
}

/**
 * Replaces each clause whose meaning depends on the mesh's present state with an explicit clause, and parses the
 * sentence again.
 */
async function readRestated(
  reading: PlanReading,
  typed: string,
  mesh: KnownMesh,
  features: readonly Feature[],
  api: ApiCaller,
): Promise<Reading> {
  const clauses = partsOfPlan(reading).flatMap(({ intent: { restatement, span } = {} }) =>
    restatement && span ? [{ restatement, span }] : [],
  );
  if (clauses.length === 0) return reading;
  const said = (reading.corrections ?? []).reduce(
    (text, [typo, read]) => text.replace(typo, read),
    reading.sentence ?? typed,
  );
  const edits = new Map<number, Edit>();
  for (const { restatement, span } of clauses) {
    const type: NameType = { nouns: '', list: (lister) => restatement.sentences(lister) };
    const texts = (await loadNames([type], api, { skills: mesh.lexicon.skills, status: mesh.status })).get(type);
    if (texts === undefined)
      return {
        kind: 'unclear',
        message: 'this depends on the state of the mesh, which cannot be read now',
        choices: [],
      };
    const [text] = texts;
    if (text === undefined) return { kind: 'unclear', message: restatement.ifNone, choices: [] };
    const choices = texts.slice(0, LIMITS.choicesMax).map((one) => applyEdits(said, [{ ...span, text: one }]));
    if (texts.length > 1) return { kind: 'unclear', message: 'this can mean several things.', choices };
    edits.set(span.start, { ...span, text: [edits.get(span.start)?.text, text].filter(Boolean).join(', then ') });
  }
  const sentence = withAliases(applyEdits(said, [...edits.values()]), mesh.lexicon);
  const restated = await readWithNames(sentence, mesh, features, api, undefined);
  if (restated.kind !== 'graph') return restated;
  const again = partsOfPlan(restated).find(({ intent }) => intent?.restatement !== undefined)?.intent?.restatement;
  return again === undefined ? { ...restated, sentence } : { kind: 'unclear', message: again.ifNone, choices: [] };
}

async function readInAnyWording(
  sentence: string,
  mesh: KnownMesh,
  features: readonly Feature[],
  api: ApiCaller,
  previous: string | undefined,
): Promise<Reading> {
  const reading = await readWithNames(sentence, mesh, features, api, previous);
  if (reading.kind === 'graph' || sentence.length > LIMITS.correctedCharactersMax) return reading;
  const plain = paraphrase(sentence);
  const { frames } = await loadVocabularies(features);
  const wordings = plain === undefined ? [sentence] : [sentence, plain];
  const hasClauses = wordings.some((text) => mayHaveRemark(text) || mayHaveReason(text));
  const names = await loadNames(hasClauses ? nameTypesOf(frames) : [], api, {
    skills: mesh.lexicon.skills,
    status: mesh.status,
  });
  const bare = withoutReason(sentence, knownWords(mesh.lexicon, frames, names));
  const requests = [
    ...(plain === undefined ? [] : [{ sentence: plain, mayChange: true }]),
    ...requestsIn(plain ?? sentence, { ...mesh, frames, names }),
    ...bare
      .flatMap((text) => [text, paraphrase(text) ?? []].flat())
      .map((text) => ({ sentence: text, mayChange: true })),
  ];
  for (const request of requests) {
    const plan = await readWithNames(request.sentence, mesh, features, api, undefined);
    if (plan.kind === 'graph' && (request.mayChange || !changesSomething(plan)))
      return { ...plan, sentence: plan.sentence ?? request.sentence };
  }
  return reading;
}

/**
 * Parses simplified forms of a sentence: without its reason, as a direct request, and with other or fewer words. If the
 * literal reading has a plan, only an order may replace that plan.
 */
async function readReworded(
  literal: Reading,
  sentence: string,
  mesh: KnownMesh,
  features: readonly Feature[],
  api: ApiCaller,
): Promise<Reading> {
  const { lexicon, now, status } = mesh;
  if ((literal.kind !== 'graph' && literal.lacksNames === true) || sentence.length > LIMITS.correctedCharactersMax)
    return literal;
  if (hasKnownLimit(sentence, lexicon)) return literal;
  const { frames, intents } = await loadVocabularies(features);
  const unavailable: Unavailable = new Set();
  const names = await loadNames(nameTypesOf(frames), api, { skills: lexicon.skills, status }, unavailable);
  if (unavailable.size > 0) return literal;
  const declared = { frames, intents, names, now };
  const known = knownWords(lexicon, frames, names);
  const bare = [...new Set([sentence, ...withoutReason(sentence, known), ...questionsIn(sentence, known)])];
  const requests = bare
    .flatMap((text) => utteranceOf(text, lexicon) ?? [])
    .flatMap((utterance) => directRequests(utterance, known))
    .flatMap((text) => [text, paraphrase(text) ?? text]);
  const direct = [...new Set(requests)].find((text) => {
    const plan = readExactly(text, lexicon, declared);
    return plan.kind === 'graph' && (literal.kind !== 'graph' || changesSomething(plan));
  });
  if (literal.kind === 'graph' && direct === undefined) return literal;
  const reworded =
    direct === undefined
      ? bare
          .values()
          .map((text) => rewordedQuestion(text, lexicon, declared, known))
          .find((one) => one !== undefined)
      : { sentence: direct, ignored: [] };
  if (reworded === undefined) return readByTopic(sentence, lexicon, declared, known) ?? literal;
  const plan = await readWithNames(reworded.sentence, mesh, features, api, undefined);
  if (plan.kind !== 'graph') return literal;
  const dated = await inItsTense({ ...plan, sentence: reworded.sentence }, reworded.sentence, mesh, features, api);
  return dated.kind === 'graph' && reworded.ignored.length > 0 ? ignoring(dated, reworded.ignored) : dated;
}

function knownWords(lexicon: Lexicon, frames: Declared['frames'], names: Names): Known {
  const isNode = (word: string): boolean => lexicon.isName(word) && !PIS.test(word);
  const typesOf = (word: string): readonly NameType[] =>
    [...names].flatMap(([type, list]) => {
      const isListed = list.includes(word) || list.includes(word.replace('-', ''));
      const isPath = word.includes('.') && type.unlisted?.test(word) === true;
      const isAlias =
        type.isExact === true &&
        lexicon.get(word) === undefined &&
        list.some((name) => type.aliases?.(name).includes(word));
      return isListed || isPath || isAlias ? [type] : [];
    });
  return {
    isName: (word) => isNode(word) || typesOf(word).length > 0,
    isNode,
    isRunning: (word) => isNode(word) || typesOf(word).some(({ isProgram }) => isProgram === true),
    isVerbOfChange: (word) =>
      changeVerbsOf(frames).has(word) || (lexicon.get(word)?.kind === 'change' && !/(?:ing|s)$/.test(word)),
  };
}

/**
 * Parses a sentence, loading only the names that could change its reading. A node set such as "the hottest node" is
 * replaced by its nodes' names.
 */
async function readWithNames(
  sentence: string,
  mesh: KnownMesh,
  features: readonly Feature[],
  api: ApiCaller,
  previous: string | undefined,
): Promise<Reading> {
  const { lexicon, now } = mesh;
  const { frames, intents: unloaded } = await loadVocabularies(features);
  const utterance = utteranceOf(sentence, lexicon);
  const intents = await Promise.all(
    unloaded.map(async (intent) =>
      utterance !== undefined && needsLists(intent, utterance, sentence, lexicon) ? withLists(intent, api) : intent,
    ),
  );
  const loading = new Loading();
  let names: Names = new Map();
  const unavailable: Unavailable = new Set();
  const read = async (types: readonly NameType[]): Promise<Reading> => {
    const missing = types.filter((type) => !loading.requested.has(type));
    for (const type of missing) loading.requested.add(type);
    names = new Map([
      ...names,
      ...(await loadNames(missing, api, { skills: lexicon.skills, status: mesh.status }, unavailable)),
    ]);
    try {
      return readSentence(sentence, lexicon, { frames, intents, names, now, loading }, previous);
    } catch (error) {
      if (error instanceof NamesNeeded) return read(error.types);
      throw error;
    }
  };
  let reading = await read(correctionIn(sentence, previous) === undefined ? [] : nameTypesOf(frames));
  if (reading.kind === 'graph' && reading.corrections === undefined) return reading;
  // An unknown word may be a name, which must not be corrected or blamed, or a typo that hides which names are needed.
  const hidden = hasUnknownWord(sentence, lexicon, { frames, intents, names, now }) ? nameTypesOf(frames) : [];
  if (hidden.some((type) => !loading.requested.has(type))) reading = await read(hidden);
  if (unavailable.size > 0 && hasUnknownWord(sentence, lexicon, { frames, intents, names, now })) {
    const kinds = new Set([...unavailable].map(({ nouns }) => nouns.split(',')[0] ?? ''));
    const message = `the mesh did not list its ${[...kinds].slice(0, LIMITS.choicesMax).join(', ')} names, which this sentence may need. Try again, or see \`robonet status\``;
    return { kind: 'unclear', message, choices: [], lacksNames: true };
  }
  if (reading.kind === 'graph') return reading;
  if (reading.nodeSet !== undefined) {
    const named = await withNodeNames(sentence, reading.nodeSet, lexicon, api);
    if (typeof named !== 'string') return named;
    const aliased = withAliases(named, lexicon);
    const plan = await readWithNames(aliased, mesh, features, api, undefined);
    return plan.kind === 'graph' ? { ...plan, sentence: plan.sentence ?? aliased } : plan;
  }
  const said = utterance && saidOf(sentence, { start: 0, end: sentence.length }, utterance, lexicon, now);
  return { ...reading, command: said && nearestCommand(said, frames, names, commandsOf(features)) };
}

export function loadVocabularies(features: readonly Feature[]): Promise<Declarations> {
  const load = async (): Promise<Declarations> => {
    const loaded = await Promise.all(
      features.map(async ({ name, vocabulary, contract }): Promise<Declarations> => {
        const { topic = name, frames = [], intents = [], progress = {} } = (await vocabulary?.())?.vocabulary ?? {};
        const methods = intents.length === 0 ? undefined : (await contract?.())?.contract.api;
        // The method of another feature has no known risk, so it is confirmed.
        return {
          frames: frames.map((one) =>
            compileFrame(one, topic, (progress as Readonly<Record<string, AnyProgress>>)[one.method]),
          ),
          intents: intents.map((one) => loadIntent(one, methods?.[one.method]?.risk === 'read')),
        };
      }),
    );
    return { frames: loaded.flatMap(({ frames }) => frames), intents: loaded.flatMap(({ intents }) => intents) };
  };
  const loading = vocabularies.get(features) ?? load();
  vocabularies.set(features, loading);
  return loading;
}

/**
 * Loads the allowed values of an intent's slots. A list that the caller may not read, or that cannot be read now, is
 * empty.
 */
export async function withLists(loaded: LoadedIntent, api: ApiCaller): Promise<LoadedIntent> {
  const lists = Object.entries(loaded.intent.slots ?? {}).map(
    async ([name, slot]): Promise<readonly (readonly [string, readonly string[]])[]> => {
      try {
        return typeof slot === 'function' ? [[name, await slot(api)]] : [];
      } catch (error) {
        if (isFault(error)) return [[name, []]];
        throw error;
      }
    },
  );
  return { ...loaded, lists: Object.fromEntries((await Promise.all(lists)).flat()) };
}

export async function warningsOf(reading: PlanReading, api: ApiCaller): Promise<readonly string[]> {
  const warnings = await Promise.all(partsOfPlan(reading).flatMap(({ intent }) => intent?.warning?.(api) ?? []));
  return warnings.filter((warning) => warning !== undefined);
}

/** Returns a rejection's message, followed by its next step, or by the nearest command unless it offers choices. */
export function messageOf({ message, next, choices, command }: Rejection): string {
  if (next !== undefined) return `${message}. ${next}`;
  return command === undefined || choices.length > 0
    ? message
    : `${message}${/[.?]$/.test(message) ? '' : '.'} The nearest command is \`robonet ${command}\``;
}

export function faultOf(rejection: Rejection): Fault {
  const { kind, choices, next } = rejection;
  const code = kind === 'refused' ? ERROR_CODE.sentenceRefused : ERROR_CODE.sentenceNotUnderstood;
  if (next !== undefined) return new Fault(code, rejection.message, { next });
  const message = messageOf(rejection);
  const offered = choices.map((choice, at) => `${String(at + 1)}. "${choice}"`).join('  ');
  const text =
    choices.length === 0 ? message : `${message}${/[.?]$/.test(message) ? '' : '.'} Did you mean: ${offered}`;
  return new Fault(code, text);
}
