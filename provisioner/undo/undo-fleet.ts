import { ERROR_CODE } from '#core/errors/error-code.ts';
import { inParallel } from '#provisioner/fleet/fleet.ts';
import type { HostOutcome } from '#provisioner/fleet/outcome.ts';

/** Undoes all hosts. A voter that could not leave is tried again at the end, when the members that needed its vote may be gone. */
export async function undoFleet<Host>(
  hosts: readonly Host[],
  parallel: number,
  undo: (host: Host) => Promise<HostOutcome>,
): Promise<readonly HostOutcome[]> {
  const first = await inParallel(hosts, parallel, async (host) => ({ host, outcome: await undo(host) }));
  const anyLeft = first.some(({ outcome }) => outcome.kind === 'undone');
  return await inParallel(first, 1, async ({ host, outcome }) =>
    anyLeft && outcome.kind === 'failed' && outcome.fault.code === ERROR_CODE.voterCannotLeave
      ? await undo(host)
      : outcome,
  );
}
