/** Chooses the nodes that may read a secret, and collects their public keys. */
import type { Platform } from '#agent/platform/feature.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Reader } from '#agent/lib/secrets/schemas.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { errors } from './errors.ts';

interface Choice {
  readonly nodes: readonly NodeView[];
  /**
   * Whether the user named these nodes explicitly. A node that is named in an approved command may read the secret even
   * without enough earned trust.
   */
  readonly areNamed: boolean;
  /** The public keys found in stored secrets, which are used for nodes that are offline. */
  readonly known: readonly Reader[];
}

export async function collectReaders(
  { node, members, rpc }: Platform,
  { nodes, areNamed, known }: Choice,
): Promise<(Reader & { name: string })[]> {
  const isStrict = node.policy().rights === 'strict';
  const isAllowed = async ({ self, access }: NodeView): Promise<boolean> => {
    if (access?.remote === true) return areNamed && access.rights.own;
    if (access?.rights.receivesSecrets === true || (areNamed && !isStrict && access?.rights.host === true)) return true;
    if (!self) return false;
    // A node does not know the trust that it has earned with other nodes, so it asks a peer.
    const peer = members.online().find((other) => !other.self && !isRemote(other));
    return peer === undefined
      ? members.list().filter((other) => !isRemote(other)).length === 1
      : (await rpc.call(peer.aid, 'secrets.key', {})).trustsCaller;
  };
  const allowed = await Promise.all(nodes.map(isAllowed));
  const refused = nodes.filter((_, index) => allowed[index] !== true).map(({ name }) => name);
  if (refused.length > 0)
    throw new Fault(errors.secretNotReadable, `not trusted with secrets yet: ${refused.join(', ')}`, {
      next:
        areNamed || isStrict
          ? inTerminal(`See \`robonet trust ${refused[0] ?? ''}\`.`)
          : `Allow them this secret by name: ${nodes.map(({ name }) => `--on ${name}`).join(' ')}`,
    });
  return Promise.all(
    nodes.map(async ({ aid, name }) => {
      try {
        return { aid, name, key: (await rpc.call(aid, 'secrets.key', {})).key };
      } catch (error) {
        const key = known.find((reader) => reader.aid === aid)?.key;
        if (key !== undefined) return { aid, name, key };
        throw new Fault(errors.secretNotReadable, `${name} did not give its key: ${messageOf(error)}`, {
          next: advise`A node must be online for its first secret. ${inTerminal('Start it, or name the others with --on.')}`,
        });
      }
    }),
  );
}
