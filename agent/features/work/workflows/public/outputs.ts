/** The schema of the output of `schedule-draft`. The agent imports only its type. */
import * as z from 'zod';
import { count, flag, name, text, wall } from '#agent/platform/documents/shared.ts';

export const scheduleDraft = z.strictObject({
  nextAt: wall,
  targets: z.array(name).describe('the nodes that it selects now'),
  risk: text.describe('the risk class of its action; `none` for a query'),
  needed: count.nullable().describe('approvals for each run; null for a query, or with too few voters'),
  voters: count,
  asksOthers: flag.describe('another node must approve each run'),
});
