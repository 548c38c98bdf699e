/** Compares a scan with the previous one. Pure. */
import * as z from 'zod';
import { QUESTION_LIMITS as LIMITS } from '#agent/features/work/queries/public/limits.ts';
import { RISKS, type Row } from '#agent/features/work/queries/public/question.ts';
import { momentWords } from '#agent/platform/contract/answers.ts';
import type { Finding } from './finding.ts';

const change = z.object({ kind: z.enum(['new', 'changed']), since: z.number(), foundAt: z.number() });
export const scanRecord = z.object({
  at: z.number(),
  findings: z.record(
    z.string(),
    z.object({
      digest: z.string(),
      change: change.optional(),
      /** When a scan first found the item in its present state. Set only for a high-risk finding. */
      highRiskSince: z.number().optional(),
    }),
  ),
});
export type ScanRecord = z.infer<typeof scanRecord>;

const keyOf = ({ finding, what }: Finding): string => `${finding} ${what}`;

/**
 * Returns the record of a scan, in which each finding is marked if it is new or changed since `previous`. A mark is
 * kept for `changeReportedMs`, so that one person's scan does not hide a change from the next person.
 */
export function recordOf(findings: readonly Finding[], previous: ScanRecord | undefined, now: number): ScanRecord {
  const changeOf = (finding: Finding): z.infer<typeof change> | undefined => {
    if (previous === undefined || finding.risk === 'none') return undefined;
    const before = previous.findings[keyOf(finding)];
    if (before?.digest !== (finding.digest ?? ''))
      return { kind: before === undefined ? 'new' : 'changed', since: previous.at, foundAt: now };
    return now - (before.change?.foundAt ?? now) < LIMITS.changeReportedMs ? before.change : undefined;
  };
  const highRiskSince = (finding: Finding): number | undefined => {
    if (finding.risk !== 'high' || (finding.warning ?? changeOf(finding)) === undefined) return undefined;
    const before = previous?.findings[keyOf(finding)];
    return before?.digest === (finding.digest ?? '') ? (before.highRiskSince ?? now) : now;
  };
  return {
    at: now,
    findings: Object.fromEntries(
      findings.map((finding) => [
        keyOf(finding),
        { digest: finding.digest ?? '', change: changeOf(finding), highRiskSince: highRiskSince(finding) },
      ]),
    ),
  };
}

/** Returns the findings as rows. The highest risk is first, because a long answer is truncated at its end. */
export function rowsOf(findings: readonly Finding[], record: ScanRecord): readonly Row[] {
  const rows = [...new Map(findings.map((one) => [keyOf(one), one]))].flatMap(
    ([key, { finding, what, count = null, risk, warning, isLocal }]) => {
      const changed = record.findings[key]?.change;
      const reason =
        [warning, changed && `${changed.kind} since the scan of ${momentWords(changed.since)}`]
          .filter(Boolean)
          .join('; ') || null;
      if (reason === null && isLocal === true) return [];
      return [{ finding, what, count, risk: reason !== null || risk === 'none' ? risk : null, reason }];
    },
  );
  const rankOf = ({ risk }: (typeof rows)[number]): number => RISKS.indexOf(risk ?? 'none');
  return rows.sort((a, b) => rankOf(a) - rankOf(b));
}
