/** The interface through which actions run programs on this machine. */
import { existsSync } from 'node:fs';
import { outputOf } from '#agent/platform/sandbox/execution.ts';
import type { Millis } from '#core/time/time.ts';

/** How a program ended. */
export interface ProcessResult {
  /** The exit code, or null if the program could not start or timed out. */
  readonly code: number | null;
  readonly text: string;
}

export interface Machine {
  readonly hasSystemd: boolean;
  /** Runs a program to completion, without a shell. */
  run(command: readonly string[], timeoutMs: Millis): Promise<ProcessResult>;
}

export function thisMachine(): Machine {
  return {
    hasSystemd: existsSync('/run/systemd/system'),
    run: async (command, timeoutMs) => {
      const { code, stdout, stderr } = await outputOf(command, timeoutMs);
      return {
        code,
        text: `${stdout}${stderr}`.trim() || (code === 0 ? '' : `${command[0] ?? ''} exited with code ${String(code)}`),
      };
    },
  };
}

/** The last line of a program's output, usually the most informative. */
export function lastLine(text: string): string {
  return text.trim().split('\n').at(-1)?.trim() ?? '';
}
