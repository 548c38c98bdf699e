/** Brings every record to every node: writers push new records, and each node pulls what it has missed from the others' logs. */
import type { Cluster } from './cluster.ts';
import type { Contacts } from './contacts.ts';
import type { Database } from './database.ts';
import type { Environment, Member } from './environment.ts';
import { OBJECT_LIMITS as LIMITS } from '#agent/features/storage/objects/public/limits.ts';
import type { Report } from './protocol.ts';
import type { SealedRecord } from '#agent/features/storage/objects/public/sealed-record.ts';
import type { RecordLog } from './record-log.ts';

export const BATCH_BYTES = 512 * 1024;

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
    const isKnown = (await this.copyAll()).every(
      (report) => report !== undefined && (report.index ?? 'complete') === 'complete',
    );
    return isKnown ? others.flatMap(({ id }) => this.#cluster.peer(id).openWrites) : undefined;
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

  async #copyLog({ id: node, isTrusted }: Pick<Member, 'id' | 'isTrusted'>): Promise<boolean> {
    const startedAt = this.#env.now();
    const source = { kind: 'pull', from: node, notBefore: this.#syncedAt.get(node) ?? 0 } as const;
    const peer = this.#cluster.peer(node);
    let cursor = this.#database.readState<{ epoch: string; after: number }>(`cursor ${node}`) ?? {
      epoch: '',
      after: 0,
    };
    for (;;) {
      const response = (await this.#cluster.call(node, 'changes', cursor))?.value;
      if (response === undefined) return false;
      const { report, changes, last, open } = response;
      Object.assign(peer, { report, absentSince: null, isSlow: false, openWrites: open });
      this.#contacts.setFormerHolders(node, report.formerHolders ?? []);
      if (report.now !== undefined) this.#cluster.clock.observe(node, report.now);
      if (changes.length === 0) break;
      const { keys } = this.#log;
      // An untrusted node may relay records, but only while it cannot make any, and only to a node that can tell.
      const isRefused = !isTrusted && (keys === undefined || report.hasKey || this.#contacts.hadKey(node));
      let ids = changes
        .filter(([id, purged]) => (purged ? this.#log.stateOf(id) !== 'purged' : this.#log.stateOf(id) === 'unknown'))
        .map(([id]) => id);
      if (isRefused && ids.length > 0) return false;
      while (ids.length > 0) {
        const fetched = (await this.#cluster.call(node, 'fetch', { ids }))?.value;
        if (fetched === undefined) return false;
        const results = await this.#database.commit(() =>
          fetched.records.map((record) => this.#log.apply(record, source)),
        );
        const mayNeedKey =
          keys !== undefined && (keys.lacksKeys || report.keys?.some((id) => keys.get(id) === undefined) === true);
        if (mayNeedKey && results.includes('unreadable')) return false;
        ids = ids.slice(fetched.count);
      }
      cursor = { epoch: report.epoch, after: last };
      await this.#database.commit(() => this.#database.writeState(`cursor ${node}`, cursor));
    }
    this.#failures.clear();
    this.#syncedAt.set(node, startedAt);
    return true;
  }
}
