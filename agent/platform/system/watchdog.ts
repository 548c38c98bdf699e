/** The port to the hardware watchdog. */
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { Port } from '../machine/machine.ts';
import { cardKind } from './card-kind.ts';
import { SYSTEM_LIMITS as LIMITS } from './limits.ts';

/** The causes of an unplanned restart. `unknown` is a power cut, or a reset that the hardware does not report. */
export const RESTART_CAUSES = ['panic', 'watchdog', 'unknown'] as const;
export type RestartCause = (typeof RESTART_CAUSES)[number];

export interface Watchdog {
  /**
   * Whether this machine runs a roboNet system image or Raspberry Pi OS. roboNet leaves the watchdog of any other
   * system alone.
   */
  isManaged(): boolean;
  /**
   * Enables the hardware watchdog on a managed system. Returns what ended the previous boot, or undefined after a clean
   * shutdown.
   */
  enable(): Promise<RestartCause | undefined>;
  /** Adds the watchdog's driver to the initramfs of a Raspberry Pi image that lacks it. Waits for a running package update. */
  ensureRestartDriver(): Promise<void>;
}

export const WATCHDOG: Port<Watchdog> = {
  name: 'the watchdog',
  deadlines: { enable: 4 * MINUTE, ensureRestartDriver: LIMITS.stepMsMax },
  linux: (folders) => ({
    isManaged: () => cardKind(folders) !== 'other',
    enable: async () => {
      const kind = cardKind(folders);
      if (kind === 'other') return undefined;
      const { runAsRoot } = await import('../workloads/root-script.ts');
      const { WATCHDOG_SCRIPT } = await import('./shell/scripts.ts');
      const output = await runAsRoot({ script: WATCHDOG_SCRIPT, words: [kind, String(LIMITS.watchdogMs / SECOND)] });
      return RESTART_CAUSES.find((cause) => cause === output.trim());
    },
    ensureRestartDriver: async () => {
      if (cardKind(folders) !== 'pi') return;
      const { runAsRoot } = await import('../workloads/root-script.ts');
      const { SYSTEM_SCRIPT } = await import('./shell/scripts.ts');
      await runAsRoot({ script: SYSTEM_SCRIPT, words: ['', 'pi', 'in_turn', 'ensure_restart_driver'] });
    },
  }),
};
