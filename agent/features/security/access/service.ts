import { recordIfUnsigned } from '#agent/features/cluster/members/public/unsigned-admissions.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { USE_ADMIN_KEY } from '#agent/platform/definitions/protected-services.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { Fault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

export function start(platform: Platform): Service<'access'> {
  const { node, members } = platform;
  return {
    api: {
      'access.verify': async ({ node: reference, dryRun }, { principal }) => {
        const member = members.find(reference);
        const { aid, name, fingerprint, access } = member;
        const isChange = access?.admission !== 'verified';
        if (isChange) checkRights(platform, member, principal);
        if (dryRun === true) return { aid, name, fingerprint };
        const verified = await node.verify(aid);
        if (isChange) await recordIfUnsigned(platform, principal, aid);
        return verified;
      },
      'access.allow': ({ node: reference, grants }) => node.grant(reference, grants),
      'access.policy': ({ rights }) => node.setRightsPolicy(rights),
    },
  };
}

/** Only a ban reverts a verification, and `sentinel undo` bans only machines that joined through the suspect. */
function checkRights({ authority, node }: Platform, { aid, name }: NodeView, by: Principal): void {
  if (authority.actsAsAdmin(by)) return;
  if (node.credentials.admittedThrough(by.node, 0).members.some((member) => member.aid === aid)) return;
  throw new Fault('RN-MESH-131', `only an admin, or the node that invited ${name}, may verify it`, {
    next: USE_ADMIN_KEY,
  });
}
