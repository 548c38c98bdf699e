/** Decides when the leader records an app's memory use. Each record is a write on every node's disk, so it follows peaks. */
import type { ReplicaStatus } from '../public/schemas.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';

export class MemoryUse {
  /** For each service that uses clearly less memory than is recorded: since when, and its peak in that time. */
  readonly #lows = new Map<string, { readonly since: number; readonly peakBytes: number }>();

  /** Returns the memory use to record for a service, or undefined if the record should stay as it is. */
  toRecord(
    name: string,
    recordedBytes: number | undefined,
    replicas: readonly ReplicaStatus[],
    now: number,
  ): number | undefined {
    const measured = replicas.flatMap(({ state, memoryBytes }) => (state === 'healthy' ? (memoryBytes ?? []) : []));
    if (measured.length === 0) return undefined;
    const bytes = Math.max(LIMITS.memoryBytesMin, ...measured);
    const { since, peakBytes } = this.#lows.get(name) ?? { since: now, peakBytes: 0 };
    this.#lows.delete(name);
    if (recordedBytes === undefined || bytes > recordedBytes * LIMITS.memoryTolerance) return bytes;
    if (bytes * LIMITS.memoryTolerance >= recordedBytes) return undefined;
    const low = { since, peakBytes: Math.max(peakBytes, bytes) };
    if (now - since >= LIMITS.memoryDecayMs) return low.peakBytes;
    this.#lows.set(name, low);
    return undefined;
  }
}
