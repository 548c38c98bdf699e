/**
 * The X25519 key to which a backup's secrets are sealed. The mesh has the public key, and the owner has the private
 * key.
 */
import { createPrivateKey, type KeyObject } from 'node:crypto';
import type { AgentClient } from '#agent/api/client.ts';
import type { RecoveryFile } from '#agent/features/storage/objects/public/recovery-file.ts';
import { patient } from '#agent/features/storage/objects/public/transfer.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';

/** What precedes the 32 bytes of an X25519 key in PKCS #8 (RFC 8410). */
const PKCS8_PREFIX = '302e020100300506032b656e04220420';

export const ROTATION_EFFECT =
  'Each backup begins anew in a subfolder, and needs room for a second full copy. Its earlier generations stay until you delete them, and only the old recovery key opens them, so keep that too.';

export function privateKeyOf(digits: string): KeyObject {
  return createPrivateKey({ key: Buffer.from(PKCS8_PREFIX + digits, 'hex'), format: 'der', type: 'pkcs8' });
}

export function keyOfBackups(client: AgentClient, context: WorkContext): Promise<string> {
  return client.call('backups.key', {}, patient(context));
}

/**
 * Returns the mesh's backup key alone, without secrets keys or credentials. A node's own runs use it, because they read
 * none of root's files.
 */
export async function keysOfMesh(client: AgentClient, context: WorkContext): Promise<RecoveryFile> {
  return { storeKey: await keyOfBackups(client, context), secretsKeys: [], targets: {} };
}
