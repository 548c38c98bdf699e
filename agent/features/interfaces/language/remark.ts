/** Joins a request with the remark that comes with it: "mqtt is stuck, restart it" is "restart mqtt". Pure. */
import type { Said } from './fill-frame.ts';
import { type CompiledFrame, isNameType, type Names, stemOf } from './frame-words.ts';
import { rangeOf } from './time-range.ts';

const SEPARATOR = /(?:[,;.!?]| [-–—]+)(?: so| because)? +| (?:so|because) /g;
const COMPLAINT =
  /\b(?:stuck|hung|hangs|hanging|frozen|froze|broken|broke|dead|died|down|slow|sluggish|crashed|crashes|crashing|failed|fails|failing|misbehaving|(?:acting|playing) up|unresponsive|unhealthy|flaky|buggy|weird|strange|stolen|power cut|blackout|gone|missing|noisy|annoying|(?:not|\w+n'?t|stopped|cannot) (?:respond|work|answer|load|open|reach|start|get to|connect)(?:ing)?|by (?:accident|mistake)|accidentally|mistakenly|deleted|overwrote|messed up|(?:made|makes) (?:it|things) worse)\b/gi;
const OPENING = /^(?:(?:hi|hello|hey|oops|sorry|ok|okay|help|ugh|hmm|so|well)\b[ ,.!]*)+/i;
const PERSONAL =
  /^(?:(?:before|now that) )?(?:it|they|i|we|i'?m|i've|we're|we've|something|things|everything|just (?:got|came)|my \w+ (?:says|said|thinks|told me))\b/i;
/** Matches a clause that asks, restricts or corrects, and so is part of the request instead of a remark. */
const NO_REMARK =
  /\?|^(?:is|are|was|were|has|have|do|does|did|can|could|what|why|which|who|how|where|shut|take|turn|bring|scale|show|list|check|and|then)\b|\b(?:if|unless|when|until|only|except|but|not|no|never|without|want|need|like|looking for|care|meant?|instead|rather|ignore|skip|other|else|rest|should|will|later|tomorrow|fine)\b|n't/i;
const GLUE =
  /^(?:the|my|our|it|it'?s|is|are|was|were|seems?|looks?|feels?|appears?|has|have|had|been|to|be|like|keeps?|again|new|latest|last|version|update|upgrade|deploy|of|i|we|think|a|bit|really|very|so|too|totally|completely|just|still|got|gets|went|after|since|acting|being|all|time|now|properly|anymore|full|old|says|said|son|daughter|wife|husband|partner|kids|things|stuff|everything|something|slightly|pretty|quite|kind|sort|kinda|today|right|up|apparently|somehow|suddenly)$/i;
const PRONOUN = /^(it|its|he|him)(\??)$/i;
const ASKS_ABOUT_PAST = /\b(?:happened|did|was|were|miss|missed|went)\b/i;

export interface Request {
  readonly sentence: string;
  /**
   * Whether the request may be an order. Only a remark that is a plain complaint, with no further words, may come with
   * an order.
   */
  readonly mayChange: boolean;
}

interface Words extends Pick<Said, 'lexicon' | 'now'> {
  readonly frames: readonly CompiledFrame[];
  readonly names: Names;
}

export function mayHaveRemark(sentence: string): boolean {
  const parts = sentence.replaceAll('’', "'").replace(OPENING, '').split(SEPARATOR);
  return parts.length > 1 && parts.some((part) => part.search(COMPLAINT) >= 0 || PERSONAL.test(part));
}

/**
 * Returns, for each way to split the sentence into a remark and a request, the request completed with the things that
 * the remark names.
 */
export function requestsIn(sentence: string, words: Words): readonly Request[] {
  const text = sentence
    .trim()
    .replaceAll('’', "'")
    .replace(OPENING, '')
    .replace(/[.!]+$/, '');
  return [...text.matchAll(SEPARATOR)].slice(0, 3).flatMap(({ 0: separator, index }) => {
    const first = text.slice(0, index) + (separator.startsWith('?') ? '?' : '');
    const second = text.slice(index + separator.length);
    return [requestAfter(first, second, words), requestAfter(second, first, words)].filter(
      (request) => request !== undefined,
    );
  });
}

function requestAfter(remark: string, request: string, words: Words): Request | undefined {
  const rest = remark.replaceAll(COMPLAINT, ' ');
  const isComplaint = rest !== remark;
  const isPersonal = PERSONAL.test(remark);
  if (!(isComplaint || isPersonal) || NO_REMARK.test(rest.replace(/\b(seems|looks|feels) like\b/i, '').trim()))
    return undefined;
  const { time, others } = splitTime(rest.split(/[\s,]+/).filter(Boolean), words.now);
  const subject = subjectOf(others, words);
  const said = request.replace(/\?$/, '').split(' ');
  const pronoun = said.findIndex((word) => PRONOUN.test(word));
  const missing = subject.filter((word) => !said.includes(word));
  const isPlain = others.every((word) => GLUE.test(word) || subjectOf([word], words).length > 0);
  // Only what people say about themselves may have other words, and only beside a question.
  if (!isPlain && !isPersonal) return undefined;
  if (subject.length === 0 && (!isPersonal || pronoun >= 0)) return undefined;
  const joined = pronoun < 0 || missing.length === 0 ? [...said, ...missing] : said.with(pronoun, missing.join(' '));
  const sentence =
    [...joined, ...(ASKS_ABOUT_PAST.test(request) ? time : [])].join(' ') + (request.endsWith('?') ? '?' : '');
  return { sentence, mayChange: isComplaint && isPlain };
}

/** Splits the words into their longest time range and the remaining words. */
function splitTime(
  words: readonly string[],
  now: number,
): { readonly time: readonly string[]; readonly others: readonly string[] } {
  for (let length = Math.min(6, words.length); length > 0; length -= 1)
    for (let at = 0; at + length <= words.length; at += 1) {
      const time = words.slice(at, at + length);
      if (
        rangeOf(
          time
            .join(' ')
            .toLowerCase()
            .replace(/\bthe /, ''),
          now,
        ) !== undefined
      )
        return { time, others: words.toSpliced(at, length) };
    }
  return { time: [], others: words };
}

/**
 * Returns the words that name something: a node, another name of the mesh, a file, a number, a kind of name, or what a
 * query measures.
 */
function subjectOf(words: readonly string[], { lexicon, frames, names }: Words): readonly string[] {
  const kinds = frames.flatMap(({ slots }) => slots.filter(({ type }) => isNameType(type)).map((slot) => slot.words));
  return words
    .map((word) => word.replace(/'s$/, ''))
    .filter((word) => {
      const text = word.toLowerCase();
      const tag = lexicon.get(text);
      return (
        /\d|\w[./]\w/.test(text) ||
        /^(name|ambiguous|service|unsupported|folder)$/.test(tag?.kind ?? '') ||
        (tag?.kind === 'topic' && tag.question !== 'health') ||
        kinds.some((nouns) => nouns.has(stemOf(text))) ||
        [...names.values()].some((list) => list.includes(text))
      );
    });
}
