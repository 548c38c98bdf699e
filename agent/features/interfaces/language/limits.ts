/** Bounds of sentences. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const SENTENCE_LIMITS = {
  /** The most words in one sentence. A longer sentence is refused without being parsed. */
  wordsMax: 80,
  /** The most characters in a sentence that the API accepts. */
  charactersMax: 2_000,
  /** The most words in one phrase of the parser's vocabulary. */
  phraseWordsMax: 6,
  /** The most characters of a sentence that the audit log records as the reason for a change. */
  reasonCharactersMax: 160,
  /** The most steps in one sentence. */
  clausesMax: 5,
  /** The most API calls that one sentence makes. A sentence may make one call for each of several names or nodes. */
  callsMax: 16,
  /** The longest time that a step of a sentence may continue in the background while the next step waits. */
  stepMsMax: 12 * HOUR,
  /** The interval between checks of a sentence's step that continues in the background. */
  stepPollMs: SECOND,
  /** The most choices offered for an ambiguous sentence. */
  choicesMax: 3,
  /** The most unknown words that are checked for typos. A sentence with more is not corrected. */
  typosMax: 4,
  /** The most spelling corrections of one sentence that are tried. */
  correctionsMax: 4,
  /** The most sets of synonyms that are tried for a question that has no plan. */
  synonymSetsMax: 12,
  /**
   * The highest total cost of the words that a rewording of a question may omit. A word costs 1, 2 or 4, by how much
   * meaning it carries.
   */
  rewordingCostMax: 9,
  /** The most rewordings that are tried for a question that has no plan. */
  rewordingsMax: 64,
  /** The most characters in a sentence to which a correction such as "no, I meant nas" is applied. */
  correctedCharactersMax: 200,
  /** The time during which a sentence typed in a terminal can be corrected by the next sentence. */
  correctableMs: 10 * MINUTE,
  /** The most items that a sentence reads from a streaming method. The answer notes if there were more. */
  streamItemsMax: 1_000,
  /** The longest time that a feature may take to list its names (of apps, workflows and so on) for the parser. */
  namesMsMax: 5 * SECOND,
  /** The most names of one type in the speech grammar and the switch menu. */
  spokenNamesMax: 60,
  /**
   * The threshold above which a number without a unit is read as a percentage. For a lower number, as in "load over 2",
   * the user is asked.
   */
  barePercentMin: 16,
  /** The number of nodes that a plural without a count selects, as in "the hottest nodes". */
  severalMax: 3,
  /** The most nodes shown when a sentence only asks to sort them. */
  sortedMax: 1_000,
  /** The longest wait for a language model's answer. A later answer is ignored. */
  modelMsMax: 30 * SECOND,
  /** The largest answer of a language model. A larger answer is ignored. */
  modelBytesMax: 64 * 1024,
  /** The most tokens that a language model may generate for a plan. */
  modelTokensMax: 1_000,
  /** The most language models that are tried for one sentence. */
  modelsAskedMax: 3,
} as const;
