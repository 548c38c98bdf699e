import { recordIfUnsigned } from '#agent/features/cluster/members/public/unsigned-admissions.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Touch } from '#agent/platform/contract/effects.ts';

export function start(platform: Platform): Service<'access'> {
  const { node, members } = platform;
  return {
    touches: {
      'access.verify': (input, { principal }) => verificationOf(platform, members.find(input.node), principal),
    },
    api: {
      'access.verify': async ({ node: reference, dryRun }, { principal }) => {
        const { aid, name, fingerprint, access } = members.find(reference);
        const isChange = access?.admission !== 'verified';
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

/**
 * Requires an admin for verifying a node, unless it is already verified or was invited through the caller's node. Only
 * a ban reverts a verification, and `sentinel undo` bans only machines that joined through the suspect node.
 */
function verificationOf({ node }: Platform, { aid, name, access }: NodeView, by: Principal): readonly Touch[] {
  const wasInvitedByCaller = node.credentials.admittedThrough(by.node, 0).members.some((member) => member.aid === aid);
  if (access?.admission === 'verified' || wasInvitedByCaller) return [];
  const right = { action: `confirm that the machine ${name} is yours`, detail: `its identity is ${aid}` };
  return [{ kind: 'admin', action: 'verify it', reason: `${name} was not invited through this node`, right }];
}
