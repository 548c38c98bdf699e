/**
 * Divides the replicated store among the features. Each has a reserve that the others cannot take, and all share the rest. The node
 * that submits a write enforces this, so the replicated rules stay the same for agents of every version.
 */
import { type Advice, adviceOf, advise, inTerminal } from '#core/errors/advice.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { Store } from '#mesh/driver/store/store.ts';
import { STORE_LIMITS } from '#mesh/store/limits.ts';
import { chargeOf } from '#mesh/store/rules.ts';
import { STORE_ERRORS, type Transaction, type Write } from '#mesh/store/types.ts';
import type { Health } from '../health/health.ts';
import { remedy } from '../health/remedy.ts';
import { guardWrite, outsideCall } from '../control/call-scope.ts';
import { refuseInDryRun } from '../control/dry-run.ts';

const KIB = 1_024;

/** A feature's share of the replicated store, with advice on how a person can free space. */
interface Quota extends Partial<Advice> {
  readonly reservedBytes: number;
  /**
   * Space kept free above the feature's current use, for a feature that must write before it can delete its oldest
   * data.
   */
  readonly headroomBytes?: number;
}

export const STORE_QUOTAS: Readonly<Record<string, Quota>> = {
  kv: {
    reservedBytes: 2_048 * KIB,
    ...inTerminal('Find large keys with `robonet kv list`, and delete them with `robonet kv delete KEY`.'),
  },
  pools: { reservedBytes: 1_536 * KIB, headroomBytes: 1_024 * KIB },
  workflows: { reservedBytes: 768 * KIB, headroomBytes: 512 * KIB },
  config: { reservedBytes: 256 * KIB },
  secrets: { reservedBytes: 256 * KIB },
  services: { reservedBytes: 256 * KIB },
  alerts: { reservedBytes: 192 * KIB },
  plugins: { reservedBytes: 112 * KIB },
  voice: { reservedBytes: 64 * KIB },
  objects: { reservedBytes: 96 * KIB },
  sentinel: { reservedBytes: 64 * KIB },
  volumes: { reservedBytes: 48 * KIB },
  images: { reservedBytes: 32 * KIB, ...advise`Run ${remedy('repairs', 'image prune', ['images.prune', {}])}.` },
  ingress: { reservedBytes: 32 * KIB },
  s3: { reservedBytes: 32 * KIB },
  forge: { reservedBytes: 32 * KIB },
  drills: { reservedBytes: 32 * KIB },
  backups: { reservedBytes: 16 * KIB },
  metrics: { reservedBytes: 16 * KIB },
};

/**
 * The store space that no feature may borrow. It is for elections, writes that wait for approval, and writes that
 * several nodes submit at the same time.
 */
export const UNASSIGNED_BYTES = 256 * KIB;
/**
 * The key that records who requested the transaction that wrote it (requesters.ts). It is outside every quota, so that
 * requesters are recorded even when kv is full.
 */
export const KV_OPERATOR_KEY = 'kv-operator/last';
/**
 * The largest leased value that is exempt from quotas, because a full feature must still be able to elect the node that
 * deletes its old data.
 */
const LEASED_BYTES_MAX = KIB;
/**
 * A key prefix that is exempt from quotas. Its writer stays within `budget` by deleting results, and could not continue
 * after a refusal.
 */
const POOL_JOURNAL = 'pools/trusted/journal/';

/**
 * Returns the most bytes that a feature may use now. `used` gives the bytes under a first key segment, or of the whole
 * store for ''.
 */
export function limitOf(feature: string, used: (prefix: string) => number): number {
  const own = used(`${feature}/`);
  const free = STORE_LIMITS.totalBytesMax - used('');
  const claimed = Object.entries(STORE_QUOTAS)
    .filter(([name]) => name !== feature)
    .reduce(
      (sum, [name, { reservedBytes, headroomBytes = 0 }]) =>
        sum + Math.max(reservedBytes - used(`${name}/`), headroomBytes),
      UNASSIGNED_BYTES,
    );
  return Math.min(
    STORE_LIMITS.namespaceBytesMax,
    own + free,
    Math.max(STORE_QUOTAS[feature]?.reservedBytes ?? 0, own + free - claimed),
  );
}

export class StoreQuotas {
  readonly #store: MeshNode['store'];
  readonly #health: Health;
  /** Growth that this node has submitted and that is not applied yet, by feature. */
  readonly #inFlight = new Map<string, number>();
  readonly #refused = new Map<string, () => void>();

  constructor(store: MeshNode['store'], health: Health) {
    this.#store = store;
    this.#health = health;
  }

