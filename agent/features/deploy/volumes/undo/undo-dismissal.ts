import type { Reversal, RevertedKey } from '#agent/platform/contract/revert.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { lossesOf } from '../model/describe.ts';
import { withLoss } from '../lease/lease.ts';
import { type VolumeSet, volumeSet } from '../public/records.ts';

export function reversalOf(_: Platform, { earlier, current }: RevertedKey): Reversal {
  if (earlier === null || current === null) return { value: current };
  const before = volumeSet.parse(earlier);
  const now = volumeSet.parse(current);
  const shown = lossesOf(now);
  const hidden = lossesOf(before).filter((loss) => !shown.some(({ since }) => since === loss.since));
  if (before.id !== now.id || hidden.length === 0) return { value: current };
  let value: VolumeSet = { ...now, loss: null, earlierLosses: [] };
  for (const loss of [...hidden, ...shown]) value = withLoss(value, loss);
  return { action: 'show it again', value };
}
