import type { Reversal, RevertedKey } from '#agent/platform/contract/revert.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { placement } from './records.ts';
import { isDeepStrictEqual } from 'node:util';

export function reversalOf(_: Platform, { earlier, current }: RevertedKey): Reversal {
  if (earlier === null || current === null) return { value: current };
  const before = placement.parse(earlier);
  const now = placement.parse(current);
  const dismissed = now.dismissed.filter((node) => before.dismissed.includes(node));
  const { pinned = {}, stoppedOn = [] } = before;
  if (!isDeepStrictEqual([pinned, stoppedOn], [now.pinned ?? {}, now.stoppedOn ?? []]))
    return {
      action: 'return its pinned and stopped nodes',
      value: { ...(current as object), dismissed, pinned, stoppedOn },
    };
  if (dismissed.length === now.dismissed.length) return { value: current };
  return { action: 'show it again', value: { ...now, dismissed } };
}
