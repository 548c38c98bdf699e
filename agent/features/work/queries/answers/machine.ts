/** Answers that use facts the agent already collects. */
import { availableParallelism } from 'node:os';
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import { QUESTION_LIMITS as LIMITS } from '#agent/features/work/queries/public/limits.ts';
import { Sensors } from '#agent/lib/facts/sensors.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Answerer } from './answer.ts';

export const inventory: Answerer = ({ mesh }) => {
  const { capabilities } = mesh.ownStatus().self;
  if (capabilities === null) return [];
  const { model, profile, arch, cpu, memoryBytes, os, kernel, agentVersion } = capabilities;
  return [{ model: model ?? profile, arch, cores: cpu.cores, memory: memoryBytes, os, kernel, agent: agentVersion }];
};

export const temperature: Answerer = ({ facts }) => [{ temperature: new Sensors(facts).read().temperatureCelsius }];

export const memory: Answerer = ({ facts }) => {
  const found = new Sensors(facts).read().memory;
  return found === null ? [] : [space(found.bytes, found.availableBytes)];
};

export const load: Answerer = async ({ facts }) => {
  const wanting = Number.parseFloat(facts.text('/proc/loadavg') ?? '');
  const uptime = new Sensors(facts).read().uptimeSeconds;
  return [
    {
      busy: Number.isFinite(wanting) ? Math.round((100 * wanting) / availableParallelism()) : null,
      uptime: uptime === null ? null : Math.floor(uptime),
      cpu: await cpuUse(facts),
    },
  ];
};

async function cpuUse(facts: FactsRoot): Promise<number | null> {
  const before = facts.text('/proc/stat');
  if (before === null) return null;
  await systemClock.sleep(LIMITS.cpuSampleMs);
  return cpuUseBetween(before, facts.text('/proc/stat') ?? '');
}

/**
 * Returns the CPU use in percent between two readings of /proc/stat, or null if no time has passed. The file's first
 * line counts ticks: user, nice, system, idle, iowait, irq, softirq, steal.
 */
export function cpuUseBetween(before: string, after: string): number | null {
  const [first = [], second = []] = [before, after].map((text) => text.split(/\s+/, 9).slice(1).map(Number));
  const ticks = second.map((value, at) => value - (first[at] ?? 0));
  const total = ticks.reduce((sum, value) => sum + value, 0);
  return total > 0 ? Math.round((100 * (total - (ticks[3] ?? 0) - (ticks[4] ?? 0))) / total) : null;
}

/**
 * Answers the `disk` query with one row for each file system. A file system that cannot be measured has null values.
 */
export const disk: Answerer = ({ facts }) =>
  facts.filesystems().map(({ mount, usage }) => ({
    mount,
    ...(typeof usage === 'string' ? { size: null, free: null, used: null } : space(usage.bytes, usage.freeBytes)),
  }));

function space(size: number, free: number): { readonly size: number; readonly free: number; readonly used: number } {
  return { size, free, used: Math.round((100 * (size - free)) / size) };
}