  /** Returns a view of the store that enforces this feature's quota. Keys are not prefixed. */
  for(feature: string): QuotaStore {
    const store = this.#store;
    return {
      local: store.local,
      get: (key) => outsideCall(() => store.get(key)),
      list: (prefix, options) => outsideCall(() => store.list(prefix, options)),
      delete: async (key, options) => {
        refuseInDryRun('write to the store');
        guardWrite(key);
        return store.delete(key, options);
      },
      watch: (prefix, options) => store.watch(prefix, options),
      onChange: (prefix, listener) => store.onChange(prefix, listener),
      recentChanges: (prefix, after) => store.recentChanges(prefix, after),
      storedChanges: (prefix, after) => store.storedChanges(prefix, after),
      decrypt: (entry) => store.decrypt(entry),
      lease: (ttlMs) => store.lease(ttlMs),
      put: (key, value, options) =>
        this.#write(feature, { writes: [{ kind: 'put', key, value, ...options }] }, () =>
          store.put(key, value, options),
        ),
      transact: (transaction) => this.#write(feature, transaction, () => store.transact(transaction)),
      requestApproval: (transaction, reason, unattended) =>
        this.#admit(feature, { writes: transaction.writes }, () =>
          store.requestApproval(transaction, reason, unattended),
        ),
      budget: () => this.#limit(feature) - (STORE_QUOTAS[feature]?.headroomBytes ?? 0),
    };
  }

  #limit(feature: string): number {
    return limitOf(feature, (prefix) => this.#store.used(prefix));
  }

  #room(feature: string): number {
    return this.#limit(feature) - this.#store.used(`${feature}/`);
  }

  /**
   * Submits a direct write. Unlike a request for approval it takes effect at once, so the current call's safeguard must
   * permit it.
   */
  async #write<Result>(feature: string, transaction: Transaction, submit: () => Promise<Result>): Promise<Result> {
    if (transaction.dryRun !== true)
      for (const write of transaction.writes) guardWrite('key' in write ? write.key : write.prefix);
    return this.#admit(feature, transaction, submit);
  }

  async #admit<Result>(
    feature: string,
    { writes, dryRun = false }: Transaction,
    submit: () => Promise<Result>,
  ): Promise<Result> {
    if (!dryRun) refuseInDryRun('write to the store');
    const bytes = Math.max(0, this.#growthOf(writes));
    const inFlight = (): number => this.#inFlight.get(feature) ?? 0;
    this.#inFlight.set(feature, inFlight() + bytes);
    try {
      if (bytes > 0 && inFlight() > this.#room(feature) && !writes.every(isExempt)) {
        const use = `${formatBytes(this.#store.used(`${feature}/`))} of the ${formatBytes(this.#limit(feature))}`;
        throw new Fault(STORE_ERRORS.quota, `${feature} is full: it uses ${use} that the replicated store has for it`, {
          next: this.#advice(feature),
        });
      }
      return await outsideCall(submit);
    } catch (error) {
      if (isFault(error, STORE_ERRORS.quota) && !dryRun) this.#report(feature, bytes, error);
      throw error;
    } finally {
      this.#inFlight.set(feature, inFlight() - bytes);
    }
  }

  #growthOf(writes: readonly Write[]): number {
    const { local } = this.#store;
    let bytes = 0;
    for (const write of writes) {
      if (write.kind === 'put' && write.key === KV_OPERATOR_KEY) continue;
      if (write.kind === 'delete-prefix')
        for (const entry of local.list(write.prefix).entries) bytes -= chargeOf(entry);
      else if (write.kind !== 'rule')
        bytes += (write.kind === 'put' ? chargeOf(write) : 0) - this.#store.plainChargeOf(write.key);
    }
    return bytes;
  }

  /** Returns advice on freeing space, aimed at the feature that most exceeds its reserve. */
  #advice(feature: string): Advice {
    const borrowed = (name: string): number => this.#store.used(`${name}/`) - (STORE_QUOTAS[name]?.reservedBytes ?? 0);
    const largest = Object.keys(STORE_QUOTAS).reduce(
      (most, name) => (borrowed(name) > borrowed(most) ? name : most),
      feature,
    );
    const advice = adviceOf({ next: `Remove what you no longer need from ${largest}.`, ...STORE_QUOTAS[largest] });
    return largest === feature ? advice : advise`Most of the shared space is used by ${largest}. ${advice}`;
  }

  /** Raises the problem that a feature's quota is full, and clears it once the refused write would fit. */
  #report(feature: string, bytes: number, { message }: Fault): void {
    const hasRoom = (): boolean => this.#room(feature) >= bytes;
    if (hasRoom()) return;
    const severity = feature === 'kv' ? 'warning' : 'critical';
    this.#health.raise(feature, {
      code: 'STORE_QUOTA_FULL',
      severity,
      text: `a write was refused: ${message}`,
      ...this.#advice(feature),
      remedies: STORE_QUOTAS[feature]?.remedies,
    });
    this.#refused.get(feature)?.();
    const stop = this.#store.onChange('', () => {
      if (!hasRoom()) return;
      stop();
      this.#health.clear(feature);
    });
    this.#refused.set(feature, stop);
  }
}

export interface QuotaStore extends Store, Pick<MeshNode['store'], 'recentChanges' | 'storedChanges' | 'decrypt'> {
  /** Bytes that the feature can keep now. It shrinks as others borrow, but not below what it holds. */
  budget(): number;
}

function isExempt(write: Write): boolean {
  if (write.kind !== 'put' || write.key === KV_OPERATOR_KEY) return true;
  return write.key.startsWith(POOL_JOURNAL) || ((write.lease ?? 0) !== 0 && write.value.length <= LEASED_BYTES_MAX);
}
