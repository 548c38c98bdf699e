/** Answers the requests for the leases of floating addresses, and keeps the reservations through this agent's restart. */
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Promises, type Reservation } from './lease.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';

const stored = z.array(z.object({ address: z.string(), node: z.string(), id: z.string() }));

export class LeaseVoter {
  readonly #file: StateFile;
  readonly #promises: Promises;
  #hasFile: boolean;

  constructor({ state }: Platform) {
    this.#file = state.file({ name: 'reservations.json', isCache: true });
    const { value } = this.#file.readJson((json) => stored.parse(json));
    this.#hasFile = value !== undefined;
    this.#promises = new Promises(systemClock.mono(), value);
  }

  grant(address: string, node: string, claim: string): boolean {
    return this.#promises.grant(address, node, claim, systemClock.mono());
  }

  release(address: string, node: string, claim: string): void {
    this.#promises.release(address, node, claim);
  }

  /** Returns true only once the reservation is on the disk. */
  reserve(reservation: Reservation): boolean {
    const now = systemClock.mono();
    if (this.#promises.reservations(now).length >= LIMITS.namesMax) return false;
    if (!this.#promises.reserve(reservation, now)) return false;
    this.#hasFile = true;
    this.#file.writeJson(this.#promises.reservations(now));
    return true;
  }

  endReservation(reservation: Reservation): void {
    this.#promises.endReservation(reservation);
    this.removeEnded();
  }

  /** Removes the file once all reservations have ended, so that the next start does not begin them again. */
  removeEnded(): void {
    if (!this.#hasFile || this.#promises.reservations(systemClock.mono()).length > 0) return;
    this.#file.remove();
    this.#hasFile = false;
  }
}
