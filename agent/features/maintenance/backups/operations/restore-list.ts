/** The restores that run or have stopped: operations, and those that have only a record. */
import type { Operations } from '#agent/features/cluster/operations/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { isOpen, type OperationView } from '#agent/platform/operations/view.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { type RestoreOperation, restoreOrder } from '../public/restore.ts';
import { restoreRecordsIn } from '../public/migrations.ts';
import { restoreKind } from '../public/restore-kind.ts';

export interface OpenRestore extends RestoreOperation {
  /** The operation that runs the restore. Undefined for a restore that has only a record. */
  readonly operation?: OperationView;
}

export class RestoreList {
  /** The records of the restores that have no operation. */
  readonly earlier: FeatureStore<RestoreOperation>;
  readonly #platform: Platform;
  readonly #operations: Operations;

  constructor(platform: Platform, operations: Operations) {
    this.#platform = platform;
    this.#operations = operations;
    this.earlier = restoreRecordsIn(platform);
  }

  /** Returns the running and stopped restores, from this node's copy of the key-value store. */
  all(): OpenRestore[] {
    const open = this.#operations.list().filter((each) => each.kind === restoreKind.name && isOpen(each));
    const current = open.flatMap((operation): OpenRestore[] => {
      const order = restoreOrder.safeParse(operation.input).data;
      if (order === undefined) return [];
      const { node, startedAt, state, error } = operation;
      const failure = state === 'stopped' ? (error?.message ?? '') : null;
      return [{ id: order.plan, node, request: order.request, startedAt, failure, operation }];
    });
    const earlier = this.earlier.local.list('').entries.map(({ value }) => value);
    return [...current, ...earlier.filter(({ id }) => !current.some((each) => each.id === id))];
  }

  find(id: string): OpenRestore | undefined {
    return this.all().find((each) => each.id === id);
  }

  isRunning({ node, failure }: RestoreOperation): boolean {
    return failure === null && this.#platform.members.online().some(({ aid }) => aid === node);
  }

  isReading(path: string): boolean {
    return this.all().some((each) => each.request.from === path && this.isRunning(each));
  }

  async cancel(id: string): Promise<void> {
    await this.deleteEarlier(id);
    const operation = this.find(id)?.operation;
    if (operation !== undefined) await this.#operations.cancel(operation.id);
  }

  async deleteEarlier(id: string): Promise<void> {
    const entry = (await this.earlier.list('')).entries.find(({ value }) => value.id === id);
    if (entry !== undefined) await this.earlier.delete(entry.key, { ifRevision: entry.revision });
  }
}
