/** Turns the restores that this node began under release 0.4 into operations. */
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFaultAmong } from '#core/errors/fault.ts';
import type { Parts } from './parts.ts';
import { restoreKind } from '../public/restore-kind.ts';
import { readSealed, type StoredPlan } from './restore-plans.ts';

/** An entry of `restores.json`. */
interface Job extends Pick<StoredPlan, 'id' | 'request' | 'key' | 'nodes' | 'applied' | 'attempts'> {
  readonly plan: Omit<StoredPlan['plan'], 'writes'>;
  readonly lastImport?: number;
  readonly by: Principal;
}

export class EarlierRestores {
  readonly #parts: Parts;
  readonly #file: StateFile;
  #jobs: readonly Job[];

  constructor(parts: Parts, secrets: Secrets) {
    this.#parts = parts;
    this.#file = parts.platform.state.file({ name: 'restores.json', isCache: true });
    this.#jobs = readSealed<Job>(this.#file, secrets);
    // A client may be following one of these restores while the agent is updated.
    for (const job of this.#jobs) parts.plans.add(planOf(job));
  }

  /**
   * Starts an operation for each of this node's restores from release 0.4, and deletes their file. Safe to repeat after
   * a failure.
   */
  async adopt(): Promise<void> {
    const { platform, restores } = this.#parts;
    const self = platform.members.self().aid;
    const isOwn = restores
      .all()
      .some(({ node, failure, operation }) => node === self && !operation && failure === null);
    if (this.#jobs.length === 0 && !isOwn) return;
    for (const { key, value: record, revision } of (await restores.earlier.list('')).entries) {
      if (record.node !== self) continue;
      const job = this.#jobs.find(({ id }) => id === record.id);
      const failure =
        job === undefined ? 'its plan was lost' : await this.#start(job, record.startedAt, record.failure);
      if (failure === undefined) await restores.deleteEarlier(record.id);
      else if (record.failure === null)
        await restores.earlier.put(key, { ...record, failure: `${failure}; restore again` }, { ifRevision: revision });
    }
    this.#file.remove();
    this.#jobs = [];
  }

  /** Starts the operation that continues a restore. Returns the reason if the restore cannot continue. */
  async #start(job: Job, confirmedAt: number, failure: string | null): Promise<string | undefined> {
    const { operations, plans, restores } = this.#parts;
    if (restores.find(job.id)?.operation !== undefined) return undefined;
    const plan = plans.add(planOf(job));
    Object.assign(plan.stored, { confirmedAt, failure: failure ?? undefined });
    try {
      await operations.start({ kind: restoreKind.name, input: plans.orderOf(plan) }, job.by);
      return undefined;
    } catch (error) {
      const isFinal = isFaultAmong(error, [ERROR_CODE.operatorNotPermitted, ERROR_CODE.backupFolderBusy]);
      if (isFinal) return error.message;
      throw error;
    }
  }
}

function planOf({ id, request, key, nodes, applied, attempts, plan, lastImport }: Job): StoredPlan {
  return { id, request, key, nodes, applied, attempts, plan: { ...plan, writes: [] }, before: { lastImport } };
}
