/** Holds one floating address on this node while it is wanted here and the lease lasts. */
import { randomUUID } from 'node:crypto';
import { text } from 'node:stream/consumers';
import type { Platform } from '#agent/platform/feature.ts';
import type { Spawned } from '#agent/platform/sandbox/execution.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';
import { holdAddress, sinceBootMs as now } from './address-scripts.ts';
import { KeptAddress, votersOf } from './kept-address.ts';
import { Claim, LEASE_MS, RENEW_MS } from './lease.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';

/**
 * The number of rounds after which a candidate without a majority releases its promises, so that two candidates cannot
 * block each other.
 */
const ROUNDS_MAX = 4;

export class FloatingAddress {
  /** Why the last attempt to hold the address failed. This node does not try again while it is set. */
  failure: string | undefined;
  readonly #platform: Platform;
  readonly #address: string;
  readonly #onChange: () => void;
  readonly #kept: KeptAddress;
  #isLeased = false;
  #outlastsAgent = false;
  #device: string | undefined;
  #running: Promise<void> | undefined;
  #refusedSince: number | undefined;
  /** The number of attempts that have failed since this node last held the address. */
  #failures = 0;

  constructor(platform: Platform, address: string, onChange: () => void) {
    this.#platform = platform;
    this.#address = address;
    this.#onChange = onChange;
    this.#kept = new KeptAddress(platform, address);
  }

  get isHeld(): boolean {
    return this.#isLeased || this.isKept;
  }

  /** Whether the address has stayed through the agent's restart, and this agent has no lease on it yet. */
  get isKept(): boolean {
    return this.#kept.isKept;
  }

  /** Whether too few voters have responded for a while. */
  get lacksQuorum(): boolean {
    return this.#device !== undefined && now() - (this.#refusedSince ?? Infinity) > 3 * LEASE_MS;
  }

  /**
   * Sets the network interface on which to hold the address, or gives the address up for undefined. Resolves once it is
   * given up.
   */
  want(device: string | undefined): Promise<void> {
    this.#device = device;
    if (device !== undefined || this.isKept)
      this.#running ??= this.#run().finally(() => {
        this.#running = undefined;
      });
    return this.#running ?? Promise.resolve();
  }

  /** Leaves a held address on its interface for the time of a reservation. Gives it up if too few voters reserve it. */
  keepWithoutAgent(): Promise<void> {
    this.#outlastsAgent = true;
    return this.want(undefined);
  }

  async #run(): Promise<void> {
    while (this.#device !== undefined) {
      try {
        await this.#claim(this.#device);
      } catch (error) {
        this.failure = messageOf(error);
        this.#device = undefined;
        // The first retries come soon, because a former holder may answer for the address for a few more seconds.
        const delayMs = Math.min(SECOND * 2 ** this.#failures, 3 * LIMITS.retryMs);
        this.#failures += 1;
        systemClock
          .after(delayMs, () => {
            this.failure = undefined;
          })
          .unref();
      }
      this.#onChange();
    }
    this.#refusedSince = undefined;
    if (!this.#outlastsAgent) await this.#kept.giveUp();
  }

  async #claim(device: string): Promise<void> {
    const { rpc, node } = this.#platform;
    const claim = new Claim(randomUUID());
    const voters = (): string[] => votersOf(this.#platform);
    const ask = (voter: string, release: boolean): Promise<boolean | undefined> =>
      // A voter that does not respond has promised nothing.
      rpc
        .call(voter, 'ingress.lease', { address: this.#address, claim: claim.id, release }, { timeoutMs: LEASE_MS / 2 })
        .catch(() => undefined);
    const record = (what: string): void =>
      node.record({
        code: 'ADDRESS_MOVED',
        severity: 'info',
        text: `${what} the floating address ${this.#address}`,
        data: {},
      });
    let script: Spawned | undefined;
    let ended: Promise<string> | undefined;
    let written = -Infinity;
    let wasInterrupted = false;
    let isLeftToNextAgent = false;
    const extend = (expiry = claim.expiry(voters())): void => {
      if (script === undefined || expiry <= written) return;
      script.stdin?.write(`${String(Math.floor(expiry / 10))}\n`);
      written = expiry;
    };
    try {
      for (let round = 0; this.#device === device; round += 1) {
        const askedAt = now();
        const answers = voters().map(async (voter) => {
          const isGranted = await ask(voter, false);
          if (isGranted === true) claim.onGranted(voter, askedAt);
          extend();
          return isGranted;
        });
        void Promise.all(answers).then((all) => {
          this.#refusedSince =
            all.filter((each) => each !== undefined).length > all.length / 2
              ? undefined
              : (this.#refusedSince ?? askedAt);
        });
        if (script === undefined) await Promise.race([Promise.all(answers), systemClock.sleep(RENEW_MS / 4)]);
        // The kernel counts whole seconds, so the address may be gone in the last one, and must then be checked and announced again.
        // What the script already has still counts after a change of voters, whose first answers are yet to come.
        if (Math.max(written, claim.expiry(voters())) - now() < 1_000) {
          if (script !== undefined || round >= ROUNDS_MAX) return;
        } else if (script === undefined) {
          script = await holdAddress(this.#platform, this.#address, device);
          const started = script;
          ended = Promise.all([text(started.stderr), started.exited]).then(
            ([why]) => why.trim() || `its script ${started.describeExit()}`,
            messageOf,
          );
          started.stdout.once('data', () => {
            if (!this.isKept) record('took');
            this.#isLeased = true;
            this.#failures = 0;
            this.#kept.end();
            this.#onChange();
          });
          extend();
        }
        const failure = await new Promise<string | undefined>((resolve) => {
          systemClock.after(RENEW_MS, () => resolve(undefined));
          if (script?.stdout.destroyed === true) void ended?.then(resolve);
        });
        wasInterrupted = failure !== undefined;
        if (failure !== undefined) throw new Error(failure);
      }
      const reservedUntil =
        this.#outlastsAgent && this.#isLeased ? await this.#kept.reserve(claim.id, device) : undefined;
      if (reservedUntil !== undefined) extend(reservedUntil);
      isLeftToNextAgent = reservedUntil !== undefined;
    } finally {
      script?.stdin?.end(isLeftToNextAgent ? 'keep\n' : undefined);
      await ended;
      if (this.#isLeased && !isLeftToNextAgent) record('gave up');
      this.#isLeased = false;
      // Only a script that ended with its input has certainly removed the address. One that systemd stops at a shutdown
      // also exits with 0, but may leave the address, so the promises must then run out.
      const mayRemain = wasInterrupted || isLeftToNextAgent;
      const isRemoved = !mayRemain && (await script?.exited.catch(() => null)) === 0;
      if (isRemoved) this.#kept.end();
      if (isRemoved || script === undefined) for (const voter of voters()) void ask(voter, true);
    }
  }
}
