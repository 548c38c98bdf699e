/** Reads a sentence with the words of this mesh: its members, its installed queries and its features' vocabularies. Runs in the agent and in the command. */
import { conditionsOf, stepOf } from '#agent/features/plans/graph.ts';
import { BUILT_IN } from '#agent/features/plans/verbs.ts';
import type { StatusAnswer } from '#agent/features/status/contract.ts';
import type { ApiCaller } from '#agent/platform/contract.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { membersOf } from '#agent/platform/peers/selection.ts';
import type { NameType, Restatement } from '#agent/platform/vocabulary.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { correctionIn } from './correction.ts';
import { type CompiledFrame, compileFrame, isNameType, type Names } from './frame-words.ts';
import { typesNeeded } from './frames.ts';
import { type LoadedIntent, loadIntent, needsLists } from './intents.ts';
import { Lexicon } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { loadNames } from './live-names.ts';
import { commandsOf, nearestCommand } from './nearest.ts';
import { paraphrase } from './paraphrase.ts';
import { analyse, type Declared, hasUnknownWord, mayHideName, readSentence, utteranceOf } from './read-sentence.ts';
import { changesSomething, type PlanReading, type Reading, type Rejection } from './reading.ts';
import { mayHaveRemark, requestsIn } from './remark.ts';
import { coversPast, IMPLIED_PERIOD, isAboutPast } from './tense.ts';

export interface Mesh {
  readonly status: StatusAnswer;
  readonly lexicon: Lexicon;
  /** Time ranges count back from here. */
  readonly now: number;
}

export async function loadMesh(api: ApiCaller, now: number): Promise<Mesh> {
  const status = await api.call('status', {});
  const members = membersOf(status);
  const skills = members.flatMap(({ capabilities }) => capabilities?.skills ?? []);
  const installed = skills.some((skill) => skill.startsWith('query=')) ? await api.call('queries.installed', {}) : [];
  const pis = members.filter(({ capabilities }) => capabilities?.model?.startsWith('Raspberry Pi') === true).map(({ name }) => name);
  const verbs = installed.length === 0 ? BUILT_IN : { ...BUILT_IN, questions: [...BUILT_IN.questions, ...installed] };
  return { status, now, lexicon: new Lexicon({ names: members.map(({ name }) => name), skills, pis }, verbs) };
}

type Vocabularies = Pick<Declared, 'frames' | 'intents'>;

const vocabularies = new WeakMap<readonly Feature[], Promise<Vocabularies>>();

/** `previous` is the sentence that this one may correct. */
export async function interpret(
  sentence: string,
  mesh: Pick<Mesh, 'lexicon' | 'now'>,
  features: readonly Feature[],
  api: ApiCaller,
  previous?: string,
): Promise<Reading> {
  const reading = await inItsTense(await readInAnyWording(sentence, mesh, features, api, previous), sentence, mesh, features, api);
  const restatement = reading.kind === 'graph' ? reading.intent?.restatement : undefined;
  return restatement === undefined ? reading : readRestated(restatement, mesh, features, api);
}

/** A question in a past tense whose source knows only the present goes to a history if one fits, and is marked otherwise. */
async function inItsTense(
  reading: Reading,
  typed: string,
  mesh: Pick<Mesh, 'lexicon' | 'now'>,
  features: readonly Feature[],
  api: ApiCaller,
): Promise<Reading> {
  const isPlan = reading.kind === 'graph';
  if (isPlan && (changesSomething(reading) || !isOnlyPresent(reading))) return reading;
  const sentence = (isPlan ? reading.sentence : undefined) ?? typed;
  if (!isAboutPast(utteranceOf(sentence, mesh.lexicon)?.words ?? [])) return reading;
  const dated = `${sentence.replace(/[\s.?!]+$/, '')} in the ${IMPLIED_PERIOD}`;
  const history = await readWithNames(dated, mesh, features, api, undefined);
  const isHistory = history.kind === 'graph' && history.corrections === undefined && history.timeless !== undefined && !changesSomething(history);
  if (isHistory) return { ...history, sentence: dated };
  return isPlan ? { ...reading, isAboutPast: true } : reading;
}

/** The uptime, the system log and the security scan look back by themselves. */
function isOnlyPresent({ graph, intent }: PlanReading): boolean {
  if (intent !== undefined) return intent.frame !== undefined && !coversPast(intent.frame);
  const questions = stepOf(graph, 'scatter')?.questions ?? [];
  const looksBack =
    questions.every((question) => /^(logs|load|security)$/.test(question)) &&
    conditionsOf(graph).every(({ question, column }) => question !== 'load' || column === 'uptime');
  return !looksBack && (stepOf(graph, 'schedule') ?? stepOf(graph, 'wait')) === undefined;
}

async function readRestated(restatement: Restatement, mesh: Pick<Mesh, 'lexicon' | 'now'>, features: readonly Feature[], api: ApiCaller): Promise<Reading> {
  const type: NameType = { nouns: '', list: (lister) => restatement.sentences(lister) };
  const sentences = (await loadNames([type], api, mesh.lexicon)).get(type);
  if (sentences === undefined) return { kind: 'unclear', message: 'this depends on the state of the mesh, which cannot be read now', choices: [] };
  const [sentence] = sentences;
  if (sentence === undefined) return { kind: 'unclear', message: restatement.ifNone, choices: [] };
  if (sentences.length > 1) return { kind: 'unclear', message: 'this can mean several things.', choices: sentences.slice(0, LIMITS.choicesMax) };
  const reading = await readWithNames(sentence, mesh, features, api, undefined);
  if (reading.kind !== 'graph') return reading;
  return reading.intent?.restatement === undefined ? { ...reading, sentence } : { kind: 'unclear', message: restatement.ifNone, choices: [] };
}

