/** The `volumes` field of a service. */
import * as z from 'zod';

const VOLUMES_MAX = 32;
const WINDOW_RANGE = { error: 'expected a window from 2s to 15m' };

export const volumeWindowMs = z.int().min(2_000, WINDOW_RANGE).max(900_000, WINDOW_RANGE);

const volumeName = z
  .string()
  .regex(/^[a-zA-Z0-9][\w.-]{0,63}$/, { error: 'expected at most 64 letters, digits, dots, dashes and underscores' });

export const volumesSpec = z
  .record(
    volumeName,
    z.strictObject({
      copies: z
        .int()
        .min(1)
        .max(3)
        .optional()
        .describe('nodes that keep it, 3 by default; with 1 the service stays on its node'),
      windowMs: volumeWindowMs
        .optional()
        .describe('a change is copied within this time, even if that exceeds the write budget of a card'),
    }),
  )
  .refine((volumes) => Object.keys(volumes).length <= VOLUMES_MAX, {
    error: `expected at most ${String(VOLUMES_MAX)} volumes`,
  })
  .describe('folders that follow the service, by name');
