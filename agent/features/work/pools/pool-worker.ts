/** A worker as the coordinator sees it. Pure. */
import type { WorkerView } from './contract.ts';
import type { Job } from './job.ts';
import type { Lease } from './messages.ts';
import { WorkerHealth } from './worker-health.ts';

export type WorkerEvent = Lease | { readonly revoked: string } | { readonly recorded: string } | 'heartbeat';

export interface WorkerConnection {
  push(event: WorkerEvent): void;
  close(): void;
}

export class PoolWorker {
  readonly id: string;
  readonly name: string;
  readonly concurrency: number;
  readonly health: WorkerHealth;
  /** The jobs leased to this worker, by lease key, oldest first. */
  readonly leases = new Map<string, Job>();
  connection: WorkerConnection | undefined;
  isDraining = false;
  heardAt = 0;
  /** The sequence number of this worker's latest lease. It breaks ties, so that idle workers get jobs in turn. */
  lastLease = 0;

  constructor(id: string, name: string, concurrency: number) {
    this.id = id;
    this.name = name;
    this.concurrency = concurrency;
    this.health = new WorkerHealth(concurrency);
  }

  get isAvailable(): boolean {
    return this.connection !== undefined && !this.isDraining;
  }

  get jobsPerSecond(): number | null {
    const { meanMs } = this.health;
    return meanMs === null ? null : (1_000 * this.concurrency) / Math.max(meanMs, 0.001);
  }

  /**
   * Returns whether this worker gets the next job before `other`: it has the lower load, or at equal load has waited
   * longer.
   */
  isBefore(other: PoolWorker): boolean {
    return (
      (this.leases.size / this.concurrency - other.leases.size / other.concurrency ||
        this.lastLease - other.lastLease) < 0
    );
  }
}

export function workerViews(workers: readonly PoolWorker[], now: number): WorkerView[] {
  const speedOf = ({ isDraining, health, jobsPerSecond }: PoolWorker): number =>
    isDraining || health.state === 'probation' ? 0 : (jobsPerSecond ?? 0);
  const total = workers.reduce((sum, worker) => sum + speedOf(worker), 0);
  return workers
    .map((worker): WorkerView => {
      const { name, concurrency, jobsPerSecond, health } = worker;
      return {
        name,
        state: worker.isDraining ? 'draining' : health.state,
        reason: health.reason,
        concurrency,
        inFlight: worker.leases.size,
        heartbeatAgoMs: Math.round(now - worker.heardAt),
        succeeded: health.succeeded,
        failed: health.failed,
        jobsPerSecond,
        share: jobsPerSecond === null || total === 0 ? null : speedOf(worker) / total,
      };
    })
    .sort((a, b) => a.name.localeCompare(b.name));
}
