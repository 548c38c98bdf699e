/** The step of a whole restore that keeps the owner's recovery key valid. */
import type { AgentClient } from '#agent/api/client.ts';
import { INHERITANCE, RECOVERY_KEY } from '../model/keys.ts';
import type { OpenBackup } from '../target/open-backup.ts';
import { chooseState } from './restore-choice.ts';
import type { Approve, Planned } from './restore-plan.ts';
import { savedItem } from '../state/manifest.ts';

export const RECOVERY_ITEM = savedItem.parse({ kind: 'recovery', name: 'key', value: null });

/**
 * Plans the step in which the mesh adopts the backup's key. Returns a string with the explanation if the mesh keeps its
 * own key, and undefined if there is nothing to do.
 */
export async function planInheritance(
  client: AgentClient,
  { folder, keys }: OpenBackup,
  recoveryKey: string | null,
  approve: Approve,
): Promise<Planned | string | undefined> {
  const own = await client.call('backups.recovery-key', {});
  const writers = (await chooseState(folder, undefined, undefined, []))?.manifest.lineage ?? [''];
  const keepsOwn =
    'This mesh keeps its own recovery key. The key of this backup will NOT open later backups; see `robonet backup key`.';
  if (own.lineage === undefined) return keepsOwn;
  const hasKey = (await client.call('backups.key', {})) === keys.storeKey;
  if (!hasKey && (own.key !== null || (await client.call('backups.list', {})).length > 0)) return keepsOwn;

  const isLastWriter = writers.at(-1) === own.lineage.at(-1) || writers.at(-1) === '';
  const isHeir = hasKey && (isLastWriter || own.lineage.length > writers.length);
  const input = {
    key: keys.storeKey,
    recoveryKey: own.key === null ? recoveryKey : null,
    formerMeshes: isHeir ? own.lineage.slice(0, -1) : writers,
  };
  if (isHeir && input.recoveryKey === null) return undefined;
  const step = {
    notes: [
      'this mesh TAKES OVER the backup, and the mesh that made it can no longer write to it (--trial avoids that)',
    ],
    writes: [
      { key: `backups/${INHERITANCE}`, value: { formerMeshes: input.formerMeshes }, except: ['sealedKey', 'rotation'] },
      ...(input.recoveryKey === null ? [] : [{ key: `backups/${RECOVERY_KEY}`, value: input.recoveryKey }]),
    ],
    apply: () => client.call('backups.inherit', input).then(({ request }) => approve(request)),
  };
  return { item: RECOVERY_ITEM, step, isLast: false };
}
