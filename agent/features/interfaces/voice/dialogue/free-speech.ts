/** Chooses between the two decodings of an utterance. Freely decoded speech can be a question, and can rule out an order, but is never one. */
import type { Transcript } from '../common/transcript.ts';
import { COMMANDS, type Request } from './command-table.ts';
import { CONFIDENCE_LIMITS, type Context } from './machine.ts';

/** Any word order fits a little better than a template. These are the gains in confidence that count. */
const GAINS = {
  question: 0.18,
  misheard: 0.35,
  noOrder: 0.02,
  doubt: { lenient: 0.2, normal: 0.12, strict: 0.08 },
  nearMiss: { lenient: 0.28, normal: 0.28, strict: 0.08 },
} as const;
/** Free word order fits unrelated speech better too, so its confidence is lowered by this much. */
const PENALTY = 0.2;
const QUESTION_OR_REPORT =
  /^(is|are|was|were|has|have|did|does|should|will|who|what|when|why|how|which|where|i|we|they|he|she)\b/;
const NEGATION = /^(\S+ ){0,2}(not|no|never|nothing|nobody|without|avoid|\w+n't)\b/;

export interface Choice extends Pick<Transcript, 'text' | 'confidence'> {
  /** An order that other words fit better. It is rejected, unless the next utterance is the same order. */
  readonly doubted?: string;
}

interface Dialogue extends Pick<Context, 'phrasebook' | 'settings'> {
  readonly doubted?: string | undefined;
  /** Whether the sentence has a plan that only reads. */
  isQuestion(sentence: string): Promise<boolean>;
}

export async function chooseTranscript(
  { text, confidence, free }: Omit<Transcript, 'prefixConfidence'>,
  dialogue: Dialogue,
): Promise<Choice> {
  const { phrasebook, settings } = dialogue;
  if (free === undefined || phrasebook.isPersonalPhrase(text)) return { text, confidence };
  const freeText = phrasebook.afterWakePhrase(free.text) ?? free.text;
  const gain = free.confidence - confidence;
  const [freeRequest] = phrasebook.requestsIn(freeText);
  const [request] = phrasebook.requestsIn(text);
  const onlyReads = async (one: Request): Promise<boolean> =>
    one.command === 'sentence'
      ? dialogue.isQuestion(one.text)
      : ['mesh', 'query'].includes(COMMANDS[one.command].group);
  const isOrder = (one: Request | undefined): boolean => one !== undefined && phrasebook.isOrder(one);
  // If one decoding is a question and the other an order, the user is asked before the question is answered.
  const { unclear } = CONFIDENCE_LIMITS[settings.strictness];
  if (gain >= GAINS.question && freeRequest !== undefined && (await onlyReads(freeRequest))) {
    const better = Math.max(confidence, free.confidence - PENALTY);
    return { text: freeText, confidence: isOrder(request) ? Math.min(better, unclear) : better };
  }
  if (gain >= 0 && isOrder(freeRequest) && !isOrder(request))
    return { text, confidence: Math.min(confidence, unclear) };
  const letters = text.replaceAll(' ', '');
  const hasOtherWords = freeText
    .split(' ')
    .some(
      (word) =>
        (word.length < 3 ? !text.split(' ').includes(word) : !letters.includes(word)) && !/^(the|a|my)$/.test(word),
    );
  if (request === undefined || !hasOtherWords) return { text, confidence };
  // Other words fit far better, so a question may be a misheard order that neither decoding found.
  if (!phrasebook.isOrder(request))
    return { text, confidence: gain >= GAINS.misheard ? Math.min(confidence, unclear) : confidence };
  if (gain >= GAINS.noOrder && (QUESTION_OR_REPORT.test(freeText) || NEGATION.test(freeText)))
    return { text, confidence: 0 };
  const order = JSON.stringify(request);
  const limits = phrasebook.isNearMiss(text, freeText) ? GAINS.nearMiss : GAINS.doubt;
  return gain < limits[settings.strictness] || order === dialogue.doubted
    ? { text, confidence }
    : { text, confidence: 0, doubted: order };
}
