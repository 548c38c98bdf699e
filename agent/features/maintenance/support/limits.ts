/** Limits of a support bundle. */
import { MINUTE } from '#core/time/time.ts';

export const SUPPORT_LIMITS = {
  /** The newest lines of each agent's log, and of the timeline. */
  linesMax: 500,
  /** Of one section; its beginning is cut. */
  sectionCharactersMax: 60_000,
  /** Sections that are read from one node. */
  sectionsMax: 32,
  /** Nodes that are asked at one time. */
  parallelNodes: 8,
  /** How long a node may stay silent before the bundle goes on without it. */
  silenceMs: MINUTE,
} as const;
