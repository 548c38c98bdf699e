/** What the feature's handlers and the steps of its operations share. */
import type { Operations } from '#agent/features/cluster/operations/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Registry } from '../records/registry.ts';
import type { RestoreList } from './restore-list.ts';
import type { RestorePlans } from './restore-plans.ts';
import type { Scheduler } from './scheduler.ts';

export interface Parts {
  /** The platform with the agent's own rights, rather than a caller's. */
  readonly platform: Platform;
  readonly operations: Operations;
  readonly registry: Registry;
  readonly scheduler: Scheduler;
  readonly restores: RestoreList;
  readonly plans: RestorePlans;
}

declare module '#agent/platform/contract/contract.ts' {
  interface Provided {
    backups: Parts;
  }
}
