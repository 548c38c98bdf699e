/** Lets an app's hold postpone the orderly move of its volumes (docs/internals/holds.md). */
import { interruptionByMove } from '#agent/features/cluster/holds/public/interruptions.ts';
import type { Postponement } from '#agent/features/cluster/holds/public/schemas.ts';
import type { LocalSet } from '../sets/local-set.ts';

/**
 * Returns the hold that postpones a move of these volumes, or null. An app that does not run here, or has lost a
 * device, has no work to protect, so its move is a failover.
 */
export async function postponementOfMove({ parts, workload, self }: LocalSet): Promise<Postponement | null> {
  const { platform } = parts;
  const mayBeWorking = await platform.workloads.services.inspect(workload).then(
    (running) => running !== undefined && running.withheld === undefined,
    // The app may run although it cannot be inspected, so its holds decide.
    () => true,
  );
  if (!mayBeWorking) return null;
  const holds = await platform.use('holds');
  return holds.check(self, interruptionByMove(workload));
}
