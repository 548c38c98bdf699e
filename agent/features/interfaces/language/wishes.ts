/** Finds a wish or a need in a sentence that reads as a question. An answer would let the user believe that it is met. Pure. */
import type { Utterance } from './courtesy.ts';
import type { Rejection } from './reading.ts';
import type { Known } from './reason.ts';
import { textOf } from './tokenize.ts';
import { anyOf } from './word-classes.ts';

const NEED = /^(?:i|we) wish |^(?!wh|any|every|some|no|is|are|do)(?:the |my )?\S+ needs /;
const SWITCHED_OFF = /^(?:the |my )?\S+ off$/;
const COPY = /\b(?:cop(?:y|ies)|standbys?)\b/;
const ADDING = /^(?:keep|add|make|create|set) /;
const ASKING_VERB =
  anyOf(`see, know, knew, check, ask, find, look, read, view, hear, understand, show, tell, list, search, compare,
  follow, watch, count, scan, verify, confirm, make sure, figure, what, which, who, when, where, why, how, whether`);
const INFORMATION =
  anyOf(`logs?, status, state, health, reports?, overview, summary, details, info, information, history,
  timeline, events, errors?, warnings?, problems?, alerts?, versions?, address(?:es)?, ips?, urls?, links?, ports?, names?,
  temperatures?, temps?, uptimes?, usage, load, metrics, stats, statistics, numbers?, sizes?, help, rundown, readings?`);
/** Matches a wish for information, which an answer fulfils: "I need the logs of wiki". */
const FOR_INFORMATION = new RegExp(
  `\\b(?:${ASKING_VERB}|${INFORMATION})\\b|^(?:get |have )?the .+ (?:of|on|for|from) `,
);

/** Whether the sentence asks for a state or a thing, and not for information. */
export function wishesForChange({ words, isWish, isQuestion }: Utterance): boolean {
  const text = textOf(words);
  const addsCopy = ADDING.test(text) && COPY.test(text);
  const hasWish = isWish || addsCopy || NEED.test(text) || SWITCHED_OFF.test(text);
  return hasWish && !isQuestion && !FOR_INFORMATION.test(text);
}

/** Returns the question back for a wish that no order matches. Undefined if the wish names no app and no node. */
export function questionBack({ words }: Utterance, known: Known): Rejection | undefined {
  const text = textOf(words);
  const name = words.find((word) => known.isRunning(word.text))?.text;
  if (name === undefined) return undefined;
  const isApp = !known.isNode(name);
  if (isApp && SWITCHED_OFF.test(text))
    return { kind: 'unclear', message: 'an order, or a question?', choices: [`stop ${name}`, `is ${name} running`] };
  if (isApp && COPY.test(text))
    return {
      kind: 'unclear',
      message: 'no order adds a copy, because the mesh chooses the nodes that keep one. Nothing was done.',
      choices: [`does ${name} have a copy`, `back up ${name}`],
    };
  return {
    kind: 'unclear',
    message: 'this asks for a change, but does not say which, so nothing was done. An order begins with its verb.',
    choices: [`status of ${name}`],
  };
}
