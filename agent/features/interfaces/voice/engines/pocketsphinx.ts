/** Recognition with Debian's pocketsphinx. A grammar forces any sound into a sentence, so a decoding into phones supplies the confidence. */
import { basename, dirname } from 'node:path';
import { inputPath, OUTPUT } from '#agent/platform/workloads/filter.ts';
import { denoise } from '../audio/denoise.ts';
import { FRAME_SAMPLES, levelOf } from '../audio/endpointer.ts';
import { clip, toBytes } from '../audio/pcm.ts';
import { type Grammar, wordsOf } from '../common/grammar.ts';
import type { Language } from '../common/settings.ts';
import type { Transcript } from '../common/transcript.ts';
import { toFsg } from './finite-state.ts';
import { MODEL_FOLDER } from './installed.ts';
import { toArpa } from './language-model.ts';
import { runProgram } from './program.ts';
import { dictionaryOf } from './pronunciation.ts';

/** The filler dictionary: sounds that may come between any two words. pocketsphinx leaves out the last entry. */
const FILLERS = '<s> SIL\n</s> SIL\n<sil> SIL\n[NOISE] +NSN+\n[UM] AH M\n[UH] AH\n[SPEECH] +SPN+\n';
const [AUDIO, CONTROL, DICTIONARY, FILLER_DICTIONARY, GRAMMAR] = [0, 1, 2, 3, 4].map(inputPath);

const DECODER = ['pocketsphinx_batch', '-cepext', '', '-nbestext', ''];
/** The options of every decoding. `-compallsen` puts the scores of the word and phone decodings on one scale. */
const COMMON_OPTIONS =
  `-hmm ${MODEL_FOLDER}/en-us -adcin yes -cepdir / -ctl ${CONTROL} -dict ${DICTIONARY} -fdict ${FILLER_DICTIONARY} -hypseg ${OUTPUT} ` +
  '-remove_silence no -compallsen yes';
/**
 * The front-end options for each kind of speech. Fluent sentences lose their short sounds to a low frame rate and to a
 * second removal of noise. Slow speech gains words at a high rate.
 */
const FRONT_ENDS = { robust: '-frate 85', fluent: '-frate 100 -remove_noise no', slow: '-frate 60' } as const;
/** The factor by which clean speech is louder than its background (25 dB). */
const CLEAN_RATIO = 18;
/** The mean length of a phone, in frames, beyond which speech is slow. */
const PHONE_FRAMES_MAX = 13;
const GRAMMAR_OPTIONS = `-fsg ${GRAMMAR} -bestpath no -beam 1e-80 -pbeam 1e-80 -wbeam 1e-60 -fillprob 1e-3 -silprob 0.1`;
/**
 * The options of the decoding in free word order. The second pass applies the trigrams exactly. The N-best list goes to
 * the file that the utterance's ID names.
 */
const FREE_OPTIONS =
  `-lm ${GRAMMAR} -bestpath no -lw 9 -beam 1e-60 -pbeam 1e-60 -wbeam 1e-40 -lpbeam 1e-45 -lponlybeam 1e-35 -fillprob 1e-5 -silprob 0.1 ` +
  `-fwdflat yes -fwdflatlw 11 -fwdflatbeam 1e-90 -fwdflatwbeam 1e-50 -nbest 30 -nbestdir ${dirname(OUTPUT)} -build_outdirs no`;
/**
 * A command prefix that passes the decoder's output through a pipe. The decoder opens its output twice, and the second
 * time would truncate a file.
 */
const THROUGH_PIPE = ['sh', '-c', '"$@" 3>&1 | cat', 'sh'];
const PHONE_OPTIONS = `-allphone ${MODEL_FOLDER}/en-us-phone.lm.bin -allphone_ci yes -lw 2`;

const PEAK = 16_000;
/** The range of the noise that is added to the samples, because the decoder fails on digital silence. */
const DITHER = 20;
/** The loss of score per frame at which the confidence reaches 0. Spanish fits the English acoustic model less well. */
const LOSS_MAX: Readonly<Record<Language, number>> = { en: 60, es: 80 };
/** The most frames by which a decoding may end early, in the silence after the speech, and still count as complete. */
const MISSING_FRAMES_MAX = 10;
const SCORED_FRAMES_MIN = 20;
/**
 * The lowest confidence in the wake phrase at which speech is decoded further. Speech below it is meant for someone
 * else.
 */
