/** Reads a sentence with the words of this mesh: its members, its installed queries and its features' vocabularies. Runs in the agent and in the command. */
import { BUILT_IN } from '#agent/features/plans/verbs.ts';
import { stepOf } from '#agent/features/plans/graph.ts';
import type { StatusAnswer } from '#agent/features/status/contract.ts';
import type { ApiCaller } from '#agent/platform/contract.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { membersOf } from '#agent/platform/peers/selection.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { type LoadedIntent, loadIntent, needsLists } from './intents.ts';
import { Lexicon } from './lexicon.ts';
import { readSentence, utteranceOf } from './read-sentence.ts';
import type { Reading, Rejection } from './reading.ts';

export interface Mesh {
  readonly status: StatusAnswer;
  readonly lexicon: Lexicon;
}

export async function loadMesh(api: ApiCaller): Promise<Mesh> {
  const status = await api.call('status', {});
  const members = membersOf(status);
  const skills = members.flatMap(({ capabilities }) => capabilities?.skills ?? []);
  const installed = skills.some((skill) => skill.startsWith('query=')) ? await api.call('queries.installed', {}) : [];
  const pis = members.filter(({ capabilities }) => capabilities?.model?.startsWith('Raspberry Pi') === true).map(({ name }) => name);
  const verbs = installed.length === 0 ? BUILT_IN : { ...BUILT_IN, questions: [...BUILT_IN.questions, ...installed] };
  return { status, lexicon: new Lexicon({ names: members.map(({ name }) => name), skills, pis }, verbs) };
}

/** Loads the features' vocabularies only if the grammar alone may not be right. */
export async function interpret(sentence: string, { lexicon }: Mesh, features: readonly Feature[], api: ApiCaller): Promise<Reading> {
  const own = readSentence(sentence, lexicon);
  if (own.kind === 'graph' && own.corrections === undefined && stepOf(own.graph, 'scatter')?.questions.includes('services') !== true) return own;
  const utterance = utteranceOf(sentence, lexicon);
  if (utterance === undefined) return own;
  const intents = (await loadIntents(features)).map(async (intent) => (needsLists(intent, utterance, sentence, lexicon) ? withLists(intent, api) : intent));
  return readSentence(sentence, lexicon, await Promise.all(intents));
}

export async function loadIntents(features: readonly Feature[]): Promise<readonly LoadedIntent[]> {
  const loaded = features.map(async ({ vocabulary, contract }) => {
    if (vocabulary === undefined) return [];
    const [{ intents }, methods] = [(await vocabulary()).vocabulary, (await contract?.())?.contract.api];
    // The method of another feature has no known risk, so it is confirmed.
    return intents.map((intent) => loadIntent(intent, methods?.[intent.method]?.risk === 'read'));
  });
  return (await Promise.all(loaded)).flat();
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

export function faultOf({ kind, message, choices }: Rejection): Fault {
  const offered = choices.map((choice, at) => `${String(at + 1)}. "${choice}"`).join('  ');
  const text = choices.length === 0 ? message : `${message}${/[.?]$/.test(message) ? '' : '.'} Did you mean: ${offered}`;
  return new Fault(kind === 'refused' ? 'RN-TASK-008' : 'RN-TASK-007', text);
}
