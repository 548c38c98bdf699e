/** Limits of the trust score. */
import { DAY, MINUTE } from '#core/time/time.ts';

export const TRUST_LIMITS = {
  /** The length of a slot (τ), the interval in which trust credit is earned. */
  slotMs: MINUTE,
  /** The most time credit that one slot can earn. */
  slotMsMax: 1.5 * MINUTE,
  /** The most frames in one slot that earn trust credit. */
  slotFramesMax: 8,
  /** The multiple of their scale at which trust credits are capped, so that long-standing trust can still be lost. */
  capScales: 4,
  /** Half-life of debt, in credited time. */
  debtHalfLifeMs: 7 * DAY,
  /** The longest absence that costs no trust. */
  absenceGraceMs: 7 * DAY,
  /** Half-life of credits during absence beyond the grace period. */
  absenceHalfLifeMs: 30 * DAY,
  /** The most events in one trust history; beyond this limit the older half is folded into a summary. */
  historyEventsMax: 512,
  /** The most characters of the reason that is kept with a break. */
  whyCharactersMax: 160,
} as const;
