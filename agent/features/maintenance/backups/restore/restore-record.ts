/** Records in the mesh what `status` must report after a restore: that it is incomplete, or that it met damage. */
import { itemWords } from '#mesh/approvals/secret-titles.ts';
import type { AgentClient } from '#agent/api/client.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { printable } from '#core/terminal/table.ts';
import type { LastRestore } from '../model/schemas.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import type { RestoreReport } from '../public/restore.ts';
import { isDamageText } from '../storage/errors.ts';
import { placeOf } from '../target/target.ts';
import { SERVICE } from '../state/manifest.ts';

export function isSuccessor(client: AgentClient): Promise<boolean> {
  return client.call('backups.last-restore', {}).then((last) => last?.isSuccessor === true);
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

/** Records the damage among a restore's failures for `status`. A failure to record is only printed. */
export async function recordDamage(
  client: AgentClient,
  from: string,
  failed: RestoreReport['failed'],
  { output }: WorkContext,
): Promise<void> {
  const [first, ...others] = failed.filter(({ error }) => isDamageText(error));
  if (first === undefined) return;
  const text = `${itemWords(first.name)} (${first.error})${others.length > 0 ? `, and ${others.length} more` : ''}`;
  try {
    await client.call('backups.record-damage', { ...(await placeOf(client, from)), text });
  } catch (error) {
    output.note(printable(`\`robonet status\` will not show this damage: ${messageOf(error)}`));
  }
}
