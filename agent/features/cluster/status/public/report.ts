/** What a node tells the others about its own health. */
import * as z from 'zod';
import type { Problem } from '#agent/platform/health/health.ts';
import { remedySchema } from '#agent/platform/health/remedy-schema.ts';

const TEXT_MAX = 1000;
const WITNESSED_SHARE_MAX = 0.6;
export const SEVERITIES = ['critical', 'warning', 'notice'] as const;

export const OBLIGATION_STATES = ['met', 'pending', 'unknown', 'failed'] as const;

const words = z.array(z.string()).readonly();

const sentence = z.string().max(TEXT_MAX).optional();
/** A time or duration in milliseconds, up to the year 9999. */
const time = z.number().min(0).max(2.5e14);
const spare = z.union([
  z.object({
    kind: z.literal('copy'),
    node: z.string().max(TEXT_MAX),
    at: time,
    behindMs: time.optional(),
    isIncomplete: z.boolean().optional(),
  }),
  z.object({ kind: z.enum(['backup', 'none']) }),
]);

const problem = z.object({
  code: z.string().max(64),
  severity: z.enum(SEVERITIES).catch('warning'),
  text: z.string().max(TEXT_MAX),
  next: z.string().max(TEXT_MAX),
  scope: z.literal('mesh').optional().catch(undefined),
  trustsClock: z.boolean().optional(),
  subject: z.string().max(TEXT_MAX).optional(),
  service: z.string().optional(),
  summary: z.string().optional(),
  explains: words.optional(),
  dependsOn: words.optional(),
  waitsForCause: z.boolean().optional(),
  risks: words.optional(),
  isUnreachable: z.boolean().optional(),
  isOutage: z.boolean().optional(),
  spare: spare.optional().catch(undefined),
  title: sentence.catch(undefined),
  plain: z.object({ headline: sentence, data: sentence, step: sentence }).optional().catch(undefined),
  inTerminal: words.optional().catch(undefined),
  remedies: z.array(remedySchema).readonly().optional().catch(undefined),
});

export const healthReport = z.object({
  problems: z.array(problem),
  /**
   * The states of the obligations that this node is responsible for confirming, by fact. Absent if they do not fit.
   */
  witnessed: z.record(z.string(), z.enum(OBLIGATION_STATES).catch('unknown')).optional(),
  /** The number of problems that did not fit into the report. They are the least severe. */
  omitted: z.int().min(0),
  /** The node's wall-clock time, or null under an accelerated clock. */
  wall: z.number().nullable(),
  uptimeMs: z.number(),
  /** The longest known uninterrupted run of an always-on node. */
  meshUptimeMs: z.number(),
  /** The IDs of the nodes to which this node has no working direct link. */
  unreached: z.array(z.string().max(80)).max(16).optional(),
  /** How the agent's previous run as a member ended. After a power cut or crash, `at` is the time of its last write. */
  previousRun: z.object({ isClean: z.boolean(), at: z.number() }).nullable(),
});

export type HealthReport = Omit<z.output<typeof healthReport>, 'problems'> & { readonly problems: readonly Problem[] };

export const worstFirst = (a: Pick<Problem, 'severity'>, b: Pick<Problem, 'severity'>): number =>
  SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity);

/**
 * Returns the report with the worst problems that fit in `bytesMax`. Mesh-wide problems that the caller reports itself
 * (`knownCodes`) come last, and do not count as omitted.
 */
export function fitted(
  report: HealthReport,
  bytesMax: number,
  knownCodes: readonly string[] = [],
): z.input<typeof healthReport> {
  const bytesOf = (value: unknown): number => Buffer.byteLength(JSON.stringify(value ?? null));
  const isKnown = ({ scope, code }: Problem): boolean => scope === 'mesh' && knownCodes.includes(code);
  const witnessed = bytesOf(report.witnessed) <= bytesMax * WITNESSED_SHARE_MAX ? report.witnessed : undefined;
  const news = report.problems.filter((each) => !isKnown(each)).sort(worstFirst);
  const problems: Problem[] = [];
  let left = bytesMax - bytesOf(witnessed);
  for (const { text, next, subject, ...rest } of [...news, ...report.problems.filter(isKnown)]) {
    const cut = {
      ...rest,
      text: text.slice(0, TEXT_MAX),
      next: next.slice(0, TEXT_MAX),
      subject: subject?.slice(0, TEXT_MAX),
    };
    left -= bytesOf(cut);
    if (left < 0) break;
    problems.push(cut);
  }
  return { ...report, witnessed, problems, omitted: Math.max(0, news.length - problems.length) };
}

export const expectedAbsences = z.array(
  z.object({
    node: z.string(),
    aid: z.string(),
    forMs: z.number().describe('a longer absence is reported'),
    awayMs: z.number().nullable().describe('null while it is online'),
  }),
);
