/** Limits of a support bundle. */
import { MINUTE } from '#core/time/time.ts';

export const SUPPORT_LIMITS = {
  /** The most lines of each agent's log, and of the timeline, in a support bundle. The newest lines are kept. */
  linesMax: 500,
  /** The most characters in one section of a support bundle. The beginning of a longer section is cut. */
  sectionCharactersMax: 60_000,
  /** The most sections of a support bundle that are read from one node. */
  sectionsMax: 32,
  /** The number of nodes from which a support bundle is collected at one time. */
  parallelNodes: 8,
  /** How long a node may stay silent before the bundle goes on without it. */
  silenceMs: MINUTE,
} as const;
