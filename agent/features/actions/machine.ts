/** What actions use of the machine: its programs, and what tells one boot from another. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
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

const ENVIRONMENT = { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', LANG: 'C.UTF-8' };
const OUTPUT_BYTES_MAX = 4 * 1024 * 1024;

/** This one. */
export function thisMachine(): Machine {
  return {
    hasSystemd: existsSync('/run/systemd/system'),
    // A container has the kernel of its host, and a first process of its own.
    boot: `${bootOfMachine()} ${startTimeOf(1) ?? ''}`,
    run: ([program = '', ...words], timeoutMs) =>
      new Promise((resolve) => {
        execFile(program, words, { timeout: timeoutMs, maxBuffer: OUTPUT_BYTES_MAX, cwd: '/', env: ENVIRONMENT }, (error, stdout, stderr) => {
          const code = error === null ? 0 : typeof error.code === 'number' ? error.code : null;
          resolve({ code, text: `${stdout}${stderr}`.trim() || (error?.message ?? '') });
        });
      }),
  };
}

/** The line of a program's output that says most: its last. */
export function lastLine(text: string): string {
  return text.trim().split('\n').at(-1)?.trim() ?? '';
}
