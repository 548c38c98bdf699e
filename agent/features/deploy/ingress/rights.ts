/** Decides which changes of published names need an admin. */
import type { Provided } from '#agent/platform/contract/contract.ts';
import type { Touch } from '#agent/platform/contract/effects.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { protectedServices } from '#agent/platform/definitions/protected-services.ts';
import type { Platform, Touches } from '#agent/platform/feature.ts';
import type { Right } from '#core/errors/lacking-rights.ts';
import { certificateSecret } from './public/publication.ts';
import type { Directory } from './directory.ts';

const because = (right: Right, reason: string): Touch => ({ kind: 'admin', action: 'do this', reason, right });

export function touchesOf(platform: Platform, directory: Directory, secrets: Provided['secrets']): Touches<'ingress'> {
  const { node, members } = platform;
  const ofName = async (name: string, by: Principal, right: Right): Promise<readonly Touch[]> => {
    const added = (await directory.added.get(name))?.value;
    if (added !== undefined) {
      const { author } = added;
      // The signature cannot be verified once its node has been removed. A false author would only restrict the name.
      const isAdmins = author.key !== undefined && node.credentials.operator(author.key)?.role === 'admin';
      const isAnotherVoters = author.node !== by.node && members.get(author.node)?.voter === true;
      if (isAdmins || isAnotherVoters) return [because(right, `${author.name} added ${name}.local`)];
    }
    return secrets.readers(certificateSecret(name)).length > 0
      ? [because(right, `${name}.local has a certificate`)]
      : [];
  };
  return {
    'ingress.add': async ({ name, port, on }, { principal }) => {
      const right = {
        action: `give the name ${name}.local to port ${port} of ${on.join(', ') || members.self().name}`,
      };
      // A process or a container on the host's network can listen on ports that its definition does not list.
      const mayExpose = protectedServices(platform).length > 0;
      return [
        ...(await ofName(name, principal, right)),
        ...(mayExpose ? [because(right, 'a name could open a port of a protected service')] : []),
      ];
    },
    'ingress.remove': ({ name }, { principal }) => ofName(name, principal, { action: `remove the name ${name}.local` }),
  };
}
