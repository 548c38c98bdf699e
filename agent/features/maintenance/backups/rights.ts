/** Who may change the backups of protected services, and what the mesh reports about them. */
import type { Principal } from '#agent/platform/contract/principal.ts';
import { isProtected, onlyAdmins, protectedServices } from '#agent/platform/definitions/protected-services.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Destination, Outcome } from './contract.ts';

/** A scheduled run acts as the agent. */
const isTrusted = ({ authority }: Platform, by: Principal): boolean => by.kind === 'agent' || authority.actsAsAdmin(by);

/** `action` completes "only an admin may". */
export function checkApps(platform: Platform, apps: readonly string[], by: Principal, action: string): void {
  const app = apps.find((name) => isProtected(platform, name));
  if (app !== undefined && !isTrusted(platform, by)) throw onlyAdmins(app, action, by);
}

/** A scheduled backup covers every service. */
export function checkBackup(platform: Platform, backup: Destination | undefined, by: Principal, verb: string): void {
  if (backup === undefined) return;
  const apps = backup.schedule === null ? (backup.lastGood?.apps ?? []) : protectedServices(platform);
  checkApps(platform, apps, by, `${verb} its backup in ${backup.path}`);
}

/** Anyone may report a failure, but only a trusted caller that a protected service is backed up. */
export function acceptedOutcome(
  platform: Platform,
  backup: Destination | undefined,
  outcome: Outcome,
  by: Principal,
): Outcome {
  if (!('good' in outcome) || isTrusted(platform, by)) return outcome;
  checkBackup(platform, backup, by, 'record');
  return { good: { ...outcome.good, apps: outcome.good.apps?.filter((name) => !isProtected(platform, name)) } };
}
