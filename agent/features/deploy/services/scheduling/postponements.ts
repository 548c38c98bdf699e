/**
 * Checks a node's holds before the leader updates or moves its replica, so that a node with a hold keeps no other node
 * waiting.
 */
import { interruptionByMove, interruptionByRemoval } from '#agent/features/cluster/holds/public/interruptions.ts';
import type { Interruption } from '#agent/features/cluster/holds/public/schemas.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Parts } from '../cluster/parts.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { ReplicaStatus } from '../public/schemas.ts';
import type { PlacedReplica, Placement } from '../records/records.ts';

interface Postponed {
  readonly interruption: Interruption;
  /** The monotonic time at which the node's holds are checked again. */
  readonly dueAt: number;
}

/** Whether each node has postponed the change of its replica, by node. */
export type Verdicts = Map<string, boolean>;

/**
 * Returns the replica reassigned to the version that still runs, if its node found a hold only after it was given an
 * update, as when the download took long. That frees its stage for another node. A pin and the undo of a failed version
 * are not reverted.
 */
export function withoutPostponedUpdate(
  replica: PlacedReplica,
  status: ReplicaStatus | undefined,
  { versions, failed, pinned }: Placement,
): PlacedReplica {
  const { node, undone } = replica;
  const version = status?.wait?.reason === 'hold' ? status.runningVersion : undefined;
  if (version === undefined || !Object.hasOwn(versions, version)) return replica;
  const mustGo = failed.includes(version) || undone?.version === version || pinned?.[node] !== undefined;
  return mustGo ? replica : { node, version, ...(undone && { undone }) };
}

/** A removal counts as a move, because the node does not check its holds for either. */
const isMove = (name: string, { what }: Interruption): boolean =>
  [interruptionByMove(name), interruptionByRemoval(name)].some((each) => each.what === what);

export class Postponements {
  readonly #parts: Parts;
  /** The postponed changes, by service and then by node. */
  readonly #known = new Map<string, Map<string, Postponed>>();
  /** By service and node, the monotonic time until which the node's permission for a move counts. */
  readonly #movableUntil = new Map<string, Map<string, number>>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /**
   * Checks the holds of the nodes in `wanted`, and adds the results to `verdicts`. The nodes that postponed earlier are
   * checked together with them, because the planner would otherwise find them one stage at a time. Removals have no
   * stages, so a removal that is not in `wanted` has been cancelled.
   */
  async ask(name: string, wanted: ReadonlyMap<string, Interruption>, verdicts: Verdicts): Promise<void> {
    const known = this.#known.get(name) ?? new Map<string, Postponed>();
    this.#known.set(name, known);
    const earlier = Array.from(known, ([node, { interruption }]) => [node, interruption] as const).filter(
      ([, { what }]) => what !== interruptionByRemoval(name).what,
    );
    const requests = [...new Map([...earlier, ...wanted])].filter(([node]) => !verdicts.has(node));
    const responses = requests.map(([node, interruption]) => this.#refresh(name, known, node, interruption));
    await Promise.race([Promise.all(responses), systemClock.sleep(LIMITS.responseMsMax, { ref: false })]);
    for (const [node, interruption] of requests) {
      // Without a response an update goes ahead, because the node checks its holds again. A move waits, because the
      // node does not.
      const lacksPermission = isMove(name, interruption) && !this.#mayMove(name, node);
      verdicts.set(node, known.has(node) || lacksPermission);
    }
  }

  /**
   * Discards what is known about a service's postponements. Call this when it has no change that a node could postpone.
   */
  forget(name: string): void {
    this.#known.delete(name);
    this.#movableUntil.delete(name);
  }

  #mayMove(name: string, node: string): boolean {
    const until = this.#movableUntil.get(name)?.get(node) ?? -Infinity;
    return systemClock.mono() <= until || !this.#parts.nodes.isOnline(node);
  }

  async #refresh(name: string, known: Map<string, Postponed>, node: string, interruption: Interruption): Promise<void> {
    const { platform, nodes } = this.#parts;
    const last = known.get(node);
    const isSame =
      last?.interruption.what === interruption.what && last.interruption.isUnattended === interruption.isUnattended;
    if (isSame && systemClock.mono() < last.dueAt) return;
    const postponement = await platform
      .use('holds')
      .then((holds) => holds.check(node, interruption))
      .catch(() => undefined);
    if (postponement === null && isMove(name, interruption)) {
      // A response that comes too late for this round must stay valid until the end of the next round.
      const until = systemClock.mono() + LIMITS.scheduleMs + 2 * LIMITS.responseMsMax;
      this.#movableUntil.set(name, new Map(this.#movableUntil.get(name)).set(node, until));
    }
    if (postponement === null || !nodes.isOnline(node)) known.delete(node);
    else if (postponement !== undefined) {
      const pauseMsMin = isRemote(nodes.find(node)) ? LIMITS.remoteResponseMsMax : 0;
      known.set(node, { interruption, dueAt: systemClock.mono() + Math.max(postponement.retryMs, pauseMsMin) });
    }
  }
}
