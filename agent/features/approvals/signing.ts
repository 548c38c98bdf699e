/** Signs requests with the invoking user's operator key. */
import type { AgentClient } from '#agent/api/client.ts';
import { hex } from '#core/bytes/bytes.ts';
import type { SignKey } from '#core/crypto/crypto.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { encodeEndorsement, type Endorsement, signEndorsement } from '#mesh/approvals/endorsement.ts';
import { decodeRequestEntry } from '#mesh/approvals/request.ts';
import { formatPublicKey, loadOperatorKey } from '#mesh/driver/operator-key.ts';

export interface Admin {
  readonly name: string;
  readonly key: SignKey;
}

/** The user, if their key is an admin's in this mesh. An unusable key file is reported, and approval at the voters still works. */
export async function currentAdmin(client: AgentClient, { output, env }: VerbContext): Promise<Admin | null> {
  try {
    const key = loadOperatorKey(env)?.key;
    if (key === undefined) return null;
    const operator = (await client.call('approvals.operators', {})).find((each) => each.key === formatPublicKey(key.publicKey));
    return operator?.role === 'admin' ? { name: operator.name, key } : null;
  } catch (error) {
    if (isFault(error, 'RN-MESH-130')) output.note(`Not signing: ${error.message}.`);
    else if (!predatesOperators(error)) throw error;
    return null;
  }
}

/** The running agent lacks the method, or the mesh is still at version 1. */
export function predatesOperators(error: unknown): boolean {
  return isFault(error, 'RN-AGENT-008') || isFault(error, 'RN-MESH-110');
}

export async function sign(client: AgentClient, { key }: Admin, action: Endorsement['action'], request: string): Promise<void> {
  const crypto = createNodeCrypto();
  const { entry } = await client.call('approvals.entry', { request });
  const decoded = decodeRequestEntry(crypto, new Uint8Array(Buffer.from(entry, 'base64url')))?.request;
  if (decoded === undefined || hex(decoded.id) !== request) throw new Fault('RN-AGENT-009', 'the agent returned a different request to sign');
  const endorsement = Buffer.from(encodeEndorsement(signEndorsement(crypto, key, action, decoded.digest))).toString('base64url');
  await client.call('approvals.endorse', { endorsement });
}
