/**
 * The interface through which the membership benchmark drives roboNet and Serf, and observes each agent's view of the
 * other agents.
 */
import type { Port } from './lan.ts';

/** How long a membership change took to reach the first observer, and all observers. */
export interface Spread {
  readonly firstMs: number;
  readonly allMs: number;
}

/** The agents of one system, roboNet or Serf. Each agent is identified by its switch port. */
export interface Cluster {
  /** Starts an agent at this port, without joining it to other agents. */
  start(port: Port): Promise<void>;
  /** Joins the agent at this port to the cluster of the first agent. */
  join(port: Port): Promise<void>;
  /** Waits until the agent has finished the work that follows its join, if the system has any. */
  settle?(port: Port): Promise<void>;
  /** Kills the agent at this port with SIGKILL. */
  kill(port: Port): Promise<void>;
  /** Starts a killed agent again with its stored state. It rejoins by itself, or is made to. */
  restart(port: Port): Promise<void>;
  /**
   * Returns when `observer` saw `subject` enter `state`, by `Date.now()`. Undefined if it does not see that state, or
   * saw it before `since`.
   */
  sawAt(observer: Port, subject: Port, state: 'up' | 'down', since: number): number | undefined;
  /** Turns the polling of the agents' views on or off, for a system in which polling causes traffic. */
  watch(on: boolean): Promise<void>;
  stop(): Promise<void>;
}

const PATIENCE_MS = 120_000;

/**
 * Waits until all observers see `subject` in `state`, and returns how long after `since` the first and the last did.
 */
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
