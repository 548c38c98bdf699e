import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { GateState, SyncGates } from './calls.ts';

/** No container has the seccomp filter, so every service has a gap. */
export class LinuxSyncGates implements SyncGates {
  readonly #folder: string;

  constructor(runDirectory: string) {
    this.#folder = join(runDirectory, 'sync-gate');
  }

  attach(): Promise<void> {
    return Promise.resolve();
  }

  hold(service: string): void {
    mkdirSync(this.#folder, { recursive: true });
    writeFileSync(join(this.#folder, `${service}.held`), '');
  }

  open(service: string): void {
    rmSync(join(this.#folder, `${service}.held`), { force: true });
  }

  release(): void {
    // No call waits.
  }

  state(service: string): GateState {
    const isHolding = existsSync(join(this.#folder, `${service}.held`));
    return { isHolding, waiting: undefined, syncs: 0, gap: { cause: 'started-ungated' } };
  }

  onChange(): () => void {
    return () => undefined;
  }
}
