/**
 * The X25519 key to which a backup's secrets are sealed. The mesh has the public key, and the owner has the private
 * key.
 */
import type { AgentClient } from '#agent/api/client.ts';
import type { RecoveryFile } from '#agent/features/storage/objects/public/recovery-file.ts';
import { patient } from '#agent/features/storage/objects/public/transfer.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';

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
