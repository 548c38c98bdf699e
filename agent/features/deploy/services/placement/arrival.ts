/**
 * A service with volumes that crashes on the node to which it has just moved tries the other nodes that have its data.
 * The scheduler records where it crashed, and the holder hands the volumes over with every write. Pure.
 */
import type { ObservedReplica, Plan } from './plan.ts';

/**
 * The state of a service on a new node. It exists from a move of the volumes until the replica has passed its
 * probation.
 */
interface Arrival {
  /** The version that was healthy on an earlier node. */
  readonly version: string;
  /**
   * The nodes on which the service has crashed. It is not sent to them again, so it stays on the last node that it
   * tries.
   */
  readonly crashedOn: readonly string[];
}

/**
 * Returns the arrival state after one step of the scheduler. `before` is the service's only replica as the scheduler
 * observed it, and `planned` is the outcome of the step.
 */
export function nextArrival(
  arrival: Arrival | undefined,
  before: ObservedReplica | undefined,
  planned: Plan,
): Arrival | undefined {
  const [after] = planned.replicas;
  const version = after?.version ?? before?.version ?? arrival?.version;
  if (version === undefined || !planned.proven.includes(version)) return undefined;
  const present = arrival?.version === version ? arrival : undefined;
  // Only the owner moves a service to a node where it has crashed, and that node then gets another try.
  const crashedElsewhere = present?.crashedOn.filter((node) => node !== after?.node) ?? [];
  if (before === undefined) return present && { version, crashedOn: crashedElsewhere };
  if (before.node !== after?.node) return { version, crashedOn: crashedElsewhere };
  if (present === undefined || before.version !== version) return undefined;
  if (before.condition === 'looping') return { version, crashedOn: [...crashedElsewhere, before.node] };
  if (before.condition !== 'stable') return present;
  return before.earlyFailures === undefined ? undefined : { version, crashedOn: crashedElsewhere };
}
