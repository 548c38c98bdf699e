/** What the benchmark asks of roboNet and of its peer alike, and how it learns who knows what. */
import type { Port } from './lan.ts';

/** How long until the first and until all others knew. */
export interface Spread {
  readonly firstMs: number;
  readonly allMs: number;
}

/** Agents of one system; numbers are those of their ports. */
export interface Cluster {
  /** One agent on its own. */
  start(port: Port): Promise<void>;
  /** It becomes a member of the cluster of the first one. */
  join(port: Port): Promise<void>;
  /** Wait for what its join goes on to do, where there is something. */
  settle?(port: Port): Promise<void>;
  /** SIGKILL. */
  kill(port: Port): Promise<void>;
  /** The process again, with what it has on disk; it comes back by itself or is told to. */
  restart(port: Port): Promise<void>;
  /** When this observer first saw the subject so, by `Date.now()`, not counting what it saw before `since`; undefined while it does not. */
  sawAt(observer: Port, subject: Port, state: 'up' | 'down', since: number): number | undefined;
  /** Knowledge is only followed while this is on, where following costs traffic. */
  watch(on: boolean): Promise<void>;
  stop(): Promise<void>;
}

const PATIENCE_MS = 120_000;

/** Wait until all observers see it so. */
export async function spread(
  cluster: Cluster,
  observers: readonly Port[],
  subject: Port,
  state: 'up' | 'down',
  since: number,
): Promise<Spread> {
  for (;;) {
    const seen = observers.map((observer) => cluster.sawAt(observer, subject, state, since));
    const times = seen.filter((at) => at !== undefined);
    if (times.length === observers.length)
      return { firstMs: Math.min(...times) - since, allMs: Math.max(...times) - since };
    if (Date.now() - since > PATIENCE_MS)
      throw new Error(
        `${String(observers.length - times.length)} of ${String(observers.length)} do not see ${subject.name} ${state}`,
      );
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}
