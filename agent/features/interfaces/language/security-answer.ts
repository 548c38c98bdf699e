/** Answers a question about one part of the security scan, whose plan is the whole scan. Pure. */
import type { Row } from '#agent/features/work/queries/public/question.ts';
import type { Conclusion } from '#agent/features/work/workflows/public/plans/conclusion.ts';
import { listOf } from '#agent/platform/contract/answers.ts';

interface Part {
  readonly question: RegExp;
  /** The pattern that selects this part's rows by their `finding` column. */
  readonly findings: RegExp;
  readonly label: string;
}

const PARTS: readonly Part[] = [
  { question: /\b(?:root|password) log-?in|\bssh setting/, findings: /^SSH setting$/, label: 'weak SSH settings' },
  {
    question: /(?<!root |password )\b(?:log(?:ged|ging)?|break|get)[ -]?in(?:s|to)?\b|\bintru/,
    findings: /^failed logins$/,
    label: 'failed logins of the last day',
  },
  { question: /\bkeys?\b/, findings: /^SSH key$/, label: 'notable SSH keys' },
  { question: /\baccounts?\b/, findings: /^(?:account|password of|group member)$/, label: 'notable accounts' },
  { question: /\bsudo/, findings: /^sudo rule$/, label: 'notable sudo rules' },
  { question: /\bsetuid\b/, findings: /^setuid file$/, label: 'notable setuid files' },
  { question: /\bworld-writable\b/, findings: /^file that all/, label: 'world-writable files' },
];
const NAMED_MAX = 3;

/** Returns one sentence of findings for each part of the security scan that the question names. */
export function securityLeads(sentence: string, { answered }: Conclusion): readonly string[] {
  const nodes = answered.find(({ question }) => question === 'security')?.answers ?? [];
  const asked = nodes.length === 0 ? [] : PARTS.filter(({ question }) => question.test(sentence.toLowerCase()));
  return asked.map(({ findings, label }) => {
    const isAsked = (row: Row): boolean => findings.test(String(row['finding']));
    const found = nodes.flatMap(({ name, rows }) =>
      rows.filter(isAsked).map(({ count, what }) => `${String(count ?? what)} on ${name}`),
    );
    return found.length === 0
      ? `The scan found no record of ${label} on ${listOf(nodes.map(({ name }) => name))}.`
      : `The scan found ${label}: ${listOf(found, NAMED_MAX)}.`;
  });
}
