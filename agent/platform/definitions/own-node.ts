import { Fault } from '#core/errors/fault.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { USE_ADMIN_KEY } from '#agent/platform/definitions/protected-services.ts';
import type { Platform } from '#agent/platform/feature.ts';

/** The check of the safeguard `own-node`. `action` completes "only an admin may … of NODE". */
export function requireOwnNode({ members, authority }: Platform, node: string, by: Principal, action: string): void {
  const { self, name } = members.find(node);
  if (self || authority.actsAsAdmin(by)) return;
  throw new Fault('RN-MESH-131', `only an admin may ${action} of ${name} from another node`, {
    next: `${USE_ADMIN_KEY} On ${name} itself, it needs no key.`,
  });
}
