/**
 * The rights of a manager that release 0.3 paired. Its record lacks `isConfirmed`, and only `ui confirm` sets that,
 * because a migration would grant rights that no admin has given.
 */
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';

/** Whether an unconfirmed manager may make this request. Release 0.3 let it change apps through the only voter. */
export function hadRight({ authority }: Platform, manager: Principal, apps: readonly string[]): boolean {
  return apps.length > 0 && authority.actsAsAdmin(manager);
}
