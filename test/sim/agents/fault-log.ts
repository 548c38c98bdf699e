/** When each machine had a fault. */
import type { SimMachine } from './machine.ts';
import { now } from './os/time.ts';

/** TCP's retransmissions and the failure detector take this long to notice that a fault has ended. */
export const AFTERMATH_MS = 45_000;

export class FaultLog {
  hasClockJumped = false;
  /** A machine or a disk is gone for good. */
  hasDestroyed = false;
  readonly #periods: { readonly machines: readonly SimMachine[]; readonly from: number; until: number }[] = [];

  /** Returns the function that ends it. */
  begin(machines: readonly SimMachine[]): () => void {
    const period = { machines, from: now(), until: Infinity };
    this.#periods.push(period);
    return () => {
      period.until = now();
    };
  }

  wasActiveBy(time: number): boolean {
    return this.#periods.some(({ from }) => from <= time);
  }

  /** Whether a fault, on `machine` if it is given, can explain something that happened from `since` on. */
  explains(since: number, machine?: SimMachine): boolean {
    return this.#periods.some(
      ({ machines, until }) => until + AFTERMATH_MS >= since && (machine === undefined || machines.includes(machine)),
    );
  }
}
