/**
 * Reads cgroup limits: a container may have 512 MiB on an 8 GiB machine. It uses the groups of process 1 and their parents, which apply to the whole node; the
 * agent's own `MemoryMax` applies only to the agent. Tries cgroup v2, then v1.
 */
import type { FactsRoot } from './facts-root.ts';

const mounted = '/sys/fs/cgroup';

/** The memory and CPU limits that cgroups put on the whole node. Null means that no limit was found. */
export interface Allowance {
  readonly memoryBytes: number | null;
  /** The CPU limit in whole cores, at least 1. */
  readonly cores: number | null;
}

/** Returns the strictest memory and CPU limits of process 1's cgroup and its parents. */
export function readAllowance(root: FactsRoot): Allowance {
  const memory: number[] = [];
  const processors: number[] = [];
  for (const at of groupsOf(root, '')) {
    memory.push(...bytes(root.text(`${at}/memory.max`)));
    const [quota, period] = (root.text(`${at}/cpu.max`) ?? '').split(/\s+/);
    processors.push(...share(quota, period), ...listed(root.text(`${at}/cpuset.cpus.effective`)));
  }
  for (const at of groupsOf(root, 'memory')) memory.push(...bytes(root.text(`${at}/memory.limit_in_bytes`)));
  for (const at of groupsOf(root, 'cpu'))
    processors.push(
      ...share(root.text(`${at}/cpu.cfs_quota_us`) ?? undefined, root.text(`${at}/cpu.cfs_period_us`) ?? undefined),
    );
  for (const at of groupsOf(root, 'cpuset')) processors.push(...listed(root.text(`${at}/cpuset.effective_cpus`)));
  return {
    memoryBytes: memory.length === 0 ? null : Math.min(...memory),
    cores: processors.length === 0 ? null : Math.max(1, Math.floor(Math.min(...processors))),
  };
}

/** The memory limit minus unreclaimable usage. Null if either is unknown. */
export function allowedMemoryLeft(root: FactsRoot, limitBytes: number): number | null {
  const left: number[] = [];
  for (const [controller, current, file] of [
    ['', 'memory.current', 'inactive_file'],
    ['memory', 'memory.usage_in_bytes', 'total_inactive_file'],
  ] as const)
    for (const at of groupsOf(root, controller)) {
      const [used] = bytes(root.text(`${at}/${current}`));
      const [droppable] = bytes(
        new RegExp(`^${file} (\\d+)$`, 'm').exec(root.text(`${at}/memory.stat`) ?? '')?.[1] ?? null,
      );
      const [own] = bytes(root.text(`${at}/${controller === '' ? 'memory.max' : 'memory.limit_in_bytes'}`));
      if (used !== undefined && own === limitBytes) left.push(Math.max(0, limitBytes - used + (droppable ?? 0)));
    }
  return left.length === 0 ? null : Math.min(...left);
}

/**
 * Returns the cgroup folders from that of process 1 up to the mount point, or only the mount point if the path is not
 * visible. `controller` is empty for cgroup v2.
 */
function groupsOf(root: FactsRoot, controller: string): readonly string[] {
  const line = (root.text('/proc/1/cgroup') ?? '').split('\n').find((each) => {
    const [number, names] = each.split(':');
    return controller === '' ? number === '0' && names === '' : names?.split(',').includes(controller) === true;
  });
  const top = controller === '' ? mounted : `${mounted}/${controller}`;
  const path = line?.split(':').slice(2).join(':') ?? '/';
  const parts = path.includes('..') ? [] : path.split('/').filter((part) => part !== '');
  return [...parts.map((_part, index) => `${top}/${parts.slice(0, parts.length - index).join('/')}`), top];
}

function bytes(text: string | null): readonly number[] {
  return text !== null && /^\d{1,19}$/.test(text) ? [Number(text)] : [];
}

function share(quota: string | undefined, period: string | undefined): readonly number[] {
  const allowed = Number(quota);
  const of = Number(period);
  return Number.isInteger(allowed) && Number.isInteger(of) && allowed > 0 && of > 0 ? [allowed / of] : [];
}

/** Counts the processors in a cpuset list, such as four for `0-2,5`. Returns an empty array for invalid text. */
function listed(text: string | null): readonly number[] {
  if (text === null || !/^\d+(-\d+)?(,\d+(-\d+)?)*$/.test(text)) return [];
  return [
    text
      .split(',')
      .map((part) => part.split('-').map(Number))
      .reduce((sum, [first = 0, last = first]) => sum + Math.max(0, last - first + 1), 0),
  ];
}
