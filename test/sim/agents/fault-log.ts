/** When each machine had a fault. */
import type { SimMachine } from './machine.ts';
import { now } from './os/time.ts';

/** TCP's retransmissions and the failure detector take this long to notice that a fault has ended. */
export const AFTERMATH_MS = 45_000;

export interface Period {
  readonly kind: string;
  readonly machines: readonly SimMachine[];
  readonly from: number;
  until: number;
}

export class FaultLog {
  /** A machine or a disk is gone for good. */
  hasDestroyed = false;
  readonly #periods: Period[] = [];

  get hasClockJumped(): boolean {
    return this.#periods.some(({ kind }) => kind === 'clock-jump');
  }

  /** Returns the function that ends it. */
  begin(machines: readonly SimMachine[], kind = 'destruction'): () => void {
    const period = { kind, machines, from: now(), until: Infinity };
    this.#periods.push(period);
    return () => {
      period.until = now();
    };
  }

  wasActiveBy(time: number): boolean {
    return this.#periods.some(({ from }) => from <= time);
  }

  /** Those that can explain something that happened from `since` on, oldest first. */
  recent(since: number): readonly Period[] {
    return this.#periods.filter(({ until }) => until + AFTERMATH_MS >= since);
  }

  /** With `machine`, only its own faults count. */
  explains(since: number, machine?: SimMachine): boolean {
    return this.recent(since).some(({ machines }) => machine === undefined || machines.includes(machine));
  }

  /** A wrong clock loses nothing, nor does an orderly stop while all other machines work. */
  explainsLoss(since: number, holder: SimMachine): boolean {
    const faults = this.recent(since).filter(({ kind }) => kind !== 'clock-jump');
    const isOrderly = faults.length === 1 && ['reboot', 'agent-restart'].includes(faults[0]!.kind);
    return !isOrderly && faults.some(({ machines }) => machines.includes(holder));
  }
}
