/** Names the results of backups for `sentinel undo`. */
import * as z from 'zod';
import type { Reversal, RevertedKey } from '#agent/platform/contract/revert.ts';
import type { Platform } from '#agent/platform/feature.ts';

export function reversalOf(_platform: Platform, { earlier, current }: RevertedKey): Reversal {
  return { name: z.object({ path: z.string() }).parse(earlier ?? current).path };
}
