/** The first part of a drill's upload. The archives of the volumes follow it. */
import * as z from 'zod';
import { envelope } from '#agent/lib/secrets/schemas.ts';
import { serviceSpec } from './spec.ts';

export const drillCopy = z.object({
  spec: serviceSpec,
  /**
   * The backup's secret values by name, each encrypted for the nodes that may read that secret. Absent without the
   * recovery key.
   */
  secrets: z.record(z.string(), envelope).optional(),
});
export type DrillCopy = z.infer<typeof drillCopy>;

/**
 * Returns the label under which a secret is encrypted for a drill. No secret can have this name, so a stored secret
 * cannot be decrypted under it.
 */
export const drillLabel = (secret: string): string => `drill ${secret}`;
