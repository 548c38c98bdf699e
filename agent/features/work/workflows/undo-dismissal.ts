import { isDeepStrictEqual } from 'node:util';
import type { Reversal, RevertedKey } from '#agent/platform/contract/revert.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { statusRecord } from './public/records.ts';

export function reversalOf(_: Platform, { earlier, current }: RevertedKey): Reversal {
  if (earlier === null || current === null) return { value: current };
  const before = statusRecord.parse(earlier);
  const now = statusRecord.parse(current);
  const hasRunSince = !isDeepStrictEqual(before.last, now.last);
  if (hasRunSince || before.told === null || now.told !== null) return { value: current };
  return { action: 'show it again', value: { ...now, told: before.told } };
}
