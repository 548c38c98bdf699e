/** One node of the store: serves the other nodes and runs the background work. */
import { Catalog } from './catalog.ts';
import { Cluster } from './cluster.ts';
import type { Context } from './context.ts';
import { Database } from './database.ts';
import type { Environment } from './environment.ts';
import { Holder } from './holder.ts';
import { OBJECT_LIMITS as LIMITS } from './limits.ts';
import type { Input, Message, Method, Output, Pieces, Report, SealedRecord } from './protocol.ts';
import { Reader } from './reader.ts';
import { RecordLog } from './record-log.ts';
import { Repair, type ScrubProgress } from './repair.ts';
import { BATCH_BYTES, Replicator } from './replicator.ts';
import { purgeExpired, resolveConflicts } from './retention.ts';
import type { StoreKey } from './store-key.ts';
import { Writer } from './writer.ts';

const CHANGES_PER_RESPONSE = 500;
/** Larger meshes poll less often, so that each node sends about ten requests a second at most. */
const SYNC_MS_PER_NODE = 100;

type Handlers = { readonly [Name in Method]: (input: Input<Name>, from: string, data: Pieces) => Promise<Message<Output<Name>>> | Message<Output<Name>> };

/** What a node can do once it has the key. */
export interface Unlocked extends Context {
  readonly reader: Reader;
  readonly writer: Writer;
  readonly repair: Repair;
}

export class StorageNode {
  readonly cluster: Cluster;
  readonly holder: Holder;
  readonly replicator: Replicator;
  unlocked: Unlocked | undefined;
  readonly #env: Environment;
  readonly #database: Database;
  readonly #catalog: Catalog;
  readonly #log: RecordLog;
  readonly #epoch: string;
  readonly #openWrites = new Set<string>();
  /** The end of the log when this node began to drain. Later writes do not rely on it. */
  #inServiceSeq = 0;
  #wasDraining = false;

