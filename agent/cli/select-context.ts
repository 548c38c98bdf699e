/** Decides which mesh a command goes to. */
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { createClient, SOCKET_PATH } from '#agent/api/client.ts';
import { findContext, LOCAL_CONTEXT, type MeshContext, readContexts } from '#mesh/driver/operator/contexts.ts';
import type { Environment } from '#mesh/driver/operator/user-folder.ts';

/**
 * Chooses the mesh for a command: the named context, else the one in use, else this computer's own mesh (returned as
 * undefined), else the newest context.
 */
export async function selectContext(named: string | undefined, env: Environment): Promise<MeshContext | undefined> {
  if (named === LOCAL_CONTEXT) return undefined;
  const saved = readContexts(env);
  const name = named ?? saved.current;
  if (name !== null) return name === LOCAL_CONTEXT ? undefined : findContext(saved, name);
  return (await hasOwnMesh()) ? undefined : saved.contexts.at(-1);
}

/**
 * Whether this computer's agent belongs to a mesh. A stopped agent counts, so that its commands never go to another
 * mesh by surprise.
 */
async function hasOwnMesh(): Promise<boolean> {
  if (!existsSync(dirname(SOCKET_PATH))) return false;
  const status = await createClient(SOCKET_PATH)
    .call('status', {})
    .catch(() => undefined);
  return status?.state !== 'unjoined';
}
