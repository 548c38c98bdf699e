import * as z from 'zod';
import { logLevels } from '#core/log/log.ts';
import { LOG_LIMITS as LIMITS } from './limits.ts';

export const level = z.enum(logLevels);

export const line = z.object({
  at: z.number(),
  aid: z.string(),
  node: z.string().max(80),
  run: z.string().max(16).describe('differs for each start of the agent'),
  sequence: z.int(),
  level,
  code: z.string().max(64).nullable().describe('of an event'),
  text: z.string().max(LIMITS.lineCharactersMax),
});

export type Line = z.output<typeof line>;
