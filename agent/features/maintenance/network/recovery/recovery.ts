/** Watches the gateway, and makes the attempts that policy.ts plans (docs/internals/network-and-time.md#recovery). */
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { type Millis, MINUTE } from '#core/time/time.ts';
import { NETWORK_LIMITS } from '../model/limits.ts';
import type { RecoveryCalls } from './calls.ts';
import { afterAttempt, beginOutage, type Outage, planAttempt } from './policy.ts';
import type { Reports } from './reports.ts';

/** The longest time after a step in which a returning network is credited to that step. */
const EFFECT_MS_MAX = 2 * MINUTE;

type Reporter = Pick<Reports, 'recovered' | 'restored' | 'show'>;

export class Recovery {
  readonly #system: RecoveryCalls;
  readonly #reports: Reporter;
  readonly #mono: () => Millis;
  readonly #log: Log;
  /** The current outage. Undefined while a gateway responds. */
  #outage: Outage | undefined;
  /** The last step of the present outage that could have ended it. */
  #remedy: { readonly text: string; readonly at: Millis } | undefined;
  #copyDueAt: Millis = 0;
  /** The ID of the last trial of settings that the copy of the profiles includes. */
  #copiedTrial: string | undefined;

  constructor(system: RecoveryCalls, reports: Reporter, mono: () => Millis, log: Log) {
    this.#system = system;
    this.#reports = reports;
    this.#mono = mono;
    this.#log = log;
  }

  /** Checks the gateway, and makes an attempt to recover if one is due. Call it every `gatewayCheckMs`. */
  async check(): Promise<void> {
    this.#reports.show();
    const trial = await this.#system.lastTrial();
    // A change that is being tested must fail or succeed by itself.
    if (trial?.state === 'open') return;
    if (trial?.id !== this.#copiedTrial) this.#copyDueAt = 0;
    this.#copiedTrial = trial?.id;
    if (await this.#system.hasGateway()) return this.#noteOnline();
    this.#outage ??= beginOutage(this.#mono());
    if (this.#mono() >= this.#outage.dueAt) await this.#attempt(this.#outage);
  }

  async #noteOnline(): Promise<void> {
    const outage = this.#outage;
    const remedy = this.#remedy;
    const now = this.#mono();
    this.#outage = undefined;
    this.#remedy = undefined;
    if (outage !== undefined) this.#copyDueAt = 0;
    const hasRemedyWorked = remedy !== undefined && now - remedy.at <= EFFECT_MS_MAX;
    if (outage !== undefined && hasRemedyWorked) this.#reports.recovered(now - outage.since, remedy.text);
    await this.#saveProfilesIfDue();
  }

  async #saveProfilesIfDue(): Promise<void> {
    if (this.#mono() < this.#copyDueAt) return;
    // This shorter delay applies if the copy fails.
    this.#copyDueAt = this.#mono() + NETWORK_LIMITS.recoveryDelayMsMax;
    const damaged = await this.#system.saveProfiles();
    this.#copyDueAt = this.#mono() + NETWORK_LIMITS.profileCopyMs;
    if (damaged.length > 0) this.#reports.restored(damaged);
  }

  async #attempt(outage: Outage): Promise<void> {
    this.#outage = afterAttempt(outage, this.#mono());
    const inspection = await this.#system.inspect();
    if (inspection.isOnline) return this.#noteOnline();
    // A full disk must not prevent the other steps.
    const damaged = await this.#system.restoreProfiles().catch((error: unknown) => {
      this.#log('warning', `the network profiles were not restored: ${messageOf(error)}`);
      return [];
    });
    if (damaged.length > 0) {
      this.#remedy = undefined;
      return this.#reports.restored(damaged);
    }
    const { steps, remedy, outage: next } = planAttempt(outage, inspection, this.#mono());
    this.#outage = next;
    for (const step of steps) {
      await this.#system.perform(step).catch((error: unknown) => {
        this.#log('info', `the step "${step.kind}" to recover the network failed: ${messageOf(error)}`);
      });
    }
    if (remedy !== undefined && steps.length > 0) this.#remedy = { text: remedy, at: this.#mono() };
    const worksWithoutGateway = steps.length === 0 && inspection.links.some(({ hasNeighbour }) => hasNeighbour);
    if (worksWithoutGateway) await this.#saveProfilesIfDue();
  }
}
