/** The format of a permit: approved rights for one command on one node (docs/internals/authority.md#permits). */
import * as z from 'zod';
import { HOUR } from '#core/time/time.ts';

/** The prefix of the permits' keys within the approvals feature. A permit's id follows it. */
export const PERMIT_KEYS = 'approved/permits/';

export const PERMIT_LIMITS = {
  /** How long after its approval the store deletes a permit. A call that has begun may take longer. */
  validityMs: HOUR,
  /** The most rights in one permit. */
  rightsMax: 64,
  /** The longest text of a right. An approver must be able to read all of it. */
  charactersMax: 4_000,
} as const;

const text = z.string().max(PERMIT_LIMITS.charactersMax);
export const rights = z.array(z.object({ action: text, detail: text.optional() })).max(PERMIT_LIMITS.rightsMax);

export const permit = z.object({
  /** The identity of the only node whose calls it covers. */
  node: z.string(),
  rights: rights.min(1),
  /** The digest of the only changing call that it covers. Null if its rights are complete. */
  call: z.string().nullable(),
});
export type Permit = z.output<typeof permit>;
