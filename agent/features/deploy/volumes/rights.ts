/** Who may read, replace and move the volumes of a protected service. */
import type { Principal } from '#agent/platform/contract/principal.ts';
import {
  checkReservation,
  isProtected,
  onlyAdmins,
  protect,
  USE_ADMIN_KEY,
} from '#agent/platform/definitions/protected-services.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Parts } from './parts.ts';
import { serviceName } from './records.ts';
import { find } from './views.ts';

const serviceOf = (parts: Parts, reference: string): string =>
  reference.includes('/') ? (reference.split('/')[0] ?? '') : find(parts, reference).service;

/** A scheduled backup acts as the agent. */
export function checkRights(
  parts: Parts,
  reference: string,
  principal: Principal,
  action: 'export' | 'replace' | 'move' | 'dismiss a loss in',
): void {
  if (principal.isManager === true) checkReservation(parts.platform, serviceOf(parts, reference), principal);
  if (principal.kind === 'agent' || parts.platform.authority.actsAsAdmin(principal)) return;
  const service = serviceOf(parts, reference);
  if (isProtected(parts.platform, service)) throw onlyAdmins(service, `${action} its volumes`, principal);
}

/** For every service, because a local volume has no snapshot for an undo. */
export function checkMayDeleteFiles({ platform }: Parts, principal: Principal): void {
  if (!platform.authority.actsAsAdmin(principal))
    throw new Fault('RN-MESH-131', 'only an admin may delete a file of a volume', { next: USE_ADMIN_KEY });
}

/** Call it before the import. Otherwise any member could read an admin's data by starting a service of that name. */
export async function protectImport(parts: Parts, reference: string, principal: Principal): Promise<void> {
  if (!parts.platform.authority.isAdmin(principal)) return;
  const service = serviceName.safeParse(serviceOf(parts, reference)).data;
  if (service !== undefined) await protect(parts.platform, service);
}