async function readInAnyWording(
  sentence: string,
  mesh: Pick<Mesh, 'lexicon' | 'now'>,
  features: readonly Feature[],
  api: ApiCaller,
  previous: string | undefined,
): Promise<Reading> {
  const reading = await readWithNames(sentence, mesh, features, api, previous);
  if (reading.kind === 'graph' || sentence.length > LIMITS.correctedCharactersMax) return reading;
  const plain = paraphrase(sentence);
  const { frames } = await loadVocabularies(features);
  const names = await loadNames(mayHaveRemark(plain ?? sentence) ? nameTypesOf(frames) : [], api, mesh.lexicon);
  const requests = [...(plain === undefined ? [] : [{ sentence: plain, mayChange: true }]), ...requestsIn(plain ?? sentence, { ...mesh, frames, names })];
  for (const request of requests) {
    const plan = await readWithNames(request.sentence, mesh, features, api, undefined);
    if (plan.kind === 'graph' && (request.mayChange || !changesSomething(plan))) return { ...plan, sentence: plan.sentence ?? request.sentence };
  }
  return reading;
}

/** Asks only for the names that could change the reading. */
async function readWithNames(
  sentence: string,
  { lexicon, now }: Pick<Mesh, 'lexicon' | 'now'>,
  features: readonly Feature[],
  api: ApiCaller,
  previous: string | undefined,
): Promise<Reading> {
  const analysis = analyse(sentence, lexicon, now);
  const { said, own } = analysis;
  if (said === undefined) return own;
  const { frames, intents: unloaded } = await loadVocabularies(features);
  const mayHaveName = own.kind !== 'graph' || mayHideName(sentence, own.graph);
  const types = new Set(typesNeeded(said, frames, mayHaveName));
  if (mayHaveName && own.kind === 'graph') for (const type of nameTypesOf(frames)) if (type.isProgram === true) types.add(type);
  const earlier = correctionIn(sentence, previous)?.earlier;
  const before = earlier === undefined ? undefined : analyse(earlier, lexicon, now).said;
  if (before !== undefined) for (const type of typesNeeded(before, frames, true)) types.add(type);
  const [needed, intents] = await Promise.all([
    loadNames([...types], api, lexicon),
    Promise.all(unloaded.map(async (intent) => (mayHaveName && needsLists(intent, said.utterance, sentence, lexicon) ? withLists(intent, api) : intent))),
  ]);
  const read = (names: Names): Reading => readSentence(sentence, lexicon, { frames, intents, names, now, analysis }, previous);
  const first = read(needed);
  if (first.kind === 'graph' && first.corrections === undefined) return first;
  // An unknown word may be a name, which must not be corrected or blamed, or a typo that hides which names are needed.
  const hidden = hasUnknownWord(sentence, lexicon, { frames, intents, names: needed, now }) ? nameTypesOf(frames) : [];
  const further = await loadNames(
    hidden.filter((type) => !types.has(type)),
    api,
    lexicon,
  );
  const names = new Map([...needed, ...further]);
  const reading = further.size === 0 ? first : read(names);
  return reading.kind === 'graph' ? reading : { ...reading, command: nearestCommand(said, frames, names, commandsOf(features)) };
}

export function loadVocabularies(features: readonly Feature[]): Promise<Vocabularies> {
  const load = async (): Promise<Vocabularies> => {
    const loaded = await Promise.all(
      features.map(async ({ name, vocabulary, contract }): Promise<Vocabularies> => {
        const { topic = name, frames = [], intents = [] } = (await vocabulary?.())?.vocabulary ?? {};
        const methods = intents.length === 0 ? undefined : (await contract?.())?.contract.api;
        // The method of another feature has no known risk, so it is confirmed.
        return {
          frames: frames.map((one) => compileFrame(one, topic)),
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

export function nameTypesOf(frames: readonly CompiledFrame[]): readonly NameType[] {
  return [...new Set(frames.flatMap(({ slots }) => slots.map(({ type }) => type).filter(isNameType)))];
}

/** A list that the caller may not read, or that cannot be read now, is empty. */
export async function withLists(loaded: LoadedIntent, api: ApiCaller): Promise<LoadedIntent> {
  const lists = Object.entries(loaded.intent.slots ?? {}).map(async ([name, slot]): Promise<readonly (readonly [string, readonly string[]])[]> => {
    try {
      return typeof slot === 'function' ? [[name, await slot(api)]] : [];
    } catch (error) {
      if (isFault(error)) return [[name, []]];
      throw error;
    }
  });
  return { ...loaded, lists: Object.fromEntries((await Promise.all(lists)).flat()) };
}

/** With the nearest command, unless there are choices. */
export function messageOf({ message, choices, command }: Rejection): string {
  return command === undefined || choices.length > 0 ? message : `${message}${/[.?]$/.test(message) ? '' : '.'} The nearest command is \`robonet ${command}\``;
}

export function faultOf(rejection: Rejection): Fault {
  const [{ kind, choices }, message] = [rejection, messageOf(rejection)];
  const offered = choices.map((choice, at) => `${String(at + 1)}. "${choice}"`).join('  ');
  const text = choices.length === 0 ? message : `${message}${/[.?]$/.test(message) ? '' : '.'} Did you mean: ${offered}`;
  return new Fault(kind === 'refused' ? 'RN-TASK-008' : 'RN-TASK-007', text);
}
