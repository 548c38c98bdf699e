/** Reads processes from /proc. */
import { readdirSync, readFileSync } from 'node:fs';
import { trySystemCall } from '#core/node/try-system-call.ts';

/** USER_HZ, which is the same on every supported architecture. */
const TICKS_PER_SECOND = 100;

/** Reads a file in /proc or /sys. Returns an empty string if the process or group is gone. */
export function readProc(file: string): string {
  return trySystemCall(() => readFileSync(file, 'latin1')) ?? '';
}

/** The fields of /proc/PID/stat from the third on. */
function statOf(pid: number): readonly number[] {
  const text = readProc(`/proc/${String(pid)}/stat`);
  return text
    .slice(text.lastIndexOf(')') + 2)
    .split(' ')
    .map(Number);
}

export function sessionMembers(leader: number): readonly number[] {
  return readdirSync('/proc')
    .map(Number)
    .filter((pid) => pid > 0 && statOf(pid)[3] === leader);
}

/** Returns the total CPU time of these processes, including the children that they have waited for. */
export function cpuSeconds(pids: readonly number[]): number {
  return pids.flatMap((pid) => statOf(pid).slice(11, 15)).reduce((sum, ticks) => sum + ticks, 0) / TICKS_PER_SECOND;
}

export function residentBytes(pids: readonly number[]): number {
  return pids.reduce(
    (sum, pid) => sum + 1024 * Number(/^VmRSS:\s+(\d+)/m.exec(readProc(`/proc/${String(pid)}/status`))?.[1] ?? 0),
    0,
  );
}
