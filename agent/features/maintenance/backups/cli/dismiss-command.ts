import { clientFor } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { describeRestore, subjectOf } from '../public/restore.ts';

/** Runs `--dismiss`, which ends the reports on stopped restores, and `--cancel`, which also ends running restores. */
export async function dismiss(invocation: Invocation, context: VerbContext): Promise<number> {
  const client = clientFor(invocation);
  const app = invocation.text('app');
  const last = app === undefined && invocation.flag('dismiss') ? await client.call('backups.last-restore', {}) : null;
  const all = await client.call('backups.restores', {});
  const ended = all
    .filter(({ request }) => app === undefined || subjectOf(request) === app)
    .filter(({ failure }) => failure !== null || invocation.flag('cancel'));
  const steps = [
    ...ended.map(({ request }) => `end ${describeRestore(request)}`),
    ...(last === null ? [] : [`stop reporting on the restore from ${last.from}`]),
  ];
  const run = async (): Promise<undefined> => {
    for (const { id, request } of ended) {
      await client.call('backups.cancel-restore', { id });
      context.output.line(printable(`ended ${describeRestore(request)}; what it has restored stays`));
    }
    if (last !== null) await client.call('backups.record-restore', { ...last, isFinished: true, missing: [], more: 0 });
    context.output.document('store-transfer', { done: [], unchanged: [], failed: [] });
    if (ended.length === 0)
      context.output.line(
        invocation.flag('cancel') ? 'no such restore is running' : '`robonet status` reports no incomplete restore',
      );
  };
  return runLocalChange({ method: 'objects.restore', plan: { steps }, run }, invocation, context);
}
