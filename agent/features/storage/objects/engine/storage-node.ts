/** One node of the store: serves the other nodes and runs the background work. */
import { Fault } from '#core/errors/fault.ts';
import { Catalog } from './catalog.ts';
import { Cluster } from './cluster.ts';
import { Contacts } from './contacts.ts';
import type { Context } from './context.ts';
import { Database } from './database.ts';
import type { Environment } from './environment.ts';
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import { FreeLists } from './free-lists.ts';
import { Holder } from './holder.ts';
import { Journal } from './journal.ts';
import type { KeyRing } from './key-ring.ts';
import { OBJECT_LIMITS as LIMITS } from '#agent/features/storage/objects/public/limits.ts';
import type { IndexState, Input, Message, Method, Output, Report } from './protocol.ts';
import type { Pieces, SealedRecord } from '#agent/features/storage/objects/public/sealed-record.ts';
import { Reader } from './reader.ts';
import { isRebuilt, reclaimChunks } from './rebuild.ts';
import { RecordLog } from './record-log.ts';
import { Repair, type ScrubProgress } from './repair.ts';
import { BATCH_BYTES, CHANGES_PER_RESPONSE, Replicator } from './replicator.ts';
import { freeExpired, resolveConflicts } from './retention.ts';
import { Trash } from './trash.ts';
import { Writer } from './writer.ts';

/** Larger meshes poll less often, so that each node sends about three requests a second at most. */
const SYNC_MS_PER_NODE = 300;

type Handlers = {
  readonly [Name in Method]: (
    input: Input<Name>,
    from: string,
    data: Pieces,
  ) => Promise<Message<Output<Name>>> | Message<Output<Name>>;
};

/** The components that a storage node has once it has the key. */
export interface Unlocked extends Context {
  readonly reader: Reader;
  readonly writer: Writer;
  readonly repair: Repair;
}

export class StorageNode {
  readonly cluster: Cluster;
  readonly contacts: Contacts;
  readonly holder: Holder;
  readonly replicator: Replicator;
  readonly freeLists: FreeLists;
  unlocked: Unlocked | undefined;
  /** True if the last attempt to rebuild the index found too few sources to complete it. */
  isRebuildStuck = false;
  readonly #env: Environment;
  readonly #database: Database;
  readonly #catalog: Catalog;
  readonly #trash: Trash;
  readonly #log: RecordLog;
  readonly #journal: Journal;
  readonly #openWrites = new Set<string>();
  #epoch: string;
  #index: IndexState;
  #rebuilding: Promise<void> | undefined;
  #hasAdopted = false;
  /** The end of the log when this node began to drain. Later writes do not count this node as a copy. */
  #inServiceSeq = 0;
  #wasDraining = false;

