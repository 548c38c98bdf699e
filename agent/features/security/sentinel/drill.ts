/**
 * Judges a drill, in which a node calls a fixed set of unknown methods. A second observer applies the usual rules and
 * safeguards to those calls alone, and is then discarded. The node's record therefore stays as it was, and whatever
 * else the node does during a drill counts as usual. Pure.
 */
import type { MeshSample } from '#mesh/node/links/peer-monitor.ts';
import { noTraffic, type Traffic } from '#mesh/node/state/traffic.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';
import type { Report } from './model.ts';
import { Observer, type ObserverOutput } from './observer.ts';
import type { PeerState } from './peer-state.ts';

/** The methods that a drill calls. No agent has them, and they are one more than the fixed limit. */
export const DRILL_METHODS: readonly string[] = Array.from(
  { length: LIMITS.methodsMax + 1 },
  (_, index) => `sentinel.drill-${index}`,
);

const isDrillMethod = (method: string): boolean => DRILL_METHODS.includes(method);

const hasDrillCalls = ({ peers }: MeshSample): boolean =>
  peers.some(({ traffic }) => traffic.unknownMethods.some(isDrillMethod));

function mapTraffic(mesh: MeshSample, change: (traffic: Traffic) => Traffic): MeshSample {
  return { ...mesh, peers: mesh.peers.map((peer) => ({ ...peer, traffic: change(peer.traffic) })) };
}

export function withoutDrillCalls(mesh: MeshSample): MeshSample {
  if (!hasDrillCalls(mesh)) return mesh;
  return mapTraffic(mesh, (traffic) => ({
    ...traffic,
    unknownMethods: traffic.unknownMethods.filter((method) => !isDrillMethod(method)),
  }));
}

export class Drill {
  /** The observer of the running drill; null if there is none. */
  observer: Observer | null = null;
  readonly #output: Pick<ObserverOutput, 'report' | 'changed'>;
  #quietWindows = 0;

  constructor(output: Pick<ObserverOutput, 'report' | 'changed'>) {
    this.#output = output;
  }

  /** Evaluates one window, after `real` has. The first call of a drill begins it. */
  observe(mesh: MeshSample, length: number, real: Pick<Observer, 'mode' | 'peers'>): void {
    this.#quietWindows = hasDrillCalls(mesh) ? 0 : this.#quietWindows + 1;
    // Neither observer's safeguards count the other's restrictions, so a real restriction ends the drill.
    const mustEnd = this.#quietWindows >= LIMITS.drillEndWindows || real.peers.some(({ isRestricted }) => isRestricted);
    if (mustEnd) return this.end();
    const ignore = (): void => undefined;
    if (this.#quietWindows === 0)
      this.observer ??= new Observer({ ...this.#output, summary: ignore, noticed: ignore, refuted: ignore });
    this.observer?.setMode(real.mode);
    this.observer?.observe(
      mapTraffic(mesh, ({ unknownMethods }) => ({
        ...noTraffic(),
        unknownMethods: unknownMethods.filter(isDrillMethod),
      })),
      length,
    );
  }

  /** Records another observer's report, if this node has seen the drill's calls from that peer too. */
  receive(from: string, report: Report): void {
    const isDrilling = (this.observer?.peer(report.target)?.record.ladder.stage ?? 'normal') !== 'normal';
    if (isDrilling) this.observer?.receive(from, report, null);
  }

  end(): void {
    const affected: readonly PeerState[] = this.observer?.peers.filter(({ stage }) => stage !== 'normal') ?? [];
    this.observer = null;
    for (const peer of affected) {
      peer.stage = 'normal';
      this.#output.changed(peer);
    }
  }
}
