/**
 * The manifest on a provisioned host lists what was created, so that undo removes exactly that. It is written as `begun` before anything is installed,
 * so an interrupted run can be undone too. Pure.
 */
import * as z from 'zod';
import { jsonOf } from '#core/bytes/json.ts';

const manifestSchema = z.object({
  v: z.literal(1),
  state: z.enum(['begun', 'complete']),
  /** The name under which the host was provisioned. */
  label: z.string().max(253),
  agentSha256: z.string().regex(/^[0-9a-f]{64}$/),
  meshId: z.string().max(128).nullable(),
  /** Absolute paths that did not exist before. */
  created: z.array(z.string().regex(/^\/[A-Za-z0-9._/-]+$/)).max(64),
  installedService: z.boolean(),
});

export type Manifest = z.infer<typeof manifestSchema>;

/** Parses a manifest. Returns null if the text is not a valid manifest. */
export function parseManifest(text: string): Manifest | null {
  const parsed = manifestSchema.safeParse(jsonOf(text));
  return parsed.success ? parsed.data : null;
}
