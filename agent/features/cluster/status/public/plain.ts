/** A problem in the owner's words, for alerts. Pure. */
import type { Plain } from '#agent/platform/health/health.ts';

export const plainText = ({ headline, data, step }: Plain): string => `${headline} ${data} ${step ?? ''}`.trim();
