/** The packages and files that one node should have, and how it differs from that. */
import * as z from 'zod';
import { APPLY_LIMITS as LIMITS } from './limits.ts';

export const digest = z.string().regex(/^[0-9a-f]{64}$/);
/** The name of a Debian package. It may not end with a minus, because apt would then remove the package. */
export const packageName = z
  .string()
  .regex(/^[a-z0-9][a-z0-9+.-]{0,63}(?<!-)$/, { error: 'expected the name of a Debian package' });
/**
 * An absolute path that an apply file may write. Temporary folders are refused, because the systemd unit that writes
 * the file has a private /tmp.
 */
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

/**
 * The packages and file contents that a node installs after approval. Only the manifest's digest is in the mesh log;
 * `salt` keeps other nodes from testing guesses against that digest.
 */
export const manifestSchema = machineState.extend({
  salt: z.string(),
  files: z
    .array(wantedFile.extend({ content: z.base64(), newMode: mode, restart: z.array(unitName) }))
    .max(LIMITS.filesMax),
});
export type Manifest = z.infer<typeof manifestSchema>;
