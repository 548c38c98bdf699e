/** The time for new versions: the median of the nodes' clocks, so that one wrong clock does not decide which of two concurrent writes wins. */
import { EARLIEST_WALL } from '#core/time/majority.ts';
import type { Environment } from './environment.ts';

/** A node uses its own clock while it is this close to the median. */
const TOLERANCE_MS = 5_000;

interface Reading {
  /** The peer's clock minus this node's. */
  readonly offset: number;
  /** This node's clock minus its running time. It changes when the clock is set or the machine sleeps, which outdates the reading. */
  readonly base: number;
}

export class MeshClock {
  readonly #env: Pick<Environment, 'now' | 'elapsed'>;
  readonly #readings = new Map<string, Reading>();

  constructor(env: Pick<Environment, 'now' | 'elapsed'>) {
    this.#env = env;
  }

  observe(node: string, wall: number): void {
    const now = this.#env.now();
    this.#readings.set(node, { offset: wall - now, base: now - this.#env.elapsed() });
  }

  /**
   * Returns the median of the nodes' clocks, or this node's time if that is close to it. With an even number of clocks,
   * all nodes choose the earlier of the middle two.
   */
  now(members: readonly { readonly id: string }[]): number {
    const now = this.#env.now();
    const base = now - this.#env.elapsed();
    const readings = members
      .flatMap(({ id }) => this.#readings.get(id) ?? [])
      .filter((reading) => Math.abs(reading.base - base) < TOLERANCE_MS);
    const offsets = [0, ...readings.map(({ offset }) => offset)]
      .filter((offset) => now + offset >= EARLIEST_WALL)
      .sort((a, b) => a - b);
    const median = offsets[(offsets.length - 1) >> 1] ?? 0;
    return Math.floor(Math.abs(median) > TOLERANCE_MS ? now + median : now);
  }
}