  constructor(env: Environment) {
    this.#env = env;
    this.#database = new Database(env);
    this.#catalog = new Catalog(this.#database);
    this.#log = new RecordLog(env, this.#database, this.#catalog);
    this.holder = new Holder(env, this.#database, this.#log);
    this.cluster = new Cluster(env, (from, method, request) => this.serve(from, method, request));
    this.replicator = new Replicator(env, this.#database, this.#log, this.cluster);
    this.#epoch = this.#database.readState('epoch') ?? env.randomHex(8);
    this.report();
  }

  /** Background work runs until the environment stops its timers. */
  async start(key: StoreKey | undefined): Promise<void> {
    const database = this.#database;
    if (database.readState('epoch') === undefined) await database.commit(() => database.writeState('epoch', this.#epoch));
    if (key !== undefined) await this.unlock(key);
    const syncMs = (): number => Math.max(LIMITS.syncMs, SYNC_MS_PER_NODE * this.#env.members().length);
    this.#repeat(syncMs, async () => {
      this.report();
      void this.replicator.pullAll();
    });
    this.#repeat(
      () => LIMITS.syncMs / 3,
      async () => {
        if (this.unlocked === undefined) return;
        await this.replicator.catchUp();
        await resolveConflicts(this.unlocked, this.unlocked.writer);
        await this.unlocked.repair.step();
      },
    );
    this.#repeat(
      () => LIMITS.collectMs,
      () => this.collect(),
    );
    this.#repeat(
      () => LIMITS.auditMs,
      async () => {
        await this.holder.removeStrayFiles();
        const scrubbedAt = database.readState<number>('scrubbed');
        if (scrubbedAt === undefined) await database.commit(() => database.writeState('scrubbed', this.#env.now()));
        else if (this.#env.now() - scrubbedAt > LIMITS.scrubMs) await this.scrub({ checkedBytes: 0, unavailable: [] });
      },
    );
  }

  async unlock(key: StoreKey): Promise<Unlocked> {
    await this.#log.unlock(key);
    if (this.unlocked !== undefined) return this.unlocked;
    const { holder, cluster, replicator } = this;
    const context = { env: this.#env, key, database: this.#database, catalog: this.#catalog, log: this.#log, holder, cluster, replicator };
    const reader = new Reader(context);
    this.#log.onVersion.add(({ name, conflictOf }) => {
      if (conflictOf !== null) this.#env.notify('OBJECT_CONFLICT', `"${conflictOf}" was changed on two nodes at once; the earlier change is kept as "${name}"`);
    });
    this.unlocked = { ...context, reader, writer: new Writer(context, reader, this.#openWrites), repair: new Repair(context, reader) };
    this.report();
    return this.unlocked;
  }

  /** Also refreshes what this node's own placement decisions use. */
  report(): Report {
    if (!this.#wasDraining || !this.cluster.isDraining()) this.#inServiceSeq = this.#log.durableSeq;
    this.#wasDraining = this.cluster.isDraining();
    const report = { ...this.holder.report(), epoch: this.#epoch, hasKey: this.unlocked !== undefined };
    Object.assign(this.cluster.peer(this.#env.self), { report, absentSince: null, isSlow: false });
    return report;
  }

  async collect(): Promise<void> {
    if (this.unlocked !== undefined) {
      await this.replicator.catchUp();
      await purgeExpired(this.unlocked);
    }
    await this.holder.dropAbandoned(async () => {
      const own = [...this.#openWrites];
      return (await this.replicator.openWrites())?.concat(own);
    });
  }

  async scrub(progress: ScrubProgress): Promise<void> {
    await this.unlocked?.repair.scrub(progress);
    await this.#database.commit(() => this.#database.writeState('scrubbed', this.#env.now()));
    this.report();
  }

  /** What the mesh would miss if this node were unplugged now. */
  soleHoldings(): { readonly bytes: number; readonly hasRecords: boolean; readonly hasKey: boolean } {
    this.report();
    const others = this.cluster.reachable().filter(({ id, isDraining }) => id !== this.#env.self && !isDraining);
    const upToDate = others.filter(({ id }) => this.cluster.peer(id).copiedSeq >= this.#inServiceSeq);
    const isEmpty = this.#log.durableSeq === 0;
    return {
      bytes: this.holder.neededBytes([...this.#openWrites, ...others.flatMap(({ id }) => this.cluster.peer(id).openWrites)]),
      hasRecords: !isEmpty && upToDate.length < this.cluster.copiesNeeded(false),
      hasKey: !isEmpty && this.unlocked !== undefined && !others.some(({ report }) => report.hasKey),
    };
  }

  /** The transport has checked the caller's access. */
  async serve<Name extends Method>(from: string, method: Name, { value, data = [] }: Message<Input<Name>>): Promise<Message<Output<Name>>> {
    return this.#handlers[method](value, from, data);
  }

  readonly #handlers: Handlers = {
    changes: ({ epoch, after }, from) => {
      const copiedSeq = epoch === this.#epoch ? after : 0;
      this.cluster.peer(from).copiedSeq = copiedSeq;
      return { value: { ...this.#log.changes(copiedSeq, CHANGES_PER_RESPONSE), report: this.report(), open: [...this.#openWrites] } };
    },
    fetch: ({ ids }) => {
      const records: SealedRecord[] = [];
      let [count, bytes] = [0, 0];
      for (; count < ids.length && bytes < BATCH_BYTES; count += 1) {
        const record = this.#log.read(ids[count] ?? '');
        if (record !== undefined) records.push(record);
        bytes += record?.body.length ?? 0;
      }
      return { value: { records, count } };
    },
    push: async ({ records }) => {
      await this.#database.commit(() => records.forEach((record) => this.#log.apply(record)));
      return { value: null };
    },
    put: async ({ claim }, _, data) => ({ value: !this.cluster.isDraining() && (await this.holder.put(claim, data)) }),
    get: async ({ chunk }) => {
      const data = await this.holder.get(chunk);
      return data === undefined ? { value: false } : { value: true, data: [data] };
    },
    claim: async ({ claims }) => ({ value: await this.holder.claim(claims) }),
    probe: ({ claims }) => ({ value: claims.map((claim) => this.holder.has(claim)) }),
    confirm: async ({ claims }) => ({ value: await this.holder.confirm(claims) }),
    release: async ({ claims, keepers }) => ({
      value: await this.holder.release(claims, async () => {
        const responses = await Promise.all([...new Set(keepers)].map((node) => this.cluster.call(node, 'confirm', { claims })));
        return claims.map((_, index) => responses.length >= this.cluster.copiesWanted() && responses.every((response) => response?.value[index] === true));
      }),
    }),
    reject: async ({ chunk }) => {
      await this.holder.verify(chunk, true);
      return { value: null };
    },
  };

  #repeat(delayMs: () => number, work: () => Promise<void>): void {
    const run = (): void =>
      void work()
        .catch(this.#env.onError)
        .finally(() => this.#env.after(delayMs(), run));
    this.#env.after(0, run);
  }
}
