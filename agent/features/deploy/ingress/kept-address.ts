/** Keeps a floating address on this node while its agent is away, by a reservation with the voters. */
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { POWER } from '#agent/platform/system/power.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { removeAddress, sinceBootMs } from './address-scripts.ts';
import { Claim, LEASE_MS, RESERVATION_MS } from './lease.ts';

const kept = z.object({
  /** The id of the claim that made the reservation. */
  id: z.string(),
  device: z.string(),
  boot: z.string(),
  /** When the kernel lets the address expire, in milliseconds since that boot. */
  expiry: z.number(),
});

export const votersOf = ({ members }: Platform): string[] =>
  members.list().flatMap(({ aid, voter }) => (voter ? [aid] : []));

export class KeptAddress {
  readonly #platform: Platform;
  readonly #address: string;
  readonly #file: StateFile;
  #kept: z.infer<typeof kept> | undefined;

  constructor(platform: Platform, address: string) {
    this.#platform = platform;
    this.#address = address;
    this.#file = platform.state.file({ name: `kept-${address}.json`, isCache: true });
    this.#kept = this.#file.readJson((json) => kept.parse(json)).value;
  }

  /** Whether the interface has the address with the long lifetime of a reservation. */
  get isKept(): boolean {
    if (this.#kept === undefined) return false;
    return this.#kept.expiry > sinceBootMs() && this.#kept.boot === this.#bootId();
  }

  /**
   * Reserves the address of the claim `id`. Returns the time until which the interface may keep it, or undefined if too
   * few voters have agreed.
   */
  async reserve(id: string, device: string): Promise<number | undefined> {
    const voters = votersOf(this.#platform);
    const reservation = new Claim(id, RESERVATION_MS);
    const askedAt = sinceBootMs();
    const majority = Promise.withResolvers<void>();
    const answers = voters.map(async (voter) => {
      if (await this.#ask(voter, id, false)) reservation.onGranted(voter, askedAt);
      if (reservation.expiry(voters) > askedAt) majority.resolve();
    });
    // The lease is not renewed meanwhile, so a silent voter must not be awaited.
    await Promise.race([majority.promise, Promise.all(answers)]);
    const expiry = reservation.expiry(voters);
    this.#kept = { id, device, boot: this.#bootId(), expiry };
    if (expiry <= askedAt) return undefined;
    this.#file.writeJson(this.#kept);
    return expiry;
  }

  /** Ends the reservation. Call this only once the address is removed, or has the short lifetime of a lease again. */
  end(): void {
    if (this.#kept === undefined) return;
    for (const voter of votersOf(this.#platform)) void this.#ask(voter, this.#kept.id, true);
    this.#forget();
  }

  /** Removes a kept address from the interface, so that another node can have it at once. */
  async giveUp(): Promise<void> {
    if (this.#kept === undefined || !this.isKept) return;
    try {
      await removeAddress(this.#platform, this.#address, this.#kept.device);
      this.end();
    } catch (error) {
      this.#platform.log('warning', `${this.#address} stays on this node until it expires: ${messageOf(error)}`);
      this.#forget();
    }
  }

  #forget(): void {
    this.#kept = undefined;
    try {
      this.#file.remove();
    } catch (error) {
      this.#platform.log('warning', `${this.#file.path} cannot be removed: ${messageOf(error)}`);
    }
  }

  #bootId(): string {
    return this.#platform.machine.use(POWER).bootId();
  }

  /** A voter that does not respond, or whose release lacks the method, has reserved nothing. */
  #ask(voter: string, claim: string, release: boolean): Promise<boolean> {
    return this.#platform.rpc
      .call(voter, 'ingress.reserve', { address: this.#address, claim, release }, { timeoutMs: LEASE_MS / 2 })
      .catch(() => false);
  }
}
