import * as z from 'zod';

const confidence = z.number().min(0).max(1);

export const transcript = z.object({
  text: z.string().max(2_000),
  confidence: confidence.describe('1 from engines that report none'),
  prefixConfidence: confidence.describe("of the grammar's prefix"),
  free: z
    .object({
      text: z.string().max(2_000),
      confidence,
      alternatives: z.array(z.string().max(2_000)).max(10).optional().describe('the next best ones'),
    })
    .optional()
    .describe("the best sequence of the grammar's words in any order"),
});
export type Transcript = z.output<typeof transcript>;
