/** Probes the ports of offline members, so that `status` can tell a power cut from a failed agent or disk, and finds what only they have. */
import type { NodeView } from '#mesh/node/state/views.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { mayBeOnlyCopy } from '#agent/platform/workloads/holdings.ts';
import { type Millis, SECOND } from '#core/time/time.ts';
import { type Absence, isAsleep, isGone } from './health/problems.ts';
import type { Consequence } from '#agent/platform/health/consequence.ts';
import { consequencesIn, holdingsIn, type Item } from '#agent/platform/inventory/item.ts';

const FRESH_MS = 5 * SECOND;

export class Absences {
  /** The result of the last `read`. */
  known: ReadonlyMap<string, Absence> = new Map();
  /** What depends on each offline member, by identity, as of the last `readInventories`. */
  consequences: ReadonlyMap<string, readonly Consequence[]> = new Map();
  readonly #platform: Platform;
  #probes = new Map<string, { readonly at: Millis; readonly answer: Promise<Absence> }>();

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  async readInventories(): Promise<void> {
    // Nothing but its own apps depends on a remote device, and a fleet may have hundreds offline.
    const gone = this.#platform.members.list().filter((member) => isGone(member) && !isRemote(member));
    const lists = gone.map(async ({ aid }) => [aid, consequencesIn(await this.#inventoryOf(aid))] as const);
    this.consequences = new Map(await Promise.all(lists));
  }

  #inventoryOf(node: string): Promise<readonly Item[]> {
    return this.#platform.inventory([{ node, change: 'stop' }]);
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
    await this.readInventories();
    this.known = new Map(
      await Promise.all([...this.#probes].map(async ([aid, { answer }]) => [aid, await answer] as const)),
    );
    return this.known;
  }

  async #examine(member: NodeView, address: string): Promise<Absence> {
    const { node } = this.#platform;
    // An address at another site may belong to any machine here.
    const isElsewhere = isRemote(member) || isRemote(node.ownStatus().self);
    const [port, items] = await Promise.all([
      isElsewhere ? ('unreachable' as const) : node.probePort(address),
      this.#inventoryOf(member.aid),
    ]);
    // Unreplicated changes have their own line beneath the node's problem.
    const held = holdingsIn(items).filter((each) => mayBeOnlyCopy(each) && each.kind !== 'snapshot');
    const byKind = {
      volumes: held.filter(({ kind }) => kind === 'volume').map(({ name }) => name),
      others: held
        .filter(({ kind }) => kind !== 'volume')
        .map(({ kind, name }) => (kind === 'objects' ? 'the file store' : name)),
    };
    return { port, onlyCopies: [...new Set(held.map(({ name }) => name))], byKind };
  }
}
