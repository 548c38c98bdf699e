/** Signs requests with the invoking user's operator key. */
import type { AgentClient } from '#agent/api/client.ts';
import { isUnsupportedByPeer } from '#agent/platform/calls/older-agents.ts';
import { hex } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { ClientContext } from '#agent/platform/contract/work-context.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { encodeEndorsement, type Endorsement, endorsementMessage } from '#mesh/approvals/endorsement.ts';
import { decodeRequestEntry, hasEncryptedArgs, type Order } from '#mesh/approvals/request.ts';
import { formatPublicKey, loadOperatorKey, operatorSigner } from '#mesh/driver/operator-key.ts';
import type { Signer } from '#mesh/driver/operator/signer.ts';
import { describeOrder } from './intent.ts';

export interface Admin {
  readonly name: string;
  /** Returns a signer for the admin's key. May prompt for the key's passphrase. */
  unlock(): Promise<Signer>;
}

/**
 * Returns the invoking user if their key belongs to an admin of this mesh, and otherwise null. An unusable key file is
 * reported and gives null; approval at the voters still works.
 */
export async function currentAdmin(client: AgentClient, { output, env }: ClientContext): Promise<Admin | null> {
  try {
    const key = loadOperatorKey(env)?.key;
    if (key === undefined) return null;
    const operator = (await client.call('approvals.operators', {})).find(
      (each) => each.key === formatPublicKey(key.publicKey),
    );
    return operator?.role === 'admin' ? { name: operator.name, unlock: () => operatorSigner(env) } : null;
  } catch (error) {
    if (isFault(error, ERROR_CODE.operatorKeyUnavailable)) output.note(`Not signing: ${error.message}.`);
    else if (!isFault(error, ERROR_CODE.meshVersionTooOld)) throw error;
    return null;
  }
}

/** Returns the name under which a change is recorded: the admin's operator name, or else the local user's. */
export async function nameOfCaller(client: AgentClient, context: ClientContext): Promise<string> {
  return (
    (await currentAdmin(client, context))?.name ?? (context.env['SUDO_USER'] || context.env['USER'] || 'a local user')
  );
}

/**
 * Signs the confirmation or cancellation of a request as `admin`. Throws unless `isIntended` accepts the order that the
 * signature would cover; it also gets a summary that does not rely on the agent. With `denialReason`, even an empty one,
 * a cancellation is a denial, of which the requester is told.
 */
export async function sign(
  client: Pick<AgentClient, 'call' | 'remote'>,
  admin: Admin,
  action: Endorsement['action'],
  request: string,
  isIntended: (order: Order, text: string) => boolean,
  denialReason?: string,
): Promise<void> {
  const { entry, transaction } = await client.call('approvals.entry', { request });
  const decoded = decodeRequestEntry(createNodeCrypto(), new Uint8Array(Buffer.from(entry, 'base64url')));
  if (decoded === undefined || hex(decoded.request.id) !== request)
    throw new Fault(ERROR_CODE.requestDiffersFromCommand, 'the agent returned a different request to sign');
  if (action === 'confirm' && hasEncryptedArgs(decoded.order))
    throw new Fault(
      ERROR_CODE.requestDiffersFromCommand,
      'this node cannot decrypt the request, so it cannot show what you would sign',
      {
        next: 'Approve it on a node of the main site.',
      },
    );
  const { digest, meshId } = decoded.request;
  const expectedMesh = (await client.remote())?.meshId ?? (await client.call('status', {})).mesh?.id;
  if (hex(meshId) !== expectedMesh)
    throw new Fault(ERROR_CODE.requestDiffersFromCommand, 'the request to sign belongs to another mesh');
  const text = describeOrder(
    decoded.order,
    transaction === undefined ? undefined : Buffer.from(transaction, 'base64url'),
  );
  if (!isIntended(decoded.order, text))
    throw new Fault(ERROR_CODE.requestDiffersFromCommand, `the request to sign is not what you asked for: ${text}`);
  const signer = await admin.unlock();
  const endorsement = encodeEndorsement({
    action,
    digest,
    key: signer.publicKey,
    signature: await signer.sign(endorsementMessage(action, digest)),
  });
  const input = { endorsement: Buffer.from(endorsement).toString('base64url') };
  const denial = denialReason === undefined ? {} : { denial: { request, reason: denialReason } };
  await client.call('approvals.endorse', { ...input, ...denial }).catch((error: unknown) => {
    // An older agent takes only the cancellation.
    if (denialReason === undefined || !isUnsupportedByPeer(error)) throw error;
    return client.call('approvals.endorse', input);
  });
}
