/** The plans of this node's restores. A confirmed plan is stored until its operation has ended. */
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import type { Envelope } from '#agent/lib/secrets/schemas.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { digestOf } from '#agent/platform/operations/signature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { advise, listing } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { MINUTE, type Millis } from '#core/time/time.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import type { PinnedPlan, RestoreEvent, RestoreOrder, RestoreRequest } from '../public/restore.ts';
import { errors } from '../storage/errors.ts';

const LABEL = 'restores';
/** Time for the operation to be stored after its plan was. */
const START_MS = MINUTE;

/** The part of a restore's plan that is stored on disk, and survives a power cut. */
export interface StoredPlan {
  readonly id: string;
  readonly request: RestoreRequest;
  /** The text of the recovery key, without the secrets key. */
  readonly key: string;
  readonly plan: PinnedPlan;
  /** The salt of the plan's digest. Only a restore that another node could continue has a salt. */
  readonly salt?: string | undefined;
  /** The identities of the nodes that were online when the restore was planned. */
  readonly nodes: readonly string[];
  readonly applied: string[];
  /** The app's last import before this restore. Undefined until the first step has read it. */
  before?: { readonly lastImport: number | undefined };
  /** The number of attempts since `confirmedAt`. */
  attempts: number;
  /** When an admin last started or resumed the restore. */
  confirmedAt?: Millis;
  /** The operation's `startedAt` at its last step. Resuming the operation changes that time. */
  startedAt?: Millis;
  /** Why the restore had stopped before it had an operation. */
  failure?: string | undefined;
}

/** The private data of the operation. */
export type FixedPlan = Pick<StoredPlan, 'salt' | 'key' | 'plan' | 'nodes'>;

export function fixedPlanOf({ salt, key, plan, nodes }: StoredPlan): FixedPlan | undefined {
  return salt === undefined ? undefined : { salt, key, plan, nodes };
}

export interface Plan {
  readonly stored: StoredPlan;
  /** The ID of the restore's operation, once that has run. */
  operation?: string;
  /** The `report` and `end` events of the last attempt. */
  result?: readonly RestoreEvent[] | undefined;
  /** The monotonic time since which the restore has been waiting for its nodes. */
  interruptedAt?: Millis | undefined;
  /** The monotonic time at which the plan was last confirmed and stored. */
  keptAt?: Millis;
  hasEnded?: true;
  /** The client that follows the restore. An unsigned restore acts with this client's newer session token. */
  follower?: Principal;
}

export function readSealed<Value>(file: StateFile, secrets: Secrets): Value[] {
  return file.readJson((sealed) => JSON.parse(secrets.open(LABEL, sealed as Envelope) ?? '[]') as Value[]).value ?? [];
}

export class RestorePlans {
  readonly #platform: Platform;
  readonly #file: StateFile;
  readonly #all = new Map<string, Plan>();
  readonly #confirmed = new Set<Plan>();

  constructor(platform: Platform, secrets: Secrets) {
    this.#platform = platform;
    this.#file = platform.state.file({ name: 'restore-plans.json', isCache: true });
    for (const stored of readSealed<StoredPlan>(this.#file, secrets)) this.#confirmed.add(this.add(stored));
  }

  /** Registers a plan in memory, and returns it. A plan that is not confirmed is forgotten after `planMs`. */
  add(stored: StoredPlan): Plan {
    const plan = this.#all.get(stored.id) ?? { stored };
    this.#all.set(stored.id, plan);
    this.#platform.clock
      .after(LIMITS.planMs, () => {
        if (!this.#confirmed.has(plan)) this.#all.delete(stored.id);
      })
      .unref();
    return plan;
  }

  find(id: string): Plan {
    const plan = this.#all.get(id);
    if (plan !== undefined) return plan;
    throw new Fault(errors.restoreUnfinished, 'the node no longer knows that restore', {
      next: advise`If it had begun, ${listing('status')} reports it unless it has succeeded. Otherwise restore again.`,
    });
  }

  has(id: string): boolean {
    return this.#all.has(id);
  }

  orderOf({ stored }: Plan): RestoreOrder {
    const { id, request, plan } = stored;
    const fixed = fixedPlanOf(stored);
    const { aid } = this.#platform.members.self();
    return {
      node: aid,
      plan: id,
      ...(fixed && { planDigest: digestOf(fixed) }),
      request,
      operators: plan.summary.operators,
      writes: plan.writes,
    };
  }

  async confirm(plan: Plan): Promise<void> {
    const save = await this.saver();
    plan.keptAt = this.#platform.clock.mono();
    this.#confirmed.add(plan);
    save();
  }

  /** Deletes the stored plans for which `isOpen` is false. Needs a quorum if there are any. */
  async release(isOpen: (id: string) => boolean): Promise<void> {
    const { clock, store } = this.#platform;
    const isStarting = ({ operation, keptAt = -Infinity }: Plan): boolean =>
      operation === undefined && clock.mono() - keptAt < START_MS;
    const ended = (): Plan[] => [...this.#confirmed].filter((plan) => !isOpen(plan.stored.id) && !isStarting(plan));
    if (ended().length === 0) return;
    // After a restart, this node's copy of the key-value store may lack the operation.
    await store.get('');
    const save = await this.saver();
    for (const plan of ended()) {
      plan.hasEnded = true;
      this.#confirmed.delete(plan);
      this.add(plan.stored);
    }
    save();
  }

  /**
   * Returns a function that writes the confirmed plans to disk. The plans hold the values of secrets, so the file is
   * sealed like a secret.
   */
  async saver(): Promise<() => void> {
    const { api, members } = this.#platform;
    const readers = await api.call('secrets.readers', { name: LABEL, nodes: [members.self().aid] });
    return () =>
      this.#file.writeJson(seal(LABEL, JSON.stringify(Array.from(this.#confirmed, ({ stored }) => stored)), readers));
  }
}