const PREFIX_CONFIDENCE_MIN = 0.45;
/** The confidence at or above which a sentence of the grammar needs no free decoding. */
const CERTAIN = 0.9;
/** The most compiled grammars that are cached. A listener alternates between a few grammars. */
const CACHED_GRAMMARS_MAX = 4;

/** The most alternative transcripts that the free decoding returns. The parser tries them in turn. */
const ALTERNATIVES_MAX = 4;
/**
 * The highest confidence of a transcript whose free decoding failed, so that nothing could rule out an order. It is too
 * low for an order at any strictness.
 */
const UNCHECKED = 0.55;

const compiled = new Map<string, { readonly fsg: string; arpa?: string }>();

interface Segment {
  readonly word: string;
  readonly start: number;
  readonly end: number;
  readonly score: number;
}

export async function recognize(
  samples: Int16Array,
  grammar: Grammar,
  language: Language,
  signal: AbortSignal,
): Promise<Transcript> {
  const audio = toBytes(prepare(samples));
  const { prefix = '', words: further, phrasings = [] } = grammar;
  const hasSentences = phrasings.length > 0;
  let frontEnd: string = hasSentences && isClean(samples) ? FRONT_ENDS.fluent : FRONT_ENDS.robust;
  const decode = async (options: string, words: readonly string[], model: string): Promise<string> => {
    const control = `${AUDIO} 0 -1 ${basename(OUTPUT)}\n`;
    const inputs = [audio, control, await dictionaryOf(words, language, signal), FILLERS, model];
    const [program = '', ...args] = [
      ...(options === FREE_OPTIONS ? THROUGH_PIPE : []),
      ...DECODER,
      ...`${COMMON_OPTIONS} ${frontEnd} ${options}`.split(' '),
    ];
    return (await runProgram(program, args, inputs, signal)).toString();
  };
  const models = modelsOf(grammar);
  const decodeBoth = (): Promise<[Segment[], Segment[]]> =>
    Promise.all([
      decode(GRAMMAR_OPTIONS, wordsOf(grammar), models.fsg).then(segmentsOf),
      decode(PHONE_OPTIONS, ['a'], '').then(segmentsOf),
    ]);
  let [path, phones] = await decodeBoth();
  if (hasSentences && isSlow(phones)) {
    frontEnd = FRONT_ENDS.slow;
    [path, phones] = await decodeBoth();
  }
  const heard = transcriptOf(path, phones, prefix, LOSS_MAX[language]);
  const isRequest = prefix === '' || (heard.prefixConfidence >= PREFIX_CONFIDENCE_MIN && heard.text !== prefix);
  if (further === undefined || !isRequest || heard.confidence >= CERTAIN) return heard;
  models.arpa ??= toArpa(grammar);
  const vocabulary = wordsOf({ ...grammar, templates: [...grammar.templates, ...phrasings, ...further] });
  const [best = '', ...ranked] = (await decode(FREE_OPTIONS, vocabulary, models.arpa)).split('\n');
  const freePath = segmentsOf(best);
  // If no path reaches the last frame, pocketsphinx aborts or gives a shorter one, whose score is too good.
  const isWhole = (freePath.at(-1)?.end ?? 0) >= (phones.at(-1)?.end ?? 0) - MISSING_FRAMES_MAX;
  if (!isWhole) return { ...heard, confidence: Math.min(heard.confidence, UNCHECKED) };
  const { text, confidence } = transcriptOf(freePath, phones, prefix, LOSS_MAX[language]);
  const others = new Set(ranked.flatMap((line) => /^([a-z0-9' ]+) -?\d+$/.exec(line)?.[1] ?? []));
  const alternatives = [...others].filter((other) => other !== text).slice(0, ALTERNATIVES_MAX);
  return text === '' ? heard : { ...heard, free: { text, confidence, alternatives } };
}

function modelsOf(grammar: Grammar): { readonly fsg: string; arpa?: string } {
  const key = JSON.stringify(grammar);
  const models = compiled.get(key) ?? { fsg: toFsg(grammar) };
  if (!compiled.has(key) && compiled.size >= CACHED_GRAMMARS_MAX) compiled.clear();
  compiled.set(key, models);
  return models;
}

function transcriptOf(
  path: readonly Segment[],
  phones: readonly Segment[],
  prefix: string,
  lossMax: number,
): Transcript {
  const words = path.filter(isWord);
  if (words.length === 0) return { text: '', confidence: 0, prefixConfidence: 0 };
  const text = words.map(({ word }) => word).join(' ');
  const prefixWords = prefix !== '' && text.startsWith(prefix) ? words.slice(0, prefix.split(' ').length) : [];
  const prefixEnd = prefixWords.at(-1)?.end ?? 0;
  return {
    text,
    confidence: confidenceOf(path, phones, prefixWords.length < words.length ? prefixEnd : 0, Infinity, lossMax),
    prefixConfidence: prefixWords.length === 0 ? 0 : confidenceOf(path, phones, 0, prefixEnd, lossMax),
  };
}

/** Whether the speech is much louder than its background, which is measured at the utterance's two ends. */
function isClean(samples: Int16Array): boolean {
  const margin = 3 * FRAME_SAMPLES;
  const background = Math.min(levelOf(samples.subarray(0, margin)), levelOf(samples.subarray(-margin)));
  return levelOf(samples) > CLEAN_RATIO * background;
}

function isSlow(phones: readonly Segment[]): boolean {
  const lengths = phones.filter(({ word }) => /^(?!SIL)[A-Z]/.test(word)).map(({ start, end }) => end - start);
  return lengths.reduce((sum, length) => sum + length, 0) > PHONE_FRAMES_MAX * lengths.length;
}

function prepare(samples: Int16Array): Int16Array {
  const clean = denoise(samples);
  const gain = PEAK / clean.reduce((peak, value) => Math.max(peak, Math.abs(value)), 1);
  let seed = 1;
  return Int16Array.from(clean, (value) => {
    seed = (seed * 48_271) % 0x7fff_ffff;
    return clip(value * gain + (seed / 0x7fff_ffff - 0.5) * DITHER);
  });
}

/**
 * Parses a line of pocketsphinx's `-hypseg` output: nine fields, then `START ACOUSTIC LANGUAGE WORD` for each segment,
 * then the last frame.
 */
function segmentsOf(line: string): Segment[] {
  const fields = line.trim().split(' ').slice(9);
  return Array.from({ length: Math.floor(fields.length / 4) }, (_, index) => {
    const [start, acoustic, language, word = '', end] = fields.slice(index * 4, index * 4 + 5);
    // For a `<s>` inside the utterance, pocketsphinx subtracts a language score that it never added.
    const score = Number(acoustic) + (Number(acoustic) > 0 && word === '<s>' ? Number(language) : 0);
    return { word: word.replace(/\(\d+\)$/, ''), start: Number(start), end: Number(end), score };
  });
}

function isWord({ word }: Segment): boolean {
  return /^[a-z0-9]/.test(word);
}

/**
 * Returns the longest plausible duration of a word in frames, at about a third of the normal speed. Music stretches
 * words further.
 */
function longestDuration(word: string): number {
  return 20 + 14 * word.replaceAll(/\d/g, 'digit').length;
}

/**
 * Returns the confidence, from 0 to 1, of the frames between `from` and `to`: the log-likelihood ratio of the word and
 * phone decodings, per frame that words explain.
 */
function confidenceOf(
  path: readonly Segment[],
  phones: readonly Segment[],
  from: number,
  to: number,
  lossMax: number,
): number {
  const overlap = ({ start, end }: Segment): number => Math.max(0, Math.min(end, to) - Math.max(start, from));
  const score = (segments: readonly Segment[]): number =>
    segments.reduce((sum, each) => sum + (each.score * overlap(each)) / (each.end - each.start || 1), 0);
  const frames = path
    .filter(isWord)
    .reduce((sum, each) => sum + Math.min(overlap(each), longestDuration(each.word)), 0);
  const loss = (score(phones) - score(path)) / Math.max(frames, SCORED_FRAMES_MIN);
  return Math.round(100 * Math.max(0, Math.min(1, 1 - loss / lossMax))) / 100;
}
