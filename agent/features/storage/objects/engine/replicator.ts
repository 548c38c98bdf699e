/** Brings every record to every node: writers push new records, and each node pulls what it has missed from the others' logs. */
import type { Cluster } from './cluster.ts';
import type { Contacts } from './contacts.ts';
import type { Database } from './database.ts';
import type { Environment, Member } from './environment.ts';
import { OBJECT_LIMITS as LIMITS } from '#agent/features/storage/objects/public/limits.ts';
import type { Report } from './protocol.ts';
import type { SealedRecord } from '#agent/features/storage/objects/public/sealed-record.ts';
import { isRangeId } from './record-ids.ts';
import type { RecordLog, Source } from './record-log.ts';

export const BATCH_BYTES = 512 * 1024;
export const CHANGES_PER_RESPONSE = 500;
/** The key of the state that names the node whose log was copied only in part, so far without its range tombstones. */
const UNFINISHED = 'unfinished pull';

/** How far this node has copied another node's log. */
interface Cursor {
  readonly epoch: string;
  readonly after: number;
}

const START: Cursor = { epoch: '', after: 0 };

interface Outgoing {
  readonly records: readonly SealedRecord[];
  readonly proof: string | undefined;
  readonly done: (isDurable: boolean) => void;
}

export class Replicator {
  readonly #env: Environment;
  readonly #database: Database;
  readonly #log: RecordLog;
  readonly #cluster: Cluster;
  readonly #contacts: Contacts;
  readonly #pulling = new Map<string, Promise<boolean>>();
  /** When the last pull from each node ended. No entry if the node has been down since. */
  readonly #pulledAt = new Map<string, number>();
  /** When the last pull that reached the end of each node's log began. */
  readonly #syncedAt = new Map<string, number>();
  readonly #outboxes = new Map<string, Outgoing[]>();
  /** The error that kept each node's records from being stored here, by node. */
  readonly #failures = new Map<string, unknown>();

  constructor(env: Environment, database: Database, log: RecordLog, cluster: Cluster, contacts: Contacts) {
    this.#env = env;
    this.#database = database;
    this.#log = log;
    this.#cluster = cluster;
    this.#contacts = contacts;
  }

