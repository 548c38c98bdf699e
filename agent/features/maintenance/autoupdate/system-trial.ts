/** Decides whether a card keeps its system update (docs/internals/system-updates.md). */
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
  /** The boot in which the update passed its checks, while it awaits the next one. */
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

  /** Copies the system. */
  async begin(before: Baseline): Promise<Protection> {
    const shortage = await describeShortage(this.#system);
    if (shortage !== undefined) throw stopped(shortage);
    this.#save({ before });
    return this.#system.save(this.#file.path, await this.#dataPaths());
  }

  /**
   * Call it while apt does not run. It reboots the machine to undo an update, and then returns the rejection to the next
   * agent, until `endIfRejected` is called. `aptFailure` is why the installation failed.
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

  /** Call it once a rejection is recorded. */
  async endIfRejected(): Promise<void> {
    if (this.#isRejected) await this.#end();
  }

  #reject(text: string, wasInterrupted = false): Rejection {
    this.#isRejected = true;
    return { text, wasInterrupted };
  }

  /** The system stays as it is. */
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
    // The next boot may follow a blackout, which the internet connection outlasts.
    const parts = trial.before.parts.filter((part) => part !== 'dns');
    this.#save({ before: { ...trial.before, parts }, passedIn: this.#power.bootId() });
  }

  /** Everything must work at two checks in a row. */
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

  /** The next boot may be months away. What fails before it is not that boot's fault. */
  async #refresh(trial: Trial): Promise<void> {
    const before = { ...trial.before, ...(await peersAndApps(this.#platform)) };
    if (JSON.stringify(before) === JSON.stringify(trial.before)) return;
    if (!(await this.#platform.workloads.services.isSystemStopping())) this.#save({ ...trial, before });
  }

  /** It does not wait for a quorum, which a node without a network never sees. */
  async #undo(trial: Trial, reason: string, signal: AbortSignal): Promise<never> {
    this.#platform.log('warning', `rebooting to undo the system update, because ${reason}`);
    this.#save({ ...trial, undo: { reason, boot: this.#power.bootId() } });
    await this.#system.undo();
    await this.#power.request('reboot');
    await this.#platform.clock.sleep(LIMITS.absenceMs, { signal });
    throw stopped(`the node did not reboot to undo it, although ${reason}`);
  }

  /** What apps write among the system's folders. A mount of a whole one, such as /etc, is no app's data. */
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
