/**
 * The members that this node exchanges records with: the storage nodes, and only those gateways that matter to it. An
 * unused gateway has no link for the store, and two gateways have none between them.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Database } from './database.ts';
import type { Member } from './environment.ts';

const KEY_HOLDER = 'had key ';

export class Contacts {
  readonly #self: string;
  readonly #database: Database;
  /**
   * The nodes that have called this one. It includes every node with claims here, even after a restart, so that garbage
   * collection requests their open writes.
   */
  readonly #callers: Set<string>;
  /** The key holders that are durable in the database. */
  readonly #recorded: Set<string>;
  /** The gateways that still hold chunks from their time as storage nodes, by the node that reported them. */
  readonly #formerHolders = new Map<string, readonly string[]>();

  constructor(self: string, database: Database) {
    this.#self = self;
    this.#database = database;
    this.#recorded = new Set(this.keyHolders().keys());
    this.#callers = new Set(this.#recorded);
  }

  select(members: readonly Member[], holdsChunks: boolean): readonly Member[] {
    if (!members.some(({ isGateway }) => isGateway)) return members;
    const servesOthers = holdsChunks || members.some(({ id, isGateway }) => id === this.#self && !isGateway);
    const formerHolders = new Set(
      members.flatMap(({ id, isGateway, isUp }) => (isGateway || !isUp ? [] : (this.#formerHolders.get(id) ?? []))),
    );
    return members.filter(
      ({ id, isGateway }) =>
        !isGateway || id === this.#self || formerHolders.has(id) || (servesOthers && this.#callers.has(id)),
    );
  }

  addCaller(node: string): void {
    this.#callers.add(node);
  }

  /**
   * Durably records a gateway as a key holder, since every writer has the key. Call it before the gateway's claim is
   * stored.
   */
  async addWriter(node: string): Promise<void> {
    if (!this.#recorded.has(node)) await this.recordKeys(node, this.keyHolders().get(node) ?? []);
  }

  setFormerHolders(reporter: string, gateways: readonly string[]): void {
    this.#formerHolders.set(reporter, gateways);
  }

  async recordKeys(node: string, ids: readonly string[]): Promise<void> {
    const database = this.#database;
    const isSame = isDeepStrictEqual(database.readState(KEY_HOLDER + node), ids);
    if (isSame && this.#recorded.has(node)) return;
    await database.commit(() => database.writeState(KEY_HOLDER + node, ids));
    this.#recorded.add(node);
  }

  hadKey(node: string): boolean {
    return this.#database.readState(KEY_HOLDER + node) !== undefined;
  }

  /** The nodes that this one has seen with the key, and the ids of the keys that each had. */
  keyHolders(): Map<string, readonly string[]> {
    const rows = this.#database.all<{ key: string; value: string }>(
      'SELECT key, value FROM state WHERE key GLOB ?',
      `${KEY_HOLDER}*`,
    );
    return new Map(rows.map(({ key, value }) => [key.slice(KEY_HOLDER.length), JSON.parse(value) as string[]]));
  }
}
