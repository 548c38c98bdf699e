/** Takes snapshots of the machine's and the agent's counters, and computes metric values from two snapshots. */
import { readFileSync } from 'node:fs';
import type { HardwareInterface } from '#agent/features/cluster/hardware/contract.ts';
import { percentUsed } from '#agent/lib/facts/filesystems.ts';
import type { Platform, Sample } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { SECOND } from '#core/time/time.ts';
import type { ConditionKind } from '#mesh/node/state/views.ts';
import type { MetricName, Parts, Values } from './public/catalog.ts';
import { type DeviceCounters, type Filesystem, Machine, type MachineSnapshot } from './machine.ts';

export interface Snapshot extends MachineSnapshot {
  /** The time since the agent's process started. */
  readonly uptimeMs: number;
  /**
   * The hardware conditions that hold now, such as under-voltage. The hardware feature polls more often than metrics
   * are sampled, so it also sees short voltage drops.
   */
  readonly conditions: readonly ConditionKind[];
  readonly nodesUp: number;
  /** The metric samples that the other features provide. */
  readonly samples: readonly Sample[];
  readonly agent: {
    readonly cpuSeconds: number;
    readonly memoryBytes: number;
    readonly writtenBytes: number | null;
    readonly sentBytes: number;
    readonly receivedBytes: number;
  };
}

export function createCollector(platform: Platform, { facts, watch }: HardwareInterface): () => Snapshot {
  const machine = new Machine(facts);
  return () => {
    const { user, system } = process.cpuUsage();
    const { sent, received } = platform.io.traffic;
    return {
      ...machine.read(),
      uptimeMs: systemClock.mono(),
      conditions: watch.conditions.filter(({ until }) => until === null).map(({ kind }) => kind),
      nodesUp: platform.members.online().length,
      samples: platform.metrics(),
      agent: {
        cpuSeconds: (user + system) / 1e6,
        memoryBytes: process.memoryUsage.rss(),
        writtenBytes: writtenBytes(),
        sentBytes: sent,
        receivedBytes: received,
      },
    };
  };
}

/**
 * Returns the bytes that this process has written to block devices, in whole pages, or null if the kernel does not
 * count them.
 */
function writtenBytes(): number | null {
  try {
    return Number(/^write_bytes: (\d+)/m.exec(readFileSync('/proc/self/io', 'latin1'))?.[1]);
  } catch {
    // The kernel was built without I/O accounting.
    return null;
  }
}

/** Returns how full a file system is, as the higher percentage of its space and its inodes. */
const usedPercent = (filesystem: Filesystem): number => Math.max(...Object.values(percentUsed(filesystem)));
const fullestOf = ({ filesystems }: Snapshot): Filesystem | undefined =>
  filesystems.toSorted((a, b) => usedPercent(b) - usedPercent(a))[0];

function failedServices({ failedUnits, samples }: Snapshot): readonly string[] {
  const replicas = samples
    .filter(({ name, value }) => name === 'robonet_service_failing' && value === 1)
    .map(({ labels }) => labels?.['service'] ?? '');
  return [...failedUnits.filter((unit) => !unit.startsWith('robonet-')), ...replicas];
}

export function valuesBetween(before: Snapshot, after: Snapshot): Values {
  const seconds = (after.uptimeMs - before.uptimeMs) / SECOND;
  const rate = (from: number | null | undefined, to: number | null): number =>
    Math.max(0, (to ?? Number.NaN) - (from ?? Number.NaN)) / seconds;
  const total = (kind: 'disks' | 'interfaces', direction: 'input' | 'output'): number | null => {
    // A device that was just attached adds nothing.
    const earlier = (now: DeviceCounters): DeviceCounters =>
      before[kind].find(({ device }) => device === now.device) ?? now;
    return after[kind].length === 0
      ? null
      : after[kind].reduce((sum, now) => sum + rate(earlier(now)[direction], now[direction]), 0);
  };
  const busy = rate(before.cpuSeconds?.busy, after.cpuSeconds?.busy ?? null);
  const idle = rate(before.cpuSeconds?.idle, after.cpuSeconds?.idle ?? null);
  const { memory, temperatureCelsius, underVoltage } = after.sensors;
  const fullest = fullestOf(after);
  const values: Record<MetricName, number | null> = {
    cpu: (100 * busy) / (busy + idle),
    load: after.load,
    memory: memory === null ? null : 100 * (1 - memory.availableBytes / memory.bytes),
    disk: fullest === undefined ? null : usedPercent(fullest),
    disk_read: total('disks', 'input'),
    disk_write: total('disks', 'output'),
    network_in: total('interfaces', 'input'),
    network_out: total('interfaces', 'output'),
    temperature: temperatureCelsius,
    overheating: temperatureCelsius === null ? null : Number(after.conditions.includes('hot')),
    under_voltage: underVoltage === null ? null : Number(underVoltage || after.conditions.includes('under-voltage')),
    power: after.watts,
    failed_services: failedServices(after).length,
    tasks: after.samples.find(({ name }) => name === 'robonet_tasks_running')?.value ?? 0,
    nodes_up: after.nodesUp,
    agent_cpu: 100 * rate(before.agent.cpuSeconds, after.agent.cpuSeconds),
    agent_memory: after.agent.memoryBytes,
    agent_write: rate(before.agent.writtenBytes, after.agent.writtenBytes),
    agent_network: rate(
      before.agent.sentBytes + before.agent.receivedBytes,
      after.agent.sentBytes + after.agent.receivedBytes,
    ),
  };
  return Object.fromEntries(Object.entries(values).filter(([, value]) => Number.isFinite(value))) as Values;
}

export function partsOf(snapshot: Snapshot): Parts {
  return {
    disk: snapshot.filesystems
      .map((filesystem) => ({ name: filesystem.mount, value: usedPercent(filesystem) }))
      .sort((a, b) => b.value - a.value),
    failed_services: failedServices(snapshot).map((name, _, all) => ({ name, value: all.length })),
  };
}

export function detailsOf(snapshot: Snapshot): Partial<Record<MetricName, string>> {
  return { disk: fullestOf(snapshot)?.mount ?? '', failed_services: failedServices(snapshot).slice(0, 5).join(', ') };
}
