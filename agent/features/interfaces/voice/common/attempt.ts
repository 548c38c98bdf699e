import * as z from 'zod';
import { userName } from './settings.ts';

/** An audit entry for a change that someone asked for by voice or switch, with its outcome. */
export const attempt = z.object({
  user: userName,
  change: z.string().max(500),
  outcome: z.enum(['confirmed', 'cancelled', 'timed-out', 'challenge-failed', 'guest-refused']),
});
export type Attempt = z.output<typeof attempt>;
