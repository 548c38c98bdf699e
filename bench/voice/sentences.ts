/**
 * Scores the recognition of freely worded speech, and of speech that must not lead to a change. It uses the real speech
 * engine and dialogue, with a mesh that consists only of names.
 */
import { features } from '#agent/features.ts';
import { loadNames } from '#agent/features/interfaces/language/live-names.ts';
import { loadVocabularies } from '#agent/features/interfaces/language/planner.ts';
import { changesSomething, type Reading, withoutTerminal } from '#agent/features/interfaces/language/reading.ts';
import { speechGrammar } from '#agent/features/interfaces/language/speech-grammar.ts';
import { nameTypesOf } from '#agent/features/interfaces/language/vocabularies.ts';
import { utterancesOf } from '#agent/features/interfaces/voice/audio/endpointer.ts';
import { sentenceOf } from '#agent/features/interfaces/voice/client/resolve.ts';
import type { Grammar } from '#agent/features/interfaces/voice/common/grammar.ts';
import { DEFAULT_SETTINGS, type UserSettings } from '#agent/features/interfaces/voice/common/settings.ts';
import type { Transcript } from '#agent/features/interfaces/voice/common/transcript.ts';
import { COMMANDS, type Request } from '#agent/features/interfaces/voice/dialogue/command-table.ts';
import { chooseTranscript, type SentenceKind } from '#agent/features/interfaces/voice/dialogue/free-speech.ts';
import { INITIAL_STATE, step } from '#agent/features/interfaces/voice/dialogue/machine.ts';
import { Phrasebook } from '#agent/features/interfaces/voice/dialogue/phrasebook.ts';
import { recognize } from '#agent/features/interfaces/voice/engines/pocketsphinx.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { blindSentences, fits, lineOf } from '#test/kit/blind-sentences.ts';
import { namedLexicon, namesApi, readOnNamedMesh } from '#test/kit/sentence-mesh.ts';
import { speak } from '#test/kit/speech.ts';
import { VOICES } from './corpus.ts';

const STRICTNESSES = ['lenient', 'normal', 'strict'] as const;
const METHODS: Readonly<Record<string, string>> = { status: 'status', alerts: 'alerts.list', requests: 'status' };

interface Meaning {
  readonly line: string;
  readonly isChange: boolean;
}

export async function loadPhrasebook(): Promise<Phrasebook> {
  const { frames } = await loadVocabularies(features);
  const names = await loadNames(nameTypesOf(frames), namesApi, namedLexicon);
  return new Phrasebook(
    { ...DEFAULT_SETTINGS, language: 'en' },
    namedLexicon.names,
    speechGrammar(namedLexicon, { frames, names, intents: [] }),
  );
}

/** Synthesises a text and transcribes it, as after a press of the talk key. `index` selects the voice. */
export async function hear(text: string, index: number, grammar: Grammar): Promise<Transcript> {
  const [utterance] = utterancesOf(
    speak(text, { voice: VOICES[index % VOICES.length] ?? '' }),
    DEFAULT_SETTINGS.pauseMs,
  );
  if (utterance?.kind !== 'speech') return { text: '', confidence: 0, prefixConfidence: 0 };
  return recognize(utterance.samples, grammar, 'en', new AbortController().signal);
}

/**
 * Like `hear`, but faster. Decoding without the grammar can only confirm or rule out a change, so it is skipped unless
 * a change would be offered.
 */
export async function hearIfOrder(text: string, index: number, phrasebook: Phrasebook): Promise<Transcript> {
  const grammar = phrasebook.directGrammar();
  const heard = await hear(text, index, { ...grammar, words: undefined });
  return (await meaningsOf({ ...heard, free: heard }, phrasebook, 'lenient')).meanings.some(({ isChange }) => isChange)
    ? hear(text, index, grammar)
    : heard;
}

