/** The port that reboots this machine and turns it off. */
import { readFileSync } from 'node:fs';
import { type Millis, MINUTE, SECOND } from '#core/time/time.ts';
import { bootOfMachine, startTimeOf } from '#mesh/driver/state-lock.ts';
import type { Port } from '../machine/machine.ts';
import { outputOf } from '../sandbox/execution.ts';
import { hasSystemd, scriptError } from '../workloads/root-unit.ts';

export type PowerAction = 'reboot' | 'poweroff';

export interface Power {
  /** Returns an id that differs after each boot. */
  bootId(): string;
  uptimeMs(): Millis;
  /** Returns the name of a program that the action needs and this machine lacks, or undefined. */
  missingProgram(action: PowerAction): Promise<string | undefined>;
  /**
   * Requests the reboot or power-off, and resolves once the system has accepted it. No inhibitor prevents it, so the
   * caller must have checked the holds.
   */
  request(action: PowerAction): Promise<void>;
}

/** Without a code, the shutdown itself has killed the command. */
const isAccepted = (code: number | null): boolean => code === 0 || code === null;

export function powerThrough(run: typeof outputOf, isSystemd: boolean): Power {
  return {
    // A container shares its host's kernel but has its own process 1.
    bootId: () => `${bootOfMachine()} ${startTimeOf(1) ?? ''}`,
    uptimeMs: () => Number(readFileSync('/proc/uptime', 'latin1').split(' ')[0]) * SECOND,
    missingProgram: async (action) => {
      const program = isSystemd ? 'systemctl' : action;
      const { code } = await run(['sh', '-c', 'command -v "$1"', 'sh', program], MINUTE);
      return code === 0 ? undefined : program;
    },
    request: async (action) => {
      const { code, stderr } = await run(isSystemd ? ['systemctl', action] : [action], MINUTE);
      if (isAccepted(code)) return;
      // From systemd 257 on, logind refuses even root while an inhibitor blocks, and `--ignore-inhibitors` needs polkit.
      // Starting the target is what logind would do, after waiting for the inhibitors in the mode `delay`.
      const start = ['systemctl', 'start', '--no-block', '--job-mode=replace-irreversibly', `${action}.target`];
      if (isSystemd && isAccepted((await run(start, MINUTE)).code)) return;
      throw scriptError(stderr, `exited with code ${String(code)}`);
    },
  };
}

export const POWER: Port<Power> = {
  name: 'the init system',
  deadlines: { missingProgram: 2 * MINUTE, request: 2 * MINUTE },
  linux: () => powerThrough(outputOf, hasSystemd()),
};
