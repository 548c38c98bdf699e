/** What a node tells the others about its own health. */
import * as z from 'zod';
import type { Problem } from '#agent/platform/health/health.ts';

const TEXT_MAX = 1000;
export const SEVERITIES = ['critical', 'warning', 'notice'] as const;

const problem = z.object({
  code: z.string().max(64),
  severity: z.enum(SEVERITIES).catch('warning'),
  text: z.string().max(TEXT_MAX),
  next: z.string().max(TEXT_MAX),
  scope: z.literal('mesh').optional().catch(undefined),
  trustsClock: z.boolean().optional(),
  subject: z.string().max(TEXT_MAX).optional(),
});

export const healthReport = z.object({
  problems: z.array(problem),
  /** Problems that did not fit, which are the least severe. */
  omitted: z.int().min(0),
  /** Null under an accelerated clock. */
  wall: z.number().nullable(),
  uptimeMs: z.number(),
  /** The longest known uninterrupted run of an always-on node. */
  meshUptimeMs: z.number(),
  /** Members to which it has no working link. */
  unreached: z.array(z.string().max(80)).max(16).optional(),
  /** How the agent's previous run as a member ended. After a power cut or crash, `at` is the time of its last write. */
  previousRun: z.object({ isClean: z.boolean(), at: z.number() }).nullable(),
});

export type HealthReport = Omit<z.output<typeof healthReport>, 'problems'> & { readonly problems: readonly Problem[] };

export const worstFirst = (a: Pick<Problem, 'severity'>, b: Pick<Problem, 'severity'>): number =>
  SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity);

/** Keeps the worst problems that fit in `bytesMax`. */
export function fitted(report: HealthReport, bytesMax: number): z.input<typeof healthReport> {
  const problems: Problem[] = [];
  let left = bytesMax;
  for (const { code, severity, text, next, scope, trustsClock, subject } of report.problems.toSorted(worstFirst)) {
    const cut = {
      code,
      severity,
      text: text.slice(0, TEXT_MAX),
      next: next.slice(0, TEXT_MAX),
      scope,
      trustsClock,
      subject: subject?.slice(0, TEXT_MAX),
    };
    left -= Buffer.byteLength(JSON.stringify(cut));
    if (left < 0) break;
    problems.push(cut);
  }
  return { ...report, problems, omitted: report.problems.length - problems.length };
}