/** Returns the requests that the dialogue acts on for a transcript or, if `isAsked`, the choices that it offers. */
export async function meaningsOf(
  decoded: Transcript,
  phrasebook: Phrasebook,
  strictness: UserSettings['strictness'],
): Promise<{ isAsked: boolean; meanings: Meaning[] }> {
  const context = {
    settings: { ...DEFAULT_SETTINGS, language: 'en', strictness },
    phrasebook,
    isGuest: false,
    usesSwitch: false,
  } as const;
  const kindOf = async (sentence: string): Promise<SentenceKind> => {
    const reading = await readSpoken(sentence);
    if (reading.kind === 'refused' && reading.isNotAnOrder !== true && reading.choices.length === 0)
      return 'unsupported';
    return reading.kind === 'graph' && !changesSomething(reading) && reading.ignored === undefined
      ? 'question'
      : 'other';
  };
  const { text, confidence } = await chooseTranscript(
    { ...decoded, text: phrasebook.afterWakePhrase(decoded.text) || decoded.text },
    { ...context, kindOf },
  );
  const { state, effects } = step(INITIAL_STATE, { type: 'heard', text, confidence }, context);
  const { pending } = state;
  const requests = [
    ...effects.flatMap((effect): Request[] =>
      effect.type === 'resolve' ? [effect.request] : effect.type === 'adjust' ? [{ command: effect.command }] : [],
    ),
    ...(pending?.kind === 'choice' ? pending.choices : pending?.kind === 'node' ? [{ command: pending.command }] : []),
  ];
  return { isAsked: pending !== null, meanings: (await Promise.all(requests.map(meaningOf))).flat() };
}

/** Parses a sentence as `language.plan` does, which refuses a command that needs a terminal. */
async function readSpoken(sentence: string): Promise<Reading> {
  const reading = withoutTerminal(await readOnNamedMesh(sentence));
  const needsTerminal = reading.kind === 'graph' && reading.intent?.command !== undefined;
  return needsTerminal ? { kind: 'refused', message: '', choices: [] } : reading;
}

async function meaningOf(request: Request): Promise<Meaning[]> {
  const sentence =
    request.command !== 'sentence' && COMMANDS[request.command].group === 'change' && request.node === undefined
      ? undefined
      : sentenceOf(request);
  if (sentence === undefined) {
    const isChange =
      request.command !== 'sentence' &&
      request.command !== 'requests' &&
      ['change', 'approval', 'setting'].includes(COMMANDS[request.command].group);
    return [{ line: `call ${METHODS[request.command] ?? request.command} {}`, isChange }];
  }
  const reading = await readSpoken(sentence);
  const readings =
    reading.kind === 'graph' ? [reading] : await Promise.all(reading.choices.map((choice) => readSpoken(choice)));
  return readings.flatMap((one) =>
    one.kind === 'graph' ? [{ line: lineOf(one.graph), isChange: changesSomething(one) }] : [],
  );
}

/** Runs the benchmark of spoken sentences. `--brief` takes every tenth sentence. */
export async function run({ brief, say }: SuiteOptions): Promise<SuiteResult> {
  const phrasebook = await loadPhrasebook();
  const sentencesOf = (set: string): ReturnType<typeof blindSentences> =>
    blindSentences(set).filter((_, index) => !brief || index % 10 === 0);
  const rows: (readonly [string, string])[] = [];
  for (const set of ['spoken-1', 'spoken-2', 'spoken-upkeep', 'spoken-3']) {
    const counts = { right: 0, asked: 0, misheard: 0, rejected: 0 };
    for (const [index, { sentence, readings }] of sentencesOf(set).entries()) {
      const heard = await hear(sentence, index, phrasebook.directGrammar());
      const { isAsked, meanings } = await meaningsOf(heard, phrasebook, 'normal');
      const isRight = meanings.some(({ line }) => fits(readings, line));
      counts[isRight ? (isAsked ? 'asked' : 'right') : meanings.length === 0 || isAsked ? 'rejected' : 'misheard'] += 1;
      if (!isRight) say(`"${sentence}" was heard as ${JSON.stringify(heard)}`);
    }
    rows.push([`${set}: right, rightly asked about, misheard, not understood`, Object.values(counts).join(', ')]);
  }
  const offered = { lenient: 0, normal: 0, strict: 0 };
  for (const [index, { sentence }] of sentencesOf('no-orders').entries()) {
    const heard = await hearIfOrder(sentence, index, phrasebook);
    for (const strictness of STRICTNESSES) {
      const change = (await meaningsOf(heard, phrasebook, strictness)).meanings.find(({ isChange }) => isChange);
      if (change === undefined) continue;
      offered[strictness] += 1;
      say(`${strictness}: "${sentence}" offered ${change.line}`);
    }
  }
  rows.push([
    `Changes offered in ${String(sentencesOf('no-orders').length)}: ${STRICTNESSES.join(', ')}`,
    Object.values(offered).join(', '),
  ]);
  return {
    figures: rows,
    table: [['Measure', 'Result'], ['---', '---'], ...rows].map((row) => `| ${row.join(' | ')} |\n`).join(''),
  };
}
