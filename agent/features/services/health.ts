/** Turns observations of one version of a replica into its state. Pure. */
import type { ReplicaStatus } from './contract.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import type { ProcessState } from './supervisor.ts';

export class Health {
  status: Omit<ReplicaStatus, 'version'> = { state: 'starting', restarts: 0, detail: null };
  #process = { pid: 0, since: 0, hasPassed: false, failures: 0 };
  /** The supervisor counts from zero after each restart that a failed check caused. */
  #earlierRestarts = 0;

  /** `failure` is the result of the health check. Returns whether the process must be restarted. */
  observe({ pid, restarts, exit }: Omit<ProcessState, 'version'>, failure: string | null, now: number): boolean {
    this.status = { ...this.status, restarts: this.#earlierRestarts + restarts };
    if (pid === 0) {
      this.fail(`the command ${exit}`);
      return false;
    }
    if (pid !== this.#process.pid) {
      if (this.#process.pid !== 0 && this.status.state !== 'failing') this.fail('the command exited and was restarted');
      this.#process = { pid, since: now, hasPassed: false, failures: 0 };
    }
    const current = this.#process;
    if (failure === null) {
      current.failures = 0;
      current.hasPassed = true;
      if (now - current.since >= LIMITS.minUptimeMs) this.status = { ...this.status, state: 'healthy', detail: null };
      return false;
    }
    current.failures += 1;
    const mustRestart = current.hasPassed ? current.failures >= LIMITS.failedChecksMax : now - current.since >= LIMITS.startMsMax;
    if (current.hasPassed || mustRestart) this.fail(failure);
    else if (this.status.state === 'starting') this.status = { ...this.status, detail: failure };
    if (mustRestart) this.#earlierRestarts += restarts + 1;
    return mustRestart;
  }

  fail(detail: string): void {
    this.status = { ...this.status, state: 'failing', detail };
  }
}
