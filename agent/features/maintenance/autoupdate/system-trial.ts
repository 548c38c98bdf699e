/** Decides whether a node keeps or undoes an update of its system (docs/internals/system-updates.md). */
import { posix } from 'node:path';
import * as z from 'zod';
import { describeShortage } from '#agent/features/work/actions/public/update-plan.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { POWER, type Power } from '#agent/platform/system/power.ts';
import { type Protection, SYSTEM_UNDO, type SystemUndo } from '#agent/platform/system/undo.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { type Baseline, baseline, Checks, peersAndApps } from './baseline.ts';
import { stopped } from './public/errors.ts';
import { AUTOUPDATE_LIMITS as LIMITS } from './limits.ts';

const savedTrial = z.object({
  before: baseline,
  /**
   * The ID of the boot in which the update passed its checks. Set while the update awaits its checks in the next boot.
   */
  passedIn: z.string().optional(),
  /** The agent has run in the updated system's first boot. */
  hasStarted: z.boolean().optional(),
  undo: z.object({ reason: z.string(), boot: z.string() }).optional(),
});
type Trial = z.infer<typeof savedTrial>;

export interface Rejection {
  readonly text: string;
  /** The machine stopped before a verdict, as in a power cut, so the packages may be sound. */
  readonly wasInterrupted: boolean;
}

export class SystemTrial {
  readonly checks: Checks;
  readonly #platform: Platform;
  readonly #system: SystemUndo;
  readonly #power: Power;
  readonly #file: StateFile;
  #trial: Trial | undefined;
  #isRejected = false;

  constructor(platform: Platform) {
    this.checks = new Checks(platform);
    this.#platform = platform;
    this.#system = platform.machine.use(SYSTEM_UNDO);
    this.#power = platform.machine.use(POWER);
    this.#file = platform.state.file({ name: 'trial.json', isCache: true });
    this.#trial = this.#file.readJson((json) => savedTrial.parse(json)).value;
    if (this.#trial !== undefined && this.#system.state() === 'trial') this.#save({ ...this.#trial, hasStarted: true });
  }

  get isPossible(): boolean {
    return this.#system.protection() !== 'none';
  }

  /** Saves the baseline and copies the system, so that the update can be undone. Throws if the disk lacks the space. */
  async begin(before: Baseline): Promise<Protection> {
    const shortage = await describeShortage(this.#system);
    if (shortage !== undefined) throw stopped(shortage);
    this.#save({ before });
    return this.#system.save(this.#file.path, await this.#dataPaths());
  }

  /**
   * Checks the updated system, and keeps or undoes the update. An undo reboots the machine; after the reboot, each call
   * returns the rejection until `endIfRejected` is called. Call it only while apt is not running. `aptFailure` is why
   * the installation failed.
   */
  async judge(signal: AbortSignal, aptFailure = 'the installation failed'): Promise<Rejection | undefined> {
    const trial = this.#trial;
    if (trial === undefined) return undefined;
    const state = this.#system.state();
    const boot = this.#power.bootId();
    const reason = trial.undo?.reason ?? 'the updated system did not start';
    const hasMissedUndo = state === 'undoing' && trial.undo?.boot !== boot;
    if (state === 'stuck' || hasMissedUndo) return this.#reject(`it could not be undone, although ${reason}`);
    if (state === 'interrupted' && trial.undo === undefined)
      return this.#reject('it was undone, because the machine stopped during the installation', true);
    if (state === 'undone' && trial.undo === undefined && trial.hasStarted === true)
      return this.#reject('it was undone, because the machine stopped during its checks', true);
    if (state === 'undone' || state === 'interrupted') return this.#reject(`it was undone, because ${reason}`);
    if (state === 'undoing') return this.#undo(trial, reason, signal);
    if (state === 'installing') return this.#undo(trial, aptFailure, signal);
    if (state === 'none' || state === 'saved') await this.#end();
    else if (trial.passedIn === boot) await this.#refresh(trial);
    else await this.#check(trial, state === 'trial' || trial.passedIn !== undefined, signal);
    return undefined;
  }

  /** Ends the trial if `judge` has rejected the update. Call it once the rejection is recorded. */
  async endIfRejected(): Promise<void> {
    if (this.#isRejected) await this.#end();
  }

  #reject(text: string, wasInterrupted = false): Rejection {
    this.#isRejected = true;
    return { text, wasInterrupted };
  }

  /** Ends the trial, and keeps the system as it is now. */
  async #end(): Promise<void> {
    await this.#system.keep();
    this.#file.remove();
    this.#trial = undefined;
    this.#isRejected = false;
  }

  async #check(trial: Trial, hasBooted: boolean, signal: AbortSignal): Promise<void> {
    const regression = await this.#lastingRegression(trial.before, signal);
    if (regression !== undefined) return this.#undo(trial, regression, signal);
    if (hasBooted) return this.#end();
    await this.#system.postpone();
    // The next boot may follow a blackout, after which the internet connection returns later, so DNS is not checked
    // then.
    const parts = trial.before.parts.filter((part) => part !== 'dns');
    this.#save({ before: { ...trial.before, parts }, passedIn: this.#power.bootId() });
  }

