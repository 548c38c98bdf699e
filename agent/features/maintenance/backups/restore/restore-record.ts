/** Records the outcome of a whole restore in the mesh, so that `status` reports an incomplete restore. */
import type { AgentClient } from '#agent/api/client.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { printable } from '#core/terminal/table.ts';
import type { LastRestore } from '../model/schemas.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import { SERVICE } from '../state/manifest.ts';
import { ifUnsupported } from '#agent/platform/calls/older-agents.ts';

export function isSuccessor(client: AgentClient): Promise<boolean> {
  return client.call('backups.last-restore', {}).then((last) => last?.isSuccessor === true, ifUnsupported(false));
}

/**
 * Records the restore's outcome for `status`. A failure to record is only printed, because files can be restored
 * without a quorum or an admin.
 */
export async function recordRestore(
  client: AgentClient,
  result: Omit<LastRestore, 'more'>,
  { output }: WorkContext,
): Promise<void> {
  const rank = (title: string): number => Number(!title.startsWith(`${SERVICE} `));
  const titles = result.missing.toSorted((a, b) => rank(a) - rank(b));
  const missing = titles.slice(0, LIMITS.missingNamesMax).map((title) => title.slice(0, 100));
  try {
    await client.call('backups.record-restore', {
      ...result,
      missing,
      more: titles.length - missing.length,
    });
  } catch (error) {
    if (result.isFinished) output.note(printable(`\`robonet status\` will not show this result: ${messageOf(error)}`));
  }
}
