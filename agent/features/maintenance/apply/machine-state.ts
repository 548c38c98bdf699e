/** The packages and files that one node should have, and how it differs from that. */
import * as z from 'zod';
import { APPLY_LIMITS as LIMITS } from './limits.ts';

export const digest = z.string().regex(/^[0-9a-f]{64}$/);
/** apt would remove a package whose name ends with a minus. */
export const packageName = z
  .string()
  .regex(/^[a-z0-9][a-z0-9+.-]{0,63}(?<!-)$/, { error: 'expected the name of a Debian package' });
/** The unit that writes a file has a /tmp of its own. */
export const filePath = z
  .string()
  .max(300)
  .regex(/^(?!\/(?:tmp|var\/tmp|proc|sys|dev)\/)(?:\/(?!\.{1,2}(?:\/|$))[^/\\\p{Cc}]+)+$/u);
const mode = z.string().regex(/^0[0-7]{3}$/);

export const wantedFile = z.object({
  path: filePath,
  digest,
  mode: mode.optional(),
  owner: z
    .string()
    .regex(/^\w[\w.-]{0,31}(?::\w[\w.-]{0,31})?$/)
    .optional(),
});
export type WantedFile = z.infer<typeof wantedFile>;
export const unitName = z.string().regex(/^\w[\w:.@-]{0,127}$/);

export const machineState = z.object({
  packages: z.array(packageName).max(LIMITS.packagesMax),
  files: z.array(wantedFile).max(LIMITS.filesMax),
});
export interface MachineState {
  readonly packages: readonly string[];
  readonly files: readonly WantedFile[];
}

export const machineDifference = z.object({
  missing: z.array(z.string()).describe('packages'),
  files: z
    .array(z.object({ path: z.string(), exists: z.boolean().optional().describe('only an admin is told') }))
    .describe('those that must be written'),
  obstacles: z.array(z.string()).describe('why they cannot be'),
});
export type MachineDifference = z.infer<typeof machineDifference>;

/** What a node is given after approval. Only its digest is in the log; `salt` keeps other members from testing guesses against that. */
export const manifestSchema = machineState.extend({
  salt: z.string(),
  files: z
    .array(wantedFile.extend({ content: z.base64(), newMode: mode, restart: z.array(unitName) }))
    .max(LIMITS.filesMax),
});
export type Manifest = z.infer<typeof manifestSchema>;
