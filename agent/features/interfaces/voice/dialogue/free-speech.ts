/**
 * Chooses between the grammar decoding and the free-word-order decoding of an utterance. The free decoding can supply a
 * question, and can rule out an order, but never supplies an order.
 */
import type { Interpretation } from '#agent/features/interfaces/language/contract.ts';
import type { Transcript } from '../common/transcript.ts';
import { COMMANDS, type Request } from './command-table.ts';
import { CONFIDENCE_LIMITS, type Context } from './machine.ts';

/**
 * The gains in confidence that the free decoding needs over the grammar decoding to take effect. Free word order always
 * fits a little better than a template.
 */
const GAINS = {
  /**
   * The gain that a freely decoded question needs to replace another sentence. To replace an order or a short command,
   * it needs `question`.
   */
  rewording: 0.04,
  question: 0.18,
  unsupported: 0.1,
  misheard: 0.35,
  noOrder: 0.02,
  doubt: { lenient: 0.14, normal: 0.12, strict: 0.08 },
  nearMiss: { lenient: 0.28, normal: 0.28, strict: 0.08 },
} as const;
/**
 * The amount subtracted from the free decoding's confidence, because free word order also fits unrelated speech better.
 */
const PENALTY = 0.1;
/** The amount added to the confidence if both decodings give the same words. */
const AGREEMENT = 0.1;
/** The confidence above which a short command is replaced only by a common phrasing. */
const CLEAR = 0.7;
/** The number of the free decoding's next best hypotheses in which an order counts as a near miss. */
const RUNNERS_UP = 2;
const QUESTION_OR_REPORT =
  /^(is|are|was|were|has|have|did|does|should|will|who|what|when|why|how|which|where|i(?!( want| need|'d like) to)|we|they|he|she)\b/;
const NEGATION = /^(\S+ ){0,2}(not|no|never|nothing|nobody|without|avoid|\w+n't)\b/;

export interface Choice extends Pick<Transcript, 'text' | 'confidence'> {
  /**
   * The order, as JSON, that was rejected because other words fit better. It is accepted if the next utterance is the
   * same order.
   */
  readonly doubted?: string;
}

export type SentenceKind = 'question' | 'unsupported' | 'other';

interface Dialogue extends Pick<Context, 'phrasebook' | 'settings'> {
  readonly doubted?: string | undefined;
  /** Classifies a sentence by its plan. A `question` only reads, and an `unsupported` order is refused with advice. */
  kindOf(sentence: string): Promise<SentenceKind>;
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
  const isShort = request !== undefined && request.command !== 'sentence';
  const isOrder = (one: Request | undefined): boolean => one !== undefined && phrasebook.isOrder(one);
  if (freeText === text || (isShort && JSON.stringify(request) === JSON.stringify(freeRequest))) {
    // One word agrees by chance too often, and a setting has no read-back.
    const counts = text.includes(' ') && !(isShort && ['setting', 'control'].includes(COMMANDS[request.command].group));
    return { text, confidence: counts ? Math.min(1, confidence + AGREEMENT) : confidence };
  }
  const { unclear, order: orderMin } = CONFIDENCE_LIMITS[settings.strictness];
  const better = Math.max(confidence, free.confidence - PENALTY);
  const mayBeOrder = isOrder(request) && confidence >= orderMin;
  // Halting speech often fits some odd sequence of words better than its own.
  const isSettled = isShort && !mayBeOrder && confidence > CLEAR && !phrasebook.isPhrasing(freeText);
  if (!isSettled && gain >= (mayBeOrder || isShort ? GAINS.question : GAINS.rewording)) {
    // A question that sounds like an order or a prohibition is no repair of it.
    const isRepairable = freeRequest !== undefined && !isOrder(freeRequest) && !NEGATION.test(freeText);
    const question = await firstQuestion([freeText, ...(isRepairable ? (free.alternatives ?? []) : [])], dialogue);
    // If one decoding is a question and the other an order, the user is asked before the question is answered.
    if (question !== undefined) return { text: question, confidence: mayBeOrder ? unclear : better };
  }
  const isOtherPhrasing =
    gain >= GAINS.unsupported && freeRequest?.command === 'sentence' && phrasebook.isPhrasing(freeText);
  if (isOtherPhrasing && (await dialogue.kindOf(freeRequest.text)) === 'unsupported')
    return { text: freeText, confidence: better };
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
  const isRunnerUp =
    !isOrder(freeRequest) &&
    (free.alternatives ?? [])
      .slice(0, RUNNERS_UP)
      .some((other) => (phrasebook.afterWakePhrase(other) ?? other) === text);
  const limits = isRunnerUp || phrasebook.isNearMiss(text, freeText) ? GAINS.nearMiss : GAINS.doubt;
  return gain < limits[settings.strictness] || order === dialogue.doubted
    ? { text, confidence }
    : { text, confidence: 0, doubted: order };
}

export function kindOfPlan(plan: Interpretation | undefined): SentenceKind {
  if (plan?.kind === 'refusal' && plan.reason === 'unsupported') return 'unsupported';
  return plan?.kind === 'plan' && !plan.needsConfirmation && plan.ignored === undefined ? 'question' : 'other';
}

async function firstQuestion(hypotheses: readonly string[], dialogue: Dialogue): Promise<string | undefined> {
  const { phrasebook } = dialogue;
  for (const hypothesis of hypotheses) {
    const text = phrasebook.afterWakePhrase(hypothesis) ?? hypothesis;
    const [request] = phrasebook.requestsIn(text);
    if (request === undefined) continue;
    const onlyReads =
      request.command === 'sentence'
        ? (await dialogue.kindOf(request.text)) === 'question'
        : ['mesh', 'query'].includes(COMMANDS[request.command].group);
    if (onlyReads) return text;
  }
  return undefined;
}
