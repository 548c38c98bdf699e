/** This node's clock, and what has set it since the boot. */
import { Mutex } from 'async-mutex';
import { join } from 'node:path';
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Millis } from '#core/time/time.ts';
import { refusal } from './errors.ts';
import { TIME_LIMITS as LIMITS } from './limits.ts';
import { SYSTEM_TIME, type SystemTime } from './port.ts';
import { type ClockSetting, type Reading, type Source, source } from './schemas.ts';

const record = z.object({
  source,
  /** The wall time minus the uptime. It changes only when the clock is set. */
  bootedAt: z.number(),
  /** The uptime until which the clock follows no other clock, because an admin has set it. */
  heldUntil: z.number(),
});

export class OwnClock {
  readonly #system: SystemTime;
  /** The file of the clock's record. It is in the run folder, so it outlives the agent but not the boot. */
  readonly #file: StateFile;
  /** Serializes readings and changes of the clock, because a reading during a change would mistake it for a jump. */
  readonly #inTurn = new Mutex();
  #record: z.infer<typeof record>;

  constructor({ machine, state, runDirectory }: Platform) {
    this.#system = machine.use(SYSTEM_TIME);
    this.#file = state.file({ name: 'clock.json', path: join(runDirectory, 'clock.json'), isCache: true });
    const stored = this.#file.readJson((json) => record.parse(json)).value;
    this.#record = stored ?? this.#note(this.#system.hasBattery() ? 'battery' : 'none');
  }

  read(): Promise<Reading> {
    return this.#inTurn.runExclusive(async () => {
      const hasServer = await this.#system.hasServer();
      const hasJumped = this.#differsFrom(this.#record.bootedAt);
      // Should the server go away, the clock still counts as confirmed.
      if (hasServer && (hasJumped || this.#record.source !== 'mesh')) this.#note('mesh');
      else if (hasJumped) this.#note('jumped');
      const { id: boot, uptimeMs } = this.#system.boot();
      const canBeSet = this.#system.control() !== 'none';
      return { wall: systemClock.wall(), boot, uptimeMs, canBeSet, source: hasServer ? 'server' : this.#record.source };
    });
  }

  /**
   * Adds `stepMs` to the clock. Returns false without a change if the clock was set since the given reading, or an
   * admin has just set it.
   */
  follow({ wall, uptimeMs }: Reading, stepMs: Millis): Promise<boolean> {
    return this.#inTurn.runExclusive(async () => {
      if (uptimeMs < this.#record.heldUntil || this.#differsFrom(wall - uptimeMs)) return false;
      if (stepMs !== 0) await this.#system.set(wall - uptimeMs + stepMs);
      const isStillAdmins = this.#record.source === 'admin' && Math.abs(stepMs) <= LIMITS.driftStepMs;
      this.#note(isStillAdmins ? 'admin' : 'mesh');
      return true;
    });
  }

  /** Sets the clock at an admin's request. Throws if the node has restarted since the time was given. */
  set(name: string, { boot, bootedAt }: ClockSetting): Promise<void> {
    return this.#inTurn.runExclusive(async () => {
      if (this.#system.control() === 'none') throw refusal(`the clock of ${name} belongs to its host`);
      if (this.#system.boot().id !== boot) throw refusal(`${name} has restarted since the time was given`);
      await this.#system.set(bootedAt);
      this.#note('admin', this.#system.boot().uptimeMs + LIMITS.holdMs);
    });
  }

  #bootedAt(): Millis {
    return systemClock.wall() - this.#system.boot().uptimeMs;
  }

  #differsFrom(bootedAt: Millis): boolean {
    return Math.abs(this.#bootedAt() - bootedAt) > LIMITS.toleranceMs;
  }

  #note(setBy: Source, heldUntil = 0): z.infer<typeof record> {
    this.#record = { source: setBy, bootedAt: this.#bootedAt(), heldUntil };
    this.#file.writeJson(this.#record);
    return this.#record;
  }
}
