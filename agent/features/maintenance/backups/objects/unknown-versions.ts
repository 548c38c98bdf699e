import type { AgentClient } from '#agent/api/client.ts';
import { batchesOf } from '#agent/platform/control/concurrency.ts';
import { patient } from '#agent/features/storage/objects/public/transfer.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { VERSIONS_PER_CALL } from '../model/schemas.ts';
import type { Entry } from '../model/generations.ts';

/** Returns the versions that the file store has no record of, not even of their purge. */
export async function unknownVersions(
  client: AgentClient,
  entries: readonly Entry[],
  context: WorkContext,
): Promise<Set<string>> {
  const unknown = new Set<string>();
  for (const batch of batchesOf(entries, VERSIONS_PER_CALL))
    for (const version of await client.call(
      'backups.unknown-versions',
      { versions: batch.map((entry) => entry.version) },
      patient(context),
    ))
      unknown.add(version);
  return unknown;
}
