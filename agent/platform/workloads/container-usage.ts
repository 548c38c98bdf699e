/** The CPU time and memory of a container's unit, from its control groups of either version. */
import { readProc, residentBytes } from './processes.ts';
import type { ProcessState } from './workloads.ts';

const ROOT = '/sys/fs/cgroup';

/**
 * Returns the CPU time and memory of a container's unit. `pid` is any process of the container; if it has ended, both
 * are zero.
 */
export function usageOf(unit: string, pid: string): NonNullable<ProcessState['usage']> {
  const lines = [...readProc(`/proc/${pid}/cgroup`).matchAll(/^\d+:([^:]*):(.*)$/gm)];
  const read = (controller: string, file: string, isOfUnit = true): string => {
    const path = lines.find(([, names = '']) => names.split(',').includes(controller))?.[2] ?? '';
    const at = path.indexOf(unit);
    return at === -1
      ? ''
      : readProc(`${ROOT}/${controller}${isOfUnit ? path.slice(0, at + unit.length) : path}/${file}`);
  };
  // VPN clients mount net_cls of version 1 beside the unified hierarchy.
  const isUnified = !lines.some(([, names = '']) => names.includes('cpuacct'));
  const cpuSeconds = isUnified
    ? Number(/^usage_usec (\d+)/m.exec(read('', 'cpu.stat'))?.[1] ?? 0) / 1e6
    : Number(read('cpuacct', 'cpuacct.usage')) / 1e9;
  // The page cache does not count, because the kernel can reclaim it.
  const sizes = read(isUnified ? '' : 'memory', 'memory.stat').matchAll(
    isUnified ? /^(?:anon|shmem) (\d+)/gm : /^total_(?:rss|shmem) (\d+)/gm,
  );
  const memoryBytes = [...sizes].reduce((sum, [, bytes]) => sum + Number(bytes), 0);
  if (memoryBytes > 0) return { cpuSeconds, memoryBytes };
  // Raspberry Pi OS boots without the memory controller.
  const pids = read(isUnified ? '' : 'pids', 'cgroup.procs', false).match(/\d+/g) ?? [];
  return { cpuSeconds, memoryBytes: residentBytes(pids.map(Number)) };
}
