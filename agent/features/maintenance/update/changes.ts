/** The changes behind `update start` and `update --finalize`. */
import { methodChange, type Outcome, type Runner } from '#agent/platform/changes/change.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import { pushEverywhere } from './everywhere-change.ts';
import { UPDATE_MS_MAX } from './public/limits.ts';
import { cancelUpdate, followChannel } from './public/schedule-changes.ts';
import type { UpdateStatus } from './public/schemas.ts';
import { startUpdate } from './public/start-change.ts';
import { statusLines } from './status-lines.ts';

const POLL_MS = 2 * SECOND;

/** The change `startUpdate` for a client that waits until the rollout has ended. */
export const startAndFollow = {
  ...startUpdate,
  async run(...[resolved, context]: Parameters<typeof startUpdate.run>): Promise<Outcome<UpdateStatus>> {
    await startUpdate.run(resolved, context);
    if (!resolved.isNeeded) return outcomeOf(await context.api.call('update.status', {}));
    context.output.note('The mesh goes on after Ctrl-C. `robonet update cancel` stops it.');
    const status = await waitForRollout(context);
    if (status.rollout?.state !== 'incomplete')
      return { ...outcomeOf(status), hasFailed: status.rollout?.state !== 'done' };
    const behind = status.nodes.filter(({ state }) => state !== 'current');
    return { ...outcomeOf(status), skipped: behind.map(({ name }) => `${name} does not have the release yet.`) };
  },
};

export const finalizeMesh = methodChange({
  method: 'update.finalize',
  summary: 'Raise the mesh version, which ends the rollback window.',
  steps: ({ from, to }) =>
    from === to ? [] : [`raise the mesh from version ${from} to ${to}, which ends the rollback window`],
  outcome: ({ from, to }) => ({
    message:
      from === to
        ? `nothing to do: the mesh is at version ${from} already.`
        : `The mesh is at version ${to}; releases for version ${from} can no longer be installed.`,
  }),
});

export const changes = [startUpdate, cancelUpdate, followChannel, pushEverywhere, finalizeMesh];

function outcomeOf(status: UpdateStatus): Outcome<UpdateStatus> {
  const [message, ...details] = statusLines(status);
  return { message, details, result: status };
}

/**
 * Waits until the rollout has ended, and returns its status. Polls the status rather than the operation, which
 * the leader starts later, and again after each pause.
 */
async function waitForRollout({ api, output, signal }: Runner): Promise<UpdateStatus> {
  const told = new Set<string>();
  let answeredAt = systemClock.mono();
  for (;;) {
    await systemClock.sleep(POLL_MS, { signal });
    try {
      const status = await api.call('update.status', {});
      if (status.rollout?.state !== 'running') return status;
      answeredAt = systemClock.mono();
      for (const { name, detail } of status.nodes.filter((node) => node.detail !== '')) {
        const line = `${name}: ${detail}`;
        if (!told.has(line)) output.note(line);
        told.add(line);
      }
    } catch (error) {
      const mayBeRestarting = isFault(error) && systemClock.mono() - answeredAt < UPDATE_MS_MAX;
      if (!mayBeRestarting || signal.aborted) throw error;
    }
  }
}
