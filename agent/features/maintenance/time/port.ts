/** The port to the machine's wall clock. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { uptime } from 'node:os';
import { isAppliance, ownsKernel } from '#agent/platform/host/appliance.ts';
import type { Port } from '#agent/platform/machine/machine.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { DAY, type Millis, MINUTE, SECOND } from '#core/time/time.ts';

export interface SystemTime {
  /** Returns whether the agent may set the clock: never, at an admin's request, or (`follows`) also by itself. */
  control(): 'none' | 'on-request' | 'follows';
  /** Returns the ID of the current boot and the uptime, which includes any sleep. */
  boot(): { readonly id: string; readonly uptimeMs: Millis };
  hasServer(): Promise<boolean>;
  /** Whether a hardware clock shows about the same time. */
  hasBattery(): boolean;
  /** Sets the clock to `bootedAt` plus the uptime. */
  set(bootedAt: Millis): Promise<void>;
}

/** The run folder of systemd-timesyncd, which touches the file `synchronized` there after each response. */
const TIMESYNC = '/run/systemd/timesync';

const isRecent = (time: Millis): boolean => Math.abs(systemClock.wall() - time) < DAY;

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8').trim();
  } catch {
    // A hardware clock that has lost its power cannot be read.
    return '';
  }
}

export const SYSTEM_TIME: Port<SystemTime> = {
  name: 'the clock',
  deadlines: { hasServer: MINUTE, set: 3 * MINUTE },
  linux: ({ stateDirectory }) => ({
    control: () => (isAppliance(stateDirectory) ? 'follows' : ownsKernel(stateDirectory) ? 'on-request' : 'none'),
    boot: () => ({ id: textOf('/proc/sys/kernel/random/boot_id'), uptimeMs: uptime() * SECOND }),
    async hasServer() {
      if (existsSync(TIMESYNC))
        return isRecent(statSync(`${TIMESYNC}/synchronized`, { throwIfNoEntry: false })?.mtimeMs ?? -Infinity);
      if (!ownsKernel(stateDirectory)) return false;
      const { outputOf } = await import('#agent/platform/sandbox/execution.ts');
      return (await outputOf(['timedatectl', 'show', '--property=NTPSynchronized', '--value'])).stdout.trim() === 'yes';
    },
    hasBattery: () => isRecent(Number(textOf('/sys/class/rtc/rtc0/since_epoch')) * SECOND),
    async set(bootedAt) {
      if (!ownsKernel(stateDirectory)) throw new Error('the clock belongs to the host');
      const { runAsRoot } = await import('#agent/platform/workloads/root-script.ts');
      const { SET_CLOCK } = await import('./shell/scripts.ts');
      await runAsRoot({ script: SET_CLOCK, words: [String(Math.round(bootedAt))] });
    },
  }),
};
