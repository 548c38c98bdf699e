/** Names the S3 records for `sentinel undo`. */
import type { Reversal, RevertedKey } from '#agent/platform/contract/revert.ts';
import type { Platform } from '#agent/platform/feature.ts';

export function reversalOf(_platform: Platform, { key }: RevertedKey): Reversal {
  const name = /^named-keys\/(.*)/.exec(key)?.[1];
  return name === undefined ? { name: "the mesh's credentials", action: 'restore them' } : { name };
}
