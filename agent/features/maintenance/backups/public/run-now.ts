/** Runs a scheduled backup now, for a command or a button. */
import type { ClientOptions } from '#agent/api/client.ts';
import { followOperation } from '#agent/features/cluster/operations/public/client.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { OperationView } from '#agent/platform/operations/view.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { type ScheduledRunResult, scheduledRunResult } from './backup-kinds.ts';

/** The longest wait for a queued run to start. The scheduler looks for a queued run every ten seconds. */
const QUEUED_MS_MAX = MINUTE;

interface Options {
  readonly drill: boolean;
  readonly progress: (text: string) => void;
  /** Aborting this signal ends the wait, but not the backup run. */
  readonly signal?: AbortSignal;
}

/**
 * Starts the scheduled backup, and waits for its result. Returns a string with the cause and the next step if there is
 * no result.
 */
export async function runNow(
  api: ApiCaller<ClientOptions>,
  { host: node, path }: { readonly host: string; readonly path: string },
  { drill, progress, signal }: Options,
): Promise<ScheduledRunResult | string> {
  const follow = (operation: Pick<OperationView, 'id' | 'node'>): Promise<OperationView> =>
    followOperation(api, operation, {
      signal,
      onEvent: ({ text }) => {
        if (text) progress(text);
      },
      onState: () => undefined,
      onRequest: () => Promise.resolve(),
    });
  // A run in progress has already listed the file store, so a new run must follow it.
  const { operation: current } = await api.call('backups.run', { node, path, dryRun: true });
  // The node queues the new run, because the client may be gone when the current run ends.
  let { operation } = await api.call('backups.run', { node, path, drill });
  if (operation === undefined) return 'it has begun, but cannot be followed. The list of backups will show its result.';
  if (operation.id === current?.id) {
    progress('waiting for the run that is under way');
    operation = await runAfter(api, await follow(operation), signal);
    if (operation === undefined) return 'it has not begun after the run that was under way. Run it again.';
  }
  progress(`backing up to ${path}`);
  const { state, result, error } = await follow(operation);
  if (state !== 'done')
    return error === null ? 'it was cancelled, or is stuck. Run it again.' : `${error.message}. ${error.next}`;
  const run = scheduledRunResult.parse(result);
  return drill && run.drills === undefined
    ? 'another run came first, and the drill follows it. See its result in a while.'
    : run;
}

async function runAfter(
  api: ApiCaller<ClientOptions>,
  { kind, title, node, startedAt }: OperationView,
  signal: AbortSignal | undefined,
): Promise<OperationView | undefined> {
  for (let waitedMs = 0; waitedMs < QUEUED_MS_MAX; waitedMs += SECOND) {
    const all = await api.call('operations.list', {});
    const next = all.find(
      (each) => each.kind === kind && each.title === title && each.node === node && each.startedAt > startedAt,
    );
    if (next !== undefined) return next;
    await systemClock.sleep(SECOND, { signal });
  }
  return undefined;
}
