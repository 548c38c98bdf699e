/** The risks that the owner has accepted, which `status` no longer reports. */
import { unpack } from '#agent/platform/codec/payload.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';

/** The store key prefix of accepted risks. The problem's code follows it, and the value lists the accepted `risks`. */
export const ACCEPTED_KEYS = 'approved/accepted/';

export function acceptedRisks({ store }: Pick<Platform, 'store'>, code: string): readonly unknown[] {
  const entry = store.raw.local.get(`status/${ACCEPTED_KEYS}${code}`);
  const risks = entry && unpack(entry.value);
  return Array.isArray(risks) ? risks : [];
}

export function acceptance(code: string): Remedy {
  return remedy('dismisses', `status accept ${code}`, ['status.accept', { code }], { role: 'admin-key' });
}
