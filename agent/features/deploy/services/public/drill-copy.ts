/** The first part of a drill's upload. The archives of the volumes follow it. */
import * as z from 'zod';
import { envelope } from '#agent/lib/secrets/schemas.ts';
import { serviceSpec } from './spec.ts';

export const drillCopy = z.object({
  spec: serviceSpec,
  /** By name, the backup's values, sealed to the nodes that may read each secret. Absent without the recovery key. */
  secrets: z.record(z.string(), envelope).optional(),
});
export type DrillCopy = z.infer<typeof drillCopy>;

/** No secret can have this name, so a stored envelope does not open under it. */
export const drillLabel = (secret: string): string => `drill ${secret}`;
