/** Bounds of taking a node out of service. */
import { SECOND } from '#core/time/time.ts';

export const DRAIN_LIMITS = {
  /** How often a node that is taken out of service looks what it still holds. */
  lookMs: SECOND,
  /** Tasks that it names to the others; of more they hear the number. */
  namedMax: 64,
  /** Characters of a command in that list; more are cut. */
  commandCharactersMax: 80,
  /** Results that are looked for at other nodes, or copied there, at one time. */
  copiesAtOnce: 16,
  /** A result that nobody wants who can be asked is offered again after so long. */
  retryMs: 3 * SECOND,
} as const;