  /**
   * Repeats the checks until two in a row pass. Returns the text of a regression that outlasts its grace time instead.
   */
  async #lastingRegression(before: Baseline, signal: AbortSignal): Promise<string | undefined> {
    const { clock } = this.#platform;
    const beganAt = clock.mono();
    for (let passes = 0; passes < 2;) {
      await clock.sleep(LIMITS.checkMs, { signal });
      const regression = await this.checks.firstRegression(before).catch((error: unknown) => ({
        text: `the node could not be checked: ${messageOf(error)}`,
        graceMs: LIMITS.recoveryMs,
      }));
      signal.throwIfAborted();
      passes = regression === undefined ? passes + 1 : 0;
      if (regression !== undefined && clock.mono() - beganAt > regression.graceMs) return regression.text;
    }
    return undefined;
  }

  /**
   * Updates the baseline's peers and apps while the trial awaits the next boot. That boot may be months away, and must
   * not be blamed for earlier failures.
   */
  async #refresh(trial: Trial): Promise<void> {
    const before = { ...trial.before, ...(await peersAndApps(this.#platform)) };
    if (JSON.stringify(before) === JSON.stringify(trial.before)) return;
    if (!(await this.#platform.workloads.services.isSystemStopping())) this.#save({ ...trial, before });
  }

  /**
   * Reboots the machine to undo the update. Does not wait for a quorum, which a node without a network could never
   * reach.
   */
  async #undo(trial: Trial, reason: string, signal: AbortSignal): Promise<never> {
    this.#platform.log('warning', `rebooting to undo the system update, because ${reason}`);
    this.#save({ ...trial, undo: { reason, boot: this.#power.bootId() } });
    await this.#system.undo();
    await this.#power.request('reboot');
    await this.#platform.clock.sleep(LIMITS.absenceMs, { signal });
    throw stopped(`the node did not reboot to undo it, although ${reason}`);
  }

  /**
   * Returns the host paths below /etc, /usr/share and /usr/src that apps write to. A mount of such a whole folder does
   * not count as app data.
   */
  async #dataPaths(): Promise<string[]> {
    const services = await this.#platform.api.call('services.list', {});
    return services
      .flatMap(({ spec }) => Object.values(spec.containers ?? {}))
      .flatMap(({ mounts = [] }) => mounts)
      .flatMap((mount) => (mount.type === 'host' && mount.readOnly !== true ? posix.resolve('/', mount.source) : []))
      .filter((path) => /^\/(?:etc|usr\/share|usr\/src)\/.+$/.test(path));
  }

  #save(trial: Trial): void {
    this.#file.writeJson(trial);
    this.#trial = trial;
  }
}
