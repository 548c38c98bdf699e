/** Restores a catalogue together with its stored copy, for `sentinel undo`. */
import { restorePurged } from '#agent/features/storage/objects/public/restore-purged.ts';
import type { Reversal, RevertedKey } from '#agent/platform/contract/revert.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { objectOf, record } from './library.ts';

export async function reversalOf(platform: Platform, { earlier, dryRun }: RevertedKey): Promise<Reversal> {
  const objects = await (await platform.use('objects')).open();
  if (earlier !== null) await restorePurged(objects, objectOf(record.parse(earlier)), dryRun);
  return {};
}
