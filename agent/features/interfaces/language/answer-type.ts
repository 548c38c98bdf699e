/** Checks that an answer has the kind of value that the question asks for, such as a port or a time. Pure. */

interface AnswerType {
  readonly question: RegExp;
  readonly value: RegExp;
  readonly subject: string;
}

const TYPES: readonly AnswerType[] = [
  { question: /\b(?:what|which) ports?\b/, value: /\bports?\b|:\d{2,5}\b/, subject: 'The port' },
  { question: /\b(?:what|which) (?:version|tag)\b/, value: /version|\d\.\d|\w:\w| runs? /, subject: 'The version' },
  {
    question: /^(?:since )?when\b|\bhow (?:long|old)\b/,
    value: /\d:\d\d|\d{4}-\d\d|\d ?(?:ms|s|min|h|d|second|minute|hour|day|week|month)s?\b|\b(?:every|now)\b/,
    subject: 'The time',
  },
  {
    question: /\bhow (?:big|large|much (?:data|space|storage))\b/,
    value: /\d ?(?:[kKMGT]i?)?B\b|\d bytes/,
    subject: 'The size',
  },
  {
    question: /\b(?:how|getting|nearly) full\b|\b(?:room|space) (?:is )?left\b/,
    value: /%|\b(?:free|full|left)\b/,
    subject: 'The free space',
  },
  { question: /\bwhy\b.*\b(?:slow|sluggish)\b/, value: /%|\bslow/, subject: 'The cause' },
];
/** Matches an answer that already states that there is no such value. */
const DENIAL = /\b(?:unknown|no|not|none|never|nothing|nobody|0)\b/i;

/** Returns a sentence that names the value that the answer lacks, or the empty string if it lacks none. */
export function missingFrom(answer: string, question: string): string {
  const missing = TYPES.find((type) => type.question.test(question) && !type.value.test(answer));
  return missing === undefined || DENIAL.test(answer) ? '' : `${missing.subject} is unknown.`;
}
