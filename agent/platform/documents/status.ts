/** JSON output schemas for what features add to `robonet status`. */
import * as z from 'zod';
import { count, text } from './shared.ts';

export const overviewItem = z.strictObject({
  name: text,
  value: count,
  text,
  lines: z
    .array(text)
    .optional()
    .describe('detail lines; if present, `text` gets a line of its own, and `--verbose` prints these lines instead'),
});

export const serviceAvailability = z.strictObject({
  service: text,
  survives: z.array(text).describe('names of the nodes of which any one may fail'),
  text: text.describe("the description that is printed after the service's name"),
  reason: text.optional().describe('why it stops if its own node fails'),
});
