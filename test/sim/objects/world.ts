/** Real storage nodes, with real SQLite and encryption, on a virtual clock, network and disk. */
import { DatabaseSync } from 'node:sqlite';
import { setImmediate as settle } from 'node:timers/promises';
import { MIGRATIONS } from '#agent/features/storage/objects/engine/migrations.ts';
import type { Disk, Environment, JournalFile, Policy } from '#agent/features/storage/objects/engine/environment.ts';
import { KeyRing } from '#agent/features/storage/objects/engine/key-ring.ts';
import { REQUESTS } from '#agent/features/storage/objects/engine/protocol.ts';
import { StorageNode } from '#agent/features/storage/objects/engine/storage-node.ts';
import { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { isFault } from '#core/errors/fault.ts';
import { createRng, type Rng } from '#core/random/random.ts';

export const KEY = new StoreKey(Buffer.alloc(32, 7));
export const POLICY: Policy = {
  copies: 3,
  graceMs: 2_000,
  keepMs: 3_600_000,
  folderKeepMs: new Map(),
  purgeGraceMs: 3_600_000,
  capacityBytes: null,
  dailyBytesMax: null,
  chunkBytes: 16,
  inlineBytesMax: 8,
};
const START = 1_800_000_000_000;
const TIMEOUT_MS = 1_500;

interface SimEvent {
  readonly at: number;
  run: (() => void) | undefined;
}

export class Machine {
  node: StorageNode | undefined;
  /** Like the agent, it answers only once it has started. */
  isServing = false;
  /** Always inside a transaction: a flush commits it, and a power cut rolls it back. */
  database = newDatabase();
  files = new Map<string, Uint8Array>();
  journal: Buffer = Buffer.alloc(0);
  /** A power cut may lose what follows. */
  journalSyncedBytes = 0;
  policy = POLICY;
  side = 0;
  totalBytes = 1_000_000;
  isFull = false;
  isDraining = false;
  isGateway = false;
  /** False while it is banned or has left. */
  isMember = true;
  clockOffsetMs = 0;
  /** Running time that the scenario has skipped. */
  skippedMs = 0;
  /** The failure detector's view, which lags behind. */
  readonly seenDown = new Set<Machine>();
  readonly id: string;
  isTrusted: boolean;

  constructor(id: string, isTrusted: boolean) {
    this.id = id;
    this.isTrusted = isTrusted;
  }
}

export class World {
  readonly machines: readonly Machine[];
  readonly errors: unknown[] = [];
  /** Requests served and events raised, by name. */
  readonly counts = new Map<string, number>();
  /** Share of messages and disk writes that are delayed, and of messages that are lost. */
  trouble = 0;
  /** Returns false to lose a request. */
  delivers: (from: Machine, to: Machine, method: string, request: unknown) => boolean = () => true;
  onBoot: (node: StorageNode) => void = () => undefined;
  now = START;
  readonly approvedLists: string[] = [];
  readonly #rng: Rng;
  /** Latest first. */
  readonly #events: SimEvent[] = [];

  constructor(seed: string, trusted: readonly boolean[]) {
    this.#rng = createRng(seed);
    this.machines = trusted.map((isTrusted, index) => new Machine(`n${index}`, isTrusted));
  }

  below(bound: number): number {
    return Math.floor(this.#rng.next() * bound);
  }

  chance(share: number): boolean {
    return this.#rng.next() < share;
  }

  after(ms: number, run: () => void): () => void {
    const event: SimEvent = { at: this.now + ms, run };
    this.#events.splice(this.#events.findLastIndex(({ at }) => at > event.at) + 1, 0, event);
    return () => {
      event.run = undefined;
    };
  }

  async run(ms: number, isDone = (): boolean => false): Promise<void> {
    const end = this.now + ms;
    await settle();
    while (!isDone() && (this.#events.at(-1)?.at ?? end) < end) {
      const { at, run } = this.#events.pop() as SimEvent;
      if (run === undefined) continue;
      this.now = at;
      run();
      await settle();
    }
    if (!isDone()) this.now = end;
  }

  async finish<Value>(work: Promise<Value>): Promise<Value> {
    let isDone = false;
    const done = (): void => {
      isDone = true;
    };
    work.then(done, done);
    await this.run(60_000, () => isDone);
    if (!isDone) throw new Error('an operation hangs');
    return work;
  }

  boot(machine: Machine, isCreator = false): void {
    if (machine.node !== undefined) return;
    const node: StorageNode = new StorageNode(this.#environment(machine, () => machine.node === node));
    machine.node = node;
    node.start(machine.isTrusted ? new KeyRing(KEY) : undefined, isCreator).then(
      () => {
        machine.isServing = true;
        this.onBoot(node);
      },
      (error: unknown) => this.errors.push(error),
    );
    this.updateViews();
  }

  /** Unflushed commits may or may not survive. */
  cutPower(machine: Machine): void {
    machine.node = undefined;
    machine.isServing = false;
    if (this.chance(0.5))
      machine.journal = machine.journal.subarray(
        0,
        machine.journalSyncedBytes + this.below(machine.journal.length - machine.journalSyncedBytes + 1),
      );
    machine.database.exec(`${this.chance(0.3) ? 'COMMIT' : 'ROLLBACK'}; BEGIN`);
    this.updateViews();
  }

  /** The agent stops, and the journal and the chunk files stay. */
  loseIndex(machine: Machine): void {
    machine.journalSyncedBytes = machine.journal.length;
    this.cutPower(machine);
    machine.database.close();
    machine.database = newDatabase();
    this.#count('index lost');
  }

  loseJournal(machine: Machine): void {
    this.cutPower(machine);
    machine.journal = Buffer.alloc(0);
    machine.journalSyncedBytes = 0;
  }

  replaceDisk(machine: Machine): void {
    this.loseIndex(machine);
    this.loseJournal(machine);
    machine.files = new Map();
  }

  updateViews(): void {
    for (const observer of this.machines)
      this.after(this.below(2_000), () => {
        observer.seenDown.clear();
        for (const other of this.machines)
          if (other !== observer && (other.node === undefined || other.side !== observer.side))
            observer.seenDown.add(other);
      });
  }

  close(): void {
    for (const { database } of this.machines) database.close();
  }

  #delay(): number {
    return this.chance(this.trouble) ? this.below(1_200) : 1 + this.below(20);
  }

  #count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }

  /** After a power cut nothing of the old node runs again, because all its continuations are events. */
  #environment(machine: Machine, isAlive: () => boolean): Environment {
    const { database, files } = machine;
    const after = (ms: number, run: () => void): (() => void) => this.after(ms, () => isAlive() && run());
    const later = <Value>(action: () => Value): Promise<Value> =>
      new Promise((resolve) =>
        after(this.#delay(), () => {
          const value = action();
          after(1, () => resolve(value));
        }),
      );
    let rewritten: Buffer | undefined;
    const current = (): Buffer => rewritten ?? machine.journal;
    const journal: JournalFile = {
      size: () => current().length,
      read: (offset, length) => current().subarray(offset, offset + length),
      append: (bytes) => {
        if (rewritten === undefined) machine.journal = Buffer.concat([machine.journal, bytes]);
        else rewritten = Buffer.concat([rewritten, bytes]);
      },
      sync: () =>
        later(() => {
          machine.journalSyncedBytes = machine.journal.length;
        }),
      beginRewrite: () => {
        rewritten = Buffer.alloc(0);
      },
      endRewrite: () =>
        later(() => {
          machine.journal = current();
          machine.journalSyncedBytes = machine.journal.length;
          rewritten = undefined;
        }),
    };
    const onError = (error: unknown): void => {
      if (!isFault(error)) this.errors.push(error);
    };
    const disk: Disk = {
      journal,
      sizeOf: (chunk) => Promise.resolve(files.get(chunk)?.length),
      makeRoom: () => false,
      description: machine.id,
      flush: () => later(() => database.exec('COMMIT; BEGIN')),
      write: (chunk, data) => later(() => void files.set(chunk, Buffer.concat(data))),
      read: (chunk) => later(() => files.get(chunk)),
      remove: (chunk) =>
        later(() => {
          if (files.delete(chunk)) this.#count('file removed');
        }),
      list: () => [...files.keys()],
      space: () => ({
        totalBytes: machine.totalBytes,
        freeBytes: machine.isFull ? 0 : machine.totalBytes,
        isReadOnly: false,
      }),
    };
    return {
      self: machine.id,
      database,
      disk,
      after,
      policy: () => machine.policy,
      members: () =>
        this.machines
          .filter((each) => each.isMember || each === machine)
          .map((each) => ({
            id: each.id,
            name: each.id,
            isUp: !machine.seenDown.has(each),
            isTrusted: each.isTrusted,
            isGateway: each.isGateway,
            isDraining: each.isDraining || each.isGateway,
            isLastResort: false,
          })),
      call: (id, method, request) =>
        new Promise((resolve, reject) => {
          const peer = this.machines.find((each) => each.id === id) as Machine;
          if (REQUESTS[method].access === 'work' && !machine.isTrusted)
            this.errors.push(new Error(`an untrusted node called ${method}`));
          const cancel = after(TIMEOUT_MS, () => reject(new Error('timeout')));
          const passes = (): boolean => peer.side === machine.side && !this.chance(this.trouble / 4);
          this.after(this.#delay(), () => {
            if (peer.node === undefined || !peer.isServing || !passes()) return;
            if (!this.delivers(machine, peer, method, request.value)) return;
            this.#count(method);
            peer.node.serve(machine.id, method, request).then(
              (response) => {
                if (passes()) after(this.#delay(), () => [cancel(), resolve(response)]);
              },
              (error: unknown) => isFault(error, 'RN-OBJECT-001') || this.errors.push(error),
            );
          });
        }),
      now: () => this.now + machine.skippedMs + machine.clockOffsetMs,
      elapsed: () => this.now - START + machine.skippedMs,
      approvedLists: () => this.approvedLists,
      operatorOf: () => undefined,
      loop: (_, round) => round().catch(onError),
      isRefused: () => false,
      randomHex: (bytes) => Buffer.from(Array.from({ length: bytes }, () => this.below(256))).toString('hex'),
      notify: (code) => this.#count(code),
      onError,
    };
  }
}

function newDatabase(): DatabaseSync {
  const database = new DatabaseSync(':memory:');
  database.exec(`${MIGRATIONS.join(';')}; BEGIN`);
  return database;
}
