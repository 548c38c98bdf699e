/** Bounds of sentences. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const SENTENCE_LIMITS = {
  /** Words of one sentence; a longer one is refused unread. */
  wordsMax: 80,
  /** Characters of a sentence that the API accepts. */
  charactersMax: 2_000,
  /** Words of one phrase of the lexicon. */
  phraseWordsMax: 6,
  /** Characters of a sentence that go into the audit as the reason for a change. */
  reasonCharactersMax: 160,
  /** Steps of one sentence. */
  clausesMax: 5,
  /** Calls of one sentence, which may make one for each of several names or nodes. */
  callsMax: 16,
  /** How long a step may continue in the background while the next one waits. */
  stepMsMax: 12 * HOUR,
  /** How often such a step is checked. */
  stepPollMs: SECOND,
  /** Choices offered for an ambiguous sentence. */
  choicesMax: 3,
  /** Unknown words that are checked for typos; a sentence with more is not corrected. */
  typosMax: 4,
  /** Corrected sentences that are tried. */
  correctionsMax: 4,
  /** Sets of synonyms that are tried for a question without a plan. */
  synonymSetsMax: 12,
  /** Cost of the words that a rewording may omit. */
  rewordingCostMax: 9,
  /** Rewordings that are tried for a question without a plan. */
  rewordingsMax: 64,
  /** Characters of a sentence that a correction is applied to. */
  correctedCharactersMax: 200,
  /** How long a sentence in a terminal can be corrected. */
  correctableMs: 10 * MINUTE,
  /** Items that are read from a streaming method; the answer says if there were more. */
  streamItemsMax: 1_000,
  /** How long a feature may take to list its names. */
  namesMsMax: 5 * SECOND,
  /** Names of one type in the speech grammar and the switch menu. */
  spokenNamesMax: 60,
  /** A number without a unit is taken as a percentage only above this: "load over 2" is asked about. */
  barePercentMin: 16,
  /** How many "the hottest nodes" are. */
  severalMax: 3,
  /** Nodes that are shown where they are only to be sorted. */
  sortedMax: 1_000,
  /** Time for a language model's answer; a later one is ignored. */
  modelMsMax: 30 * SECOND,
  /** Size of a language model's answer; a larger one is ignored. */
  modelBytesMax: 64 * 1024,
  /** Tokens that it is given for a graph. */
  modelTokensMax: 1_000,
  /** Models that are tried for one sentence. */
  modelsAskedMax: 3,
} as const;
