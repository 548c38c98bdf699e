/** Limits of the trust score. */
import { DAY, MINUTE } from '#core/time/time.ts';

export const TRUST_LIMITS = {
  /** τ: the interval in which credit is earned. */
  slotMs: MINUTE,
  /** Most time that one slot can count for. */
  slotMsMax: 1.5 * MINUTE,
  /** Frames of one slot that count; more earn nothing. */
  slotFramesMax: 8,
  /** Credits are capped at this multiple of their scale, so that long-standing trust can still be lost. */
  capScales: 4,
  /** Half-life of debt, in credited time. */
  debtHalfLifeMs: 7 * DAY,
  /** Absence that costs no trust. */
  absenceGraceMs: 7 * DAY,
  /** Half-life of credits during absence beyond the grace period. */
  absenceHalfLifeMs: 30 * DAY,
  /** Events of one history; above it the older half is folded into the base. */
  historyEventsMax: 512,
  /** Characters of the reason kept with a break. */
  whyCharactersMax: 160,
} as const;
