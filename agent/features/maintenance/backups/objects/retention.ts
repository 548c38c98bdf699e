/**
 * The file store's retention settings in a backup. Changing them needs the voters' approval, so a restore only prints
 * the commands.
 */
import { quoteWord } from '#core/terminal/quoting.ts';
import type { AgentClient } from '#agent/api/client.ts';
import { patient } from '#agent/features/storage/objects/public/transfer.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import type { Generation } from '../model/generations.ts';

type Retention = Generation['retention'];

/** Returns how long the file store keeps old versions. */
export function retentionOf(client: AgentClient, context: WorkContext): Promise<NonNullable<Retention>> {
  return client.call('objects.retention', {}, patient(context)).then(({ keepMs, folders }) => ({ keepMs, folders }));
}

/**
 * Returns a line, with the command that restores it, for each retention setting that differs from the backup. `only` is
 * the file or folder that is restored, or empty for all.
 */
export function retentionChanges(saved: Retention, current: NonNullable<Retention>, only: string): string[] {
  if (saved === undefined) return [];
  const line = (where: string, was: number, is: number, command: string): string[] =>
    was === is
      ? []
      : [
          `old versions ${where} are kept for ${formatLimit(is)}, and for ${formatLimit(was)} in the backup; to restore that, run \`robonet ${command} ${formatLimit(was)}\``,
        ];
  return [
    ...line('in the store', saved.keepMs, current.keepMs, 'config set objects.keep'),
    ...saved.folders
      .filter(({ folder }) => only === '' || only.split('/')[0] === folder)
      .flatMap(({ folder, keepMs }) => {
        const now = current.folders.find((each) => each.folder === folder)?.keepMs ?? current.keepMs;
        return line(`in ${folder}/`, keepMs, now, `store retention ${quoteWord(folder)}`);
      }),
  ];
}