  constructor(host: Environment) {
    const env: Environment = { ...host, members: () => this.contacts.select(host.members(), this.holder.hasChunks) };
    this.#env = env;
    this.#database = new Database(env);
    const database = this.#database;
    this.contacts = new Contacts(env.self, database);
    this.#catalog = new Catalog(database);
    this.#trash = new Trash(env, database);
    this.#log = new RecordLog(env, database, this.#catalog, this.#trash);
    this.#journal = new Journal(env, database, this.#log);
    this.holder = new Holder(env, database, this.#log);
    this.cluster = new Cluster(env, (from, method, request) => this.serve(from, method, request));
    this.replicator = new Replicator(env, database, this.#log, this.cluster, this.contacts);
    this.freeLists = new FreeLists(env, database, this.#log, this.cluster);
    const epoch = database.readState<string>('epoch');
    this.#epoch = epoch ?? env.randomHex(8);
    this.#index = database.readState('index') ?? (epoch === undefined ? 'partial' : 'complete');
    this.holder.keepsAll = !this.isComplete;
    database.onDurable = () => {
      try {
        this.#journal.append(this.isComplete);
      } catch (error) {
        env.onError(error); // the background work tries again
      }
    };
    this.report();
  }

  /** Whether the index has all records. Until it does, the node deletes nothing, and its catalog must not be shown. */
  get isComplete(): boolean {
    return this.#index === 'complete';
  }

  /**
   * Replays the journal and starts the background work, which runs until the environment stops its timers. `isCreator`
   * marks the node that creates the store, the only one that knows it to be empty.
   */
  async start(keys: KeyRing | undefined, isCreator = false): Promise<void> {
    const database = this.#database;
    const env = this.#env;
    if (database.readState('epoch') === undefined)
      await database.commit(() => {
        database.writeState('epoch', this.#epoch);
        database.writeState('index', this.#index);
      });
    const isJournalWhole = await this.#journal.replay(() => {
      // The index is older than the journal, so peers must not continue from their positions in it.
      this.#epoch = env.randomHex(8);
      database.writeState('epoch', this.#epoch);
    });
    if (!this.isComplete && (isCreator || isJournalWhole)) await this.#setIndex(isCreator ? 'complete' : 'rebuilding');
    if (keys !== undefined) await this.unlock(keys);
    this.#startBackgroundWork();
  }

  /** Gives the node its keys, and indexes the records that they decrypt. Call it again after adding a key. */
  async unlock(keys: KeyRing): Promise<Unlocked> {
    await this.#log.unlock(keys);
    if (this.unlocked !== undefined) return this.unlocked;
    const { holder, cluster, replicator } = this;
    const context = {
      env: this.#env,
      keys,
      database: this.#database,
      catalog: this.#catalog,
      trash: this.#trash,
      log: this.#log,
      holder,
      cluster,
      replicator,
    };
    const reader = new Reader(context);
    this.#log.onVersion.add(({ name, conflictOf }) => {
      if (conflictOf !== null && this.isComplete)
        this.#env.notify(
          'OBJECT_CONFLICT',
          `"${conflictOf}" was changed on two nodes at once; the earlier change is kept as "${name}"`,
        );
    });
    this.unlocked = {
      ...context,
      reader,
      writer: new Writer(context, reader, this.#openWrites),
      repair: new Repair(context, reader),
    };
    this.report();
    return this.unlocked;
  }

  /** Returns this node's status report, and refreshes the copy that its own placement decisions use. */
  report(): Report {
    if (!this.#wasDraining || !this.cluster.isDraining()) this.#inServiceSeq = this.#log.durableSeq;
    this.#wasDraining = this.cluster.isDraining();
    const keys = this.unlocked?.keys.ids ?? [];
    const report = {
      ...this.holder.report(),
      epoch: this.#epoch,
      hasKey: keys.length > 0,
      keys,
      index: this.#index,
      formerHolders: this.cluster.formerHolders(),
      now: this.#env.now(),
      appliesRanges: true,
    };
    Object.assign(this.cluster.peer(this.#env.self), { report, absentSince: null, isSlow: false });
    return report;
  }

  /** One attempt to complete the index; joins one that is under way. */
  rebuild(): Promise<void> {
    if (this.isComplete) return Promise.resolve();
    this.#rebuilding ??= this.#rebuild(false).finally(() => {
      this.#rebuilding = undefined;
    });
    return this.#rebuilding;
  }

  /** Declares the index complete with what this node can reach now. Chunks that no record uses stay as unreferenced. */
  async acceptLoss(): Promise<void> {
    await this.rebuild();
    if (!this.isComplete) await this.#rebuild(true);
  }

  async collect(): Promise<void> {
    if (!this.isComplete) return;
    await this.replicator.catchUp();
    await freeExpired({
      env: this.#env,
      database: this.#database,
      catalog: this.#catalog,
      trash: this.#trash,
      log: this.#log,
    });
    await this.#log.compact();
    await this.freeLists.forgetUnapproved();
    await this.holder.dropAbandoned(async () => {
      const own = [...this.#openWrites];
      return (await this.replicator.openWrites())?.concat(own);
    });
  }

  /** Keeps the files that the index does not know, and claims those that a record uses. */
  async adoptFiles(): Promise<void> {
    if (await this.holder.adoptStrayFiles()) await this.#reclaim();
  }

  async freeUnreferenced(): Promise<number> {
    await this.replicator.copyAll();
    await this.#reclaim();
    return this.holder.freeUnreferenced();
  }

  async scrub(progress: ScrubProgress): Promise<void> {
    await this.unlocked?.repair.scrub(progress);
    await this.#database.commit(() => this.#database.writeState('scrubbed', this.#env.now()));
    this.report();
  }

  async #rebuild(acceptsLoss: boolean): Promise<void> {
    const peers = await this.replicator.copyAll();
    if (!this.#hasAdopted) await this.holder.adoptStrayFiles();
    this.#hasAdopted = true;
    this.isRebuildStuck = !acceptsLoss && !isRebuilt(this.#index, peers);
    if (this.isRebuildStuck) return;
    await this.#reclaim();
    await this.#setIndex('complete');
  }

  async #reclaim(): Promise<void> {
    const before = this.report().unreferencedBytes;
    if (this.unlocked === undefined || before === 0) return;
    await reclaimChunks(this.unlocked);
    // Nothing has verified those files yet.
    if (this.report().unreferencedBytes !== before)
      await this.#database.commit(() => this.#database.writeState('scrubbed', 0));
  }

  async #setIndex(state: IndexState): Promise<void> {
    await this.#database.commit(() => this.#database.writeState('index', state));
    this.#index = state;
    this.holder.keepsAll = !this.isComplete;
    this.#database.onDurable();
    this.report();
  }

  #startBackgroundWork(): void {
    const database = this.#database;
    const env = this.#env;
    const stepMs = (): number => LIMITS.syncMs / 3;
    const syncMs = (): number => Math.max(LIMITS.syncMs, SYNC_MS_PER_NODE * env.members().length);
    const collectMs = (): number => Math.min(LIMITS.collectMs, Math.max(LIMITS.collectMsMin, env.policy().keepMs));
    const auditMs = (): number => LIMITS.auditMs;
    this.#repeat("copying the store's records", syncMs, async () => {
      this.report();
      void this.replicator.pullAll();
      for (const { id, report } of this.cluster.reachable())
        if (report.hasKey) await this.contacts.recordKeys(id, report.keys);
    });
    this.#repeat("writing the store's journal", stepMs, () => this.#journal.catchUp(() => this.isComplete));
    this.#repeat('freeing purged objects', stepMs, async () =>
      this.isComplete ? this.freeLists.carryOut() : undefined,
    );
    this.#repeat('repairing stored objects', stepMs, async () => {
      await this.rebuild();
      if (this.unlocked === undefined || !this.isComplete) return;
      await this.replicator.catchUp();
      if (!this.replicator.mayLackTombstones()) await resolveConflicts(this.unlocked, this.unlocked.writer);
      await this.unlocked.repair.step();
    });
    this.#repeat('freeing expired objects', collectMs, async () => {
      await this.collect();
      await this.#journal.checkpoint();
    });
    this.#repeat("checking the store's files", auditMs, async () => {
      if (!this.isComplete) return;
      await this.adoptFiles();
      await this.#journal.inspect();
      const scrubbedAt = database.readState<number>('scrubbed');
      if (scrubbedAt === undefined) await database.commit(() => database.writeState('scrubbed', env.now()));
      else if (Math.abs(env.now() - scrubbedAt) > LIMITS.scrubMs)
        await this.scrub({ checkedBytes: 0, unavailable: [] });
    });
  }

  /** What the mesh would miss if this node were unplugged now. */
  soleHoldings(): { readonly bytes: number; readonly hasRecords: boolean; readonly hasKey: boolean } {
    this.report();
    const others = this.cluster.reachable().filter(({ id, isDraining }) => id !== this.#env.self && !isDraining);
    const upToDate = others.filter(({ id }) => this.cluster.peer(id).copiedSeq >= this.#inServiceSeq);
    const isEmpty = this.#log.durableSeq === 0;
    const openWrites = [...this.#openWrites, ...others.flatMap(({ id }) => this.cluster.peer(id).openWrites)];
    const handedOverBytes = this.unlocked?.repair.isHandedOver === true ? this.holder.neededBytes([]) : 0;
    const indexCopies = Math.min(this.cluster.copiesNeeded(false), this.cluster.copiesForDrain());
    return {
      bytes: this.holder.neededBytes(openWrites) - handedOverBytes,
      hasRecords: !isEmpty && upToDate.length < indexCopies,
      hasKey: !isEmpty && this.unlocked !== undefined && !others.some(({ report }) => report.hasKey),
    };
  }

  /** Handles a request from a storage node. The transport has already checked the caller's access. */
  async serve<Name extends Method>(
    from: string,
    method: Name,
    { value, data = [] }: Message<Input<Name>>,
  ): Promise<Message<Output<Name>>> {
    this.contacts.addCaller(from);
    const addsClaims = method === 'put' || method === 'claim';
    if (addsClaims && this.cluster.isGateway(from)) await this.contacts.addWriter(from);
    return this.#handlers[method](value, from, data);
  }

  readonly #handlers: Handlers = {
    changes: ({ epoch, after }, from) => {
      const copiedSeq = epoch === this.#epoch ? after : 0;
      this.cluster.peer(from).copiedSeq = copiedSeq;
      return {
        value: {
          ...this.#log.changes(copiedSeq, CHANGES_PER_RESPONSE),
          report: this.report(),
          open: [...this.#openWrites],
        },
      };
    },
    fetch: ({ ids }) => {
      const records: SealedRecord[] = [];
      let count = 0;
      let bytes = 0;
      for (; count < ids.length && bytes < BATCH_BYTES; count += 1) {
        const record = this.#log.read(ids[count] ?? '');
        if (record !== undefined) records.push(record);
        bytes += (record?.body.length ?? 0) + (record?.hidden?.length ?? 0);
      }
      return { value: { records, count } };
    },
    list: ({ digest }) => ({ value: this.freeLists.read(digest) }),
    push: async ({ records, key, proof }, from) => {
      if (key !== undefined && this.#log.keys !== undefined && this.#log.keys.get(key) === undefined)
        throw new Fault(errors.fileStoreKeyMissing, 'this node does not have the newest key yet');
      // Ids are predictable, so a forged tombstone can precede its record. The write must then not count this node.
      if (records.some(({ id, purged }) => !purged && this.#log.stateOf(id) === 'purged'))
        throw new Fault(errors.storedFileNotFound, 'this version was purged before it arrived');
      const operator =
        proof === undefined
          ? undefined
          : this.#env.operatorOf(from, proof, this.cluster.clock.now(this.#env.members()));
      const source = { kind: 'push', from, operator } as const;
      await this.#database.commit(() => records.forEach((record) => this.#log.apply(record, source)));
      return { value: null };
    },
    put: async ({ claim, useReserve }, _, data) => ({
      value: !this.cluster.isDraining() && (await this.holder.put(claim, data, useReserve)),
    }),
    get: async ({ chunk }) => {
      const data = await this.holder.get(chunk);
      return data === undefined ? { value: false } : { value: true, data: [data] };
    },
    claim: async ({ claims }) => ({ value: await this.holder.claim(claims) }),
    probe: ({ claims }) => ({ value: claims.map((claim) => this.holder.satisfies(claim)) }),
    confirm: async ({ claims }) => ({ value: await this.holder.confirm(claims) }),
    release: async ({ claims, keepers }) => ({
      value: await this.holder.release(claims, async () => {
        const responses = await Promise.all(
          [...new Set(keepers)].map((node) => this.cluster.call(node, 'confirm', { claims })),
        );
        return claims.map(
          (_, index) =>
            responses.length >= this.cluster.copiesWanted() &&
            responses.every((response) => response?.value[index] === true),
        );
      }),
    }),
    reject: async ({ chunk }) => {
      await this.holder.verify(chunk, true);
      return { value: null };
    },
  };

  #repeat(activity: string, delayMs: () => number, work: () => Promise<void>): void {
    const run = (): void => void this.#env.loop(activity, work).then(() => this.#env.after(delayMs(), run));
    this.#env.after(0, run);
  }
}
