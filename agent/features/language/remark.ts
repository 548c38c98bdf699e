/** Removes the reason that people give with a request: "mqtt is stuck, restart it" is "restart mqtt". Pure. */

const SEPARATOR = /(?:[,;.!]| [-–—]+)(?: so| because)? +| (?:so|because) /;
const COMPLAINT =
  /\b(?:stuck|hung|hanging|frozen|broken|broke|dead|down|slow|sluggish|crashed|crashing|failed|failing|misbehaving|(?:acting|playing) up|unresponsive|unhealthy|flaky|buggy|stolen|gone|missing|(?:not|isn'?t|stopped) (?:responding|working|answering)|(?:by|accidentally|mistakenly) (?:accident|mistake|deleted|overwrote))\b/gi;
const GLUE =
  /^(?:the|my|our|it|it'?s|is|was|seems|looks|appears|has|have|been|to|be|like|keeps|again|new|latest|version|of|i|think|a|bit|really|very|totally|completely|deleted|overwrote|just)$/i;
const SUBJECT_WORDS_MAX = 3;

/** Undefined unless one of two parts only says what is wrong with the subject of the other. */
export function withoutRemark(sentence: string): string | undefined {
  const [first, second, ...more] = sentence
    .trim()
    .replaceAll('’', "'")
    .replace(/[.!]+$/, '')
    .split(SEPARATOR);
  if (first === undefined || second === undefined || more.length > 0) return undefined;
  return requestAfter(first, second) ?? requestAfter(second, first);
}

function requestAfter(remark: string, request: string): string | undefined {
  if (remark.search(COMPLAINT) < 0 || /\?|^(is|was|has|have) /i.test(remark)) return undefined;
  const subject = remark
    .replaceAll(COMPLAINT, ' ')
    .split(' ')
    .filter((word) => word !== '' && !GLUE.test(word));
  const words = request.split(' ');
  const pronoun = words.findIndex((word) => /^it\??$/i.test(word));
  if (subject.length > SUBJECT_WORDS_MAX) return undefined;
  if (pronoun < 0) return subject.every((word) => words.includes(word)) ? request : undefined;
  return subject.length === 0 ? undefined : words.with(pronoun, subject.join(' ') + (words[pronoun]?.slice(2) ?? '')).join(' ');
}
