/** The agent's own resource use, without the periods in which it transferred users' data. Pure. */
import { DAY, SECOND } from '#core/time/time.ts';
import type { Snapshot } from './collector.ts';
import type { NodeCost } from './contract.ts';
import { METRICS_LIMITS as LIMITS } from './limits.ts';

type Counters = Pick<Snapshot, 'uptimeMs' | 'nodesUp' | 'agent'>;

export interface Usage {
  readonly ms: number;
  readonly cpuSeconds: number;
  readonly networkBytes: number;
  readonly writtenBytes: number;
}

export const NO_USAGE: Usage = { ms: 0, cpuSeconds: 0, networkBytes: 0, writtenBytes: 0 };

function usageOf({ uptimeMs, agent }: Counters): Usage {
  return {
    ms: uptimeMs,
    cpuSeconds: agent.cpuSeconds,
    networkBytes: agent.sentBytes + agent.receivedBytes,
    writtenBytes: agent.writtenBytes ?? 0,
  };
}

function add(a: Usage, b: Usage, sign: 1 | -1 = 1): Usage {
  return {
    ms: a.ms + sign * b.ms,
    cpuSeconds: a.cpuSeconds + sign * b.cpuSeconds,
    networkBytes: a.networkBytes + sign * b.networkBytes,
    writtenBytes: a.writtenBytes + sign * b.writtenBytes,
  };
}

/**
 * Returns `transfers` plus the usage between two snapshots if that period had more traffic than the mesh's own messages
 * explain. Otherwise returns it unchanged.
 */
export function countTransfer(transfers: Usage, before: Counters, after: Counters): Usage {
  const period = add(usageOf(after), usageOf(before), -1);
  const ownBytesMax = (LIMITS.ownBytesPerSecondMax * after.nodesUp * Math.max(period.ms, LIMITS.sampleMs)) / SECOND;
  return period.networkBytes > ownBytesMax ? add(transfers, period) : transfers;
}

export function costOf(now: Counters, transfers: Usage): NodeCost {
  const own = add(usageOf(now), transfers, -1);
  const perDay = (bytes: number): number => Math.round((bytes * DAY) / own.ms);
  return {
    uptimeMs: Math.round(now.uptimeMs),
    cpuPercent: (100 * own.cpuSeconds * SECOND) / own.ms,
    memoryBytes: now.agent.memoryBytes,
    networkBytesPerDay: perDay(own.networkBytes),
    writtenBytesPerDay: now.agent.writtenBytes === null ? null : perDay(own.writtenBytes),
  };
}
