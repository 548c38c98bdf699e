/** A process's memory, as the kernel counts it. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

export interface Memory {
  readonly residentMb: number;
  /** The resident part that no file backs. The rest is mostly the executable, which the kernel can reclaim. */
  readonly anonymousMb: number;
  readonly peakMb: number;
}

export function memoryOf(pid: number): Memory {
  const status = readFileSync(`/proc/${String(pid)}/status`, 'latin1');
  const megabytes = (field: string): number =>
    (1_024 * Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(status)?.[1])) / 1e6;
  return { residentMb: megabytes('VmRSS'), anonymousMb: megabytes('RssAnon'), peakMb: megabytes('VmHWM') };
}

/**
 * Drops a file from the page cache, as after a boot. A file that was just written or read is cached in large pieces,
 * which count wholly as resident memory.
 */
export function dropFromPageCache(path: string): void {
  execFileSync('dd', [`of=${path}`, 'oflag=nocache', 'conv=notrunc,fdatasync', 'count=0'], { stdio: 'ignore' });
}
