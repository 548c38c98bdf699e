/** Has a schedule run now, for a command or a button. */
import type { ClientOptions } from '#agent/api/client.ts';
import { followOperation } from '#agent/features/cluster/operations/public/client.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { OperationView } from '#agent/platform/operations/view.ts';
import { type ScheduledRunResult, scheduledRunResult } from './backup-kinds.ts';

interface Options {
  readonly drill: boolean;
  readonly progress: (text: string) => void;
  /** Ends the wait, but not the run. */
  readonly signal?: AbortSignal;
}

/** A string says why there is no result, with the next step. */
export async function runNow(
  api: ApiCaller<ClientOptions>,
  { host: node, path }: { readonly host: string; readonly path: string },
  { drill, progress, signal }: Options,
): Promise<ScheduledRunResult | string> {
  const follow = (operation: Pick<OperationView, 'id' | 'node'>): Promise<OperationView> =>
    followOperation(api, operation, {
      signal,
      onEvent: ({ text }) => void (text && progress(text)),
      onState: () => undefined,
      onRequest: () => Promise.resolve(),
    });
  // A run that is under way has listed the store already.
  const { operation: current } = await api.call('backups.run', { node, path, dryRun: true });
  if (current !== undefined) {
    progress('waiting for the run that is under way');
    await follow(current);
  }
  const { operation } = await api.call('backups.run', { node, path, drill });
  if (operation === undefined)
    return 'it has begun on a node with an older agent, and cannot be followed. The list of backups will show its result.';
  progress(`backing up to ${path}`);
  const { state, result, error } = await follow(operation);
  if (state !== 'done')
    return error === null ? 'it was cancelled, or is stuck. Run it again.' : `${error.message}. ${error.next}`;
  const run = scheduledRunResult.parse(result);
  return drill && run.drills === undefined
    ? 'another run came first, and the drill follows it. See its result in a while.'
    : run;
}
