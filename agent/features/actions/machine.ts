/** What actions use of the machine: its programs, and what tells one boot from another. */
import { existsSync } from 'node:fs';
import { outputOf } from '#agent/platform/sandbox/execution.ts';
import type { Millis } from '#core/time/time.ts';
import { bootOfMachine, startTimeOf } from '#mesh/driver/state-lock.ts';

/** How a program ended. */
export interface Ran {
  /** Null where it could not be started, or was ended by its time. */
  readonly code: number | null;
  readonly text: string;
}

export interface Machine {
  readonly hasSystemd: boolean;
  readonly boot: string;
  /** Run a program to its end; its words are read by no shell. */
  run(command: readonly string[], timeoutMs: Millis): Promise<Ran>;
}

/** This one. */
export function thisMachine(): Machine {
  return {
    hasSystemd: existsSync('/run/systemd/system'),
    // A container has the kernel of its host, and a first process of its own.
    boot: `${bootOfMachine()} ${startTimeOf(1) ?? ''}`,
    run: async (command, timeoutMs) => {
      const { code, stdout, stderr } = await outputOf(command, timeoutMs);
      return { code, text: `${stdout}${stderr}`.trim() || (code === 0 ? '' : `${command[0] ?? ''} exited with code ${String(code)}`) };
    },
  };
}

/** The line of a program's output that says most: its last. */
export function lastLine(text: string): string {
  return text.trim().split('\n').at(-1)?.trim() ?? '';
}
