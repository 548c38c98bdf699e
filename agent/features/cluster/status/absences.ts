/** Probes the ports of offline members, so that `status` can tell a power cut from a failed agent or disk, and finds what only they have. */
import type { NodeView } from '#mesh/node/state/views.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { mayBeOnlyCopy } from '#agent/platform/workloads/holdings.ts';
import { type Millis, SECOND } from '#core/time/time.ts';
import { type Absence, isAsleep, isGone, UNKNOWN_COPIES } from './health/problems.ts';

const FRESH_MS = 5 * SECOND;
const HOLDINGS_MS_MAX = 600;

export class Absences {
  /** The result of the last `read`. */
  known: ReadonlyMap<string, Absence> = new Map();
  readonly #platform: Platform;
  #probes = new Map<string, { readonly at: Millis; readonly answer: Promise<Absence> }>();

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  /** Probes the offline nodes, and returns what is known of each, by node ID. Takes under a second. */
  async read(): Promise<ReadonlyMap<string, Absence>> {
    const { members, clock } = this.#platform;
    const now = clock.now().mono;
    this.#probes = new Map(
      members.list().flatMap((member) => {
        const { aid, address, self, liveness } = member;
        if (self || address === null || liveness === 'left' || !isGone(member) || isAsleep(member)) return [];
        const last = this.#probes.get(aid);
        return [
          [
            aid,
            last !== undefined && now - last.at < FRESH_MS ? last : { at: now, answer: this.#examine(member, address) },
          ] as const,
        ];
      }),
    );
    this.known = new Map(
      await Promise.all([...this.#probes].map(async ([aid, { answer }]) => [aid, await answer] as const)),
    );
    return this.known;
  }

  async #examine(member: NodeView, address: string): Promise<Absence> {
    const { node, workloads } = this.#platform;
    // An address at another site may belong to any machine here.
    const isElsewhere = isRemote(member) || isRemote(node.ownStatus().self);
    const [port, holdings] = await Promise.all([
      isElsewhere ? ('unreachable' as const) : node.probePort(address),
      Promise.race([workloads.holdings(member.aid), systemClock.sleep(HOLDINGS_MS_MAX, { ref: false })]),
    ]);
    // Unreplicated changes have their own line beneath the node's problem.
    const held = holdings?.filter((each) => mayBeOnlyCopy(each) && each.kind !== 'snapshot');
    if (held === undefined) return { port, onlyCopies: UNKNOWN_COPIES };
    const byKind = {
      volumes: held.filter(({ kind }) => kind === 'volume').map(({ name }) => name),
      others: held
        .filter(({ kind }) => kind !== 'volume')
        .map(({ kind, name }) => (kind === 'objects' ? 'the file store' : name)),
    };
    return { port, onlyCopies: [...new Set(held.map(({ name }) => name))], byKind };
  }
}
