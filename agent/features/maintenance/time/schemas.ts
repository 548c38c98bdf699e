import * as z from 'zod';

export const source = z
  .enum(['server', 'admin', 'mesh', 'battery', 'none', 'jumped'])
  .describe('what has last set or confirmed it since the boot; `jumped`: another program has changed it');
export type Source = z.infer<typeof source>;

export const reading = z.object({
  wall: z.number().describe('milliseconds since 1970'),
  boot: z.string().max(64).describe('differs after each boot'),
  uptimeMs: z.number(),
  source,
  canBeSet: z.boolean().describe('false in a container, and without systemd'),
});
export type Reading = z.infer<typeof reading>;

export const nodeTime = z.object({
  node: z.string(),
  aid: z.string(),
  clock: reading.nullable().describe('at the moment of the response'),
  error: z.string().nullable().describe('why `clock` is null'),
});
export type NodeTime = z.infer<typeof nodeTime>;

/**
 * A node's new time, given as the time at which its boot began, so that it stays right however late or often it is
 * applied.
 */
export const clockSetting = z.object({ node: z.string(), boot: z.string(), bootedAt: z.int() });
export type ClockSetting = z.infer<typeof clockSetting>;
