import type { JsonOf } from '#agent/platform/documents/shared.ts';
import type { scheduleDraft } from './outputs.ts';

/** The preview of a schedule. */
export type Draft = JsonOf<typeof scheduleDraft>;

export function isScheduleName(name: string): boolean {
  return /^schedule-[0-9a-f]{16}$/.test(name);
}

/** The name prefix of the workflows that `robonet auto-update` saves. */
export const AUTO_UPDATE_PREFIX = 'auto-update-';