  /** After a start, a sleep or another node's return, waits until this node has caught up. Throws if it cannot. */
  async catchUp(): Promise<void> {
    const now = this.#env.now();
    const behind = this.#others().filter(
      ({ id, isUp }) =>
        isUp && Math.abs(now - (this.#pulledAt.get(id) ?? Number.NEGATIVE_INFINITY)) > LIMITS.responseMsMax,
    );
    if (behind.length > 0) await Promise.all(behind.map((member) => this.#pull(member)));
    for (const failure of this.#failures.values()) throw failure;
  }

  /**
   * Brings this node's records up to date; call it before a user's request. No writer pushes to a gateway, so a gateway
   * pulls each time.
   */
  async refresh(): Promise<void> {
    if (this.#cluster.isGateway(this.#env.self)) await this.copyAll();
    await this.catchUp();
  }

  /** Pulls new records from all other nodes, joining pulls that are already running. */
  async pullAll(): Promise<void> {
    await Promise.all(this.#others().map((member) => this.#pull(member)));
  }

  /**
   * Copies every record that the other nodes have at the time of the call. Returns each node's report, or undefined for
   * a node whose copy did not finish.
   */
  async copyAll(): Promise<(Report | undefined)[]> {
    await Promise.all(this.#pulling.values());
    return Promise.all(
      this.#others().map(async (member) =>
        (await this.#pull(member)) ? this.#cluster.peer(member.id).report : undefined,
      ),
    );
  }

  /** Copies the log of a node whose records are otherwise refused, so that a revert covers them too. */
  async pullRestricted(id: string): Promise<void> {
    await this.#copyLog({ id, isTrusted: true });
  }

  /** The writes under way on all other nodes, once this node has every record that they had at the call. Undefined if one does not respond or is rebuilding. */
  async openWrites(): Promise<readonly string[] | undefined> {
    const others = this.#others();
    const isKnown = (await this.copyAll()).every((report) => report?.index === 'complete');
    return isKnown ? others.flatMap(({ id }) => this.#cluster.peer(id).openWrites) : undefined;
  }

  /**
   * Whether this node may have a new version of a name, but not yet the range tombstone of an earlier version. The two
   * would look like a conflict, and its copy would bring a deleted file back.
   */
  mayLackTombstones(): boolean {
    const node = this.#database.readState<string | null>(UNFINISHED);
    return this.#others().some(({ id }) => id === node);
  }

  /**
   * Sends records to the other nodes, and resolves to the non-draining ones that made them durable. Once `enough` have,
   * it waits only briefly for the rest.
   */
  push(records: readonly SealedRecord[], enough: number, proof?: string): Promise<string[]> {
    const targets = this.#cluster
      .reachable()
      .filter(({ id, isGateway, report }) => id !== this.#env.self && !isGateway && report.state !== 'read-only');
    if (targets.length === 0) return Promise.resolve([]);
    return new Promise((resolve) => {
      const stored: string[] = [];
      let waiting = targets.length;
      let cancel: (() => void) | undefined;
      for (const { id, isDraining } of targets)
        this.#enqueue(id, {
          records,
          proof,
          done: (isDurable) => {
            if (isDurable && !isDraining) stored.push(id);
            waiting -= 1;
            if (waiting === 0) {
              cancel?.();
              resolve(stored);
            } else if (stored.length >= enough)
              cancel ??= this.#env.after(LIMITS.stragglerMs, () => resolve([...stored]));
          },
        });
    });
  }

  #enqueue(node: string, outgoing: Outgoing): void {
    const known = this.#outboxes.get(node);
    if (known !== undefined) return void known.push(outgoing);
    const outbox = [outgoing];
    this.#outboxes.set(node, outbox);
    this.#env.after(0, () => void this.#send(node, outbox));
  }

  /** Sends a node's queued records, one batch at a time. Records that are queued meanwhile form the next batch. */
  async #send(node: string, outbox: Outgoing[]): Promise<void> {
    while (outbox.length > 0) {
      let bytes = 0;
      const last = outbox.findIndex(({ records }) => {
        bytes += records.reduce((sum, { body }) => sum + body.length, 0);
        return bytes >= BATCH_BYTES;
      });
      const proof = outbox[0]?.proof;
      const other = outbox.findIndex((outgoing) => outgoing.proof !== proof);
      const batch = outbox.splice(0, Math.min(last < 0 ? outbox.length : last + 1, other < 0 ? outbox.length : other));
      const request = { records: batch.flatMap(({ records }) => records), key: this.#log.keys?.active.id, proof };
      const isDurable = (await this.#cluster.call(node, 'push', request)) !== undefined;
      for (const { done } of isDurable ? batch : [...batch, ...outbox.splice(0)]) done(isDurable);
    }
    this.#outboxes.delete(node);
  }

  #others(): Member[] {
    return this.#env.members().filter(({ id }) => id !== this.#env.self);
  }

  #pull(member: Member): Promise<boolean> {
    const { id } = member;
    if (!member.isUp) {
      this.#pulledAt.delete(id);
      return Promise.resolve(false);
    }
    const pulling =
      this.#pulling.get(id) ??
      this.#copyLog(member)
        .catch((error: unknown) => {
          this.#failures.set(id, error);
          return false;
        })
        .finally(() => {
          this.#pulling.delete(id);
          this.#pulledAt.set(id, this.#env.now());
        });
    this.#pulling.set(id, pulling);
    return pulling;
  }

  /**
   * Copies a node's log. Its range tombstones are applied last and together: a version must not be hidden before the
   * one that replaces it has arrived, nor a deletion marker before the version that it hides.
   */
  async #copyLog({ id: node, isTrusted }: Pick<Member, 'id' | 'isTrusted'>): Promise<boolean> {
    const database = this.#database;
    const startedAt = this.#env.now();
    const source = { kind: 'pull', from: node, notBefore: this.#syncedAt.get(node) ?? 0 } as const;
    const peer = this.#cluster.peer(node);
    const rangeIds = new Set<string>();
    let cursor = database.readState<Cursor>(`cursor ${node}`) ?? START;
    for (;;) {
      const response = (await this.#cluster.call(node, 'changes', cursor))?.value;
      if (response === undefined) return false;
      const { report, changes, last, open } = response;
      Object.assign(peer, { report, absentSince: null, isSlow: false, openWrites: open });
      this.#contacts.setFormerHolders(node, report.formerHolders);
      this.#cluster.clock.observe(node, report.now);
      if (changes.length === 0) break;
      // An untrusted node may relay records, but only while it cannot make any, and only to a node that can tell.
      const isRefused = !isTrusted && (this.#log.keys === undefined || report.hasKey || this.#contacts.hadKey(node));
      const missing = changes
        .filter(([id, purged]) => (purged ? this.#log.stateOf(id) !== 'purged' : this.#log.stateOf(id) === 'unknown'))
        .map(([id]) => id);
      if (isRefused && missing.length > 0) return false;
      for (const id of missing.filter(isRangeId)) rangeIds.add(id);
      const ids = missing.filter((id) => !isRangeId(id));
      const rangesMayFollow = rangeIds.size > 0 || changes.length >= CHANGES_PER_RESPONSE;
      if (!(await this.#copyRecords(ids, source, report, rangesMayFollow))) return false;
      cursor = { epoch: report.epoch, after: last };
      if (rangeIds.size === 0) await database.commit(() => database.writeState(`cursor ${node}`, cursor));
    }
    if (rangeIds.size > 0) {
      if (!(await this.#copyRanges([...rangeIds], source))) return false;
      await database.commit(() => database.writeState(`cursor ${node}`, cursor));
    }
    await this.#finishPull(node);
    this.#failures.clear();
    this.#syncedAt.set(node, startedAt);
    return true;
  }

  async #copyRecords(ids: string[], source: Source, report: Report, rangesMayFollow: boolean): Promise<boolean> {
    const { keys } = this.#log;
    for (let left = ids; left.length > 0;) {
      const fetched = (await this.#cluster.call(source.from, 'fetch', { ids: left }))?.value;
      if (fetched === undefined) return false;
      const results = await this.#database.commit(() => {
        if (rangesMayFollow) this.#database.writeState(UNFINISHED, source.from);
        return fetched.records.map((record) => this.#log.apply(record, source));
      });
      const mayNeedKey = keys !== undefined && (keys.lacksKeys || report.keys.some((id) => keys.get(id) === undefined));
      if (mayNeedKey && results.includes('unreadable')) return false;
      left = left.slice(fetched.count);
    }
    return true;
  }

  /** Returns false if the node fails, or has meanwhile replaced one of the range tombstones with a wider one. */
  async #copyRanges(ids: readonly string[], source: Source): Promise<boolean> {
    const records: SealedRecord[] = [];
    for (let at = 0; at < ids.length;) {
      const batch = ids.slice(at, at + CHANGES_PER_RESPONSE);
      const fetched = (await this.#cluster.call(source.from, 'fetch', { ids: batch }))?.value;
      if (fetched === undefined || fetched.records.length < fetched.count) return false;
      records.push(...fetched.records);
      at += fetched.count;
    }
    await this.#log.applyRanges(records, source);
    return true;
  }

  /** Ends `mayLackTombstones`. Another node's whole log counts only if the unfinished one cannot be read. */
  async #finishPull(node: string): Promise<void> {
    const database = this.#database;
    const isSettled = (): boolean => {
      const unfinished = database.readState<string | null>(UNFINISHED) ?? null;
      const canContinue = this.#others().some(({ id, isUp }) => id === unfinished && isUp);
      return unfinished !== null && (unfinished === node || !canContinue);
    };
    if (isSettled()) await database.commit(() => isSettled() && database.writeState(UNFINISHED, null));
  }
}
