/** Reads the CPU time that processes have used. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

/** CPU time of these processes together, from the scheduler's nanosecond count of each running thread. */
export function processorMs(pids: readonly (number | string)[]): number {
  return pids
    .flatMap((pid) =>
      readdirSync(`/proc/${String(pid)}/task`).map((thread) => `/proc/${String(pid)}/task/${thread}/schedstat`),
    )
    .reduce((sum, path) => sum + Number.parseInt(readFileSync(path, 'utf8'), 10) / 1e6, 0);
}

/** Returns the IDs of the processes whose command line matches `pattern`. */
export function pidsOf(pattern: string): readonly string[] {
  return execFileSync('pgrep', ['-f', pattern], { encoding: 'utf8' }).trim().split('\n');
}
