/**
 * The gossip queue. Each update is sent once per link, at most `newsRepeatsPerDoubling` times per doubling of the mesh
 * size, least-sent first. A newer update about a member replaces older updates about it.
 */
import { SWIM_LIMITS as LIMITS } from './limits.ts';
import type { Update } from './messages.ts';
import { compareVersions } from './version.ts';

interface Item {
  readonly update: Update;
  /** The peers that already have the update: its source, and the peers to which it was sent. */
  readonly told: Set<string>;
  sent: number;
}

export class BroadcastQueue {
  readonly #items = new Map<string, Item>();

  get isEmpty(): boolean {
    return this.#items.size === 0;
  }

  get size(): number {
    return this.#items.size;
  }

  /**
   * Queues an update.
   * @param from the peer that sent the update, or null if this node created it
   */
  add(update: Update, from: string | null): void {
    for (const [key, { update: known }] of this.#items)
      if (known.id === update.id && compareVersions(known.version, update.version) < 0) this.#items.delete(key);
    const key = keyOf(update);
    const known = this.#items.get(key);
    if (known !== undefined && known.update.kind === update.kind) {
      if (from !== null) known.told.add(from);
      return;
    }
    this.#items.set(key, { update, told: new Set(from === null ? [] : [from]), sent: 0 });
    if (this.#items.size > LIMITS.newsMax) this.#dropMostSent();
  }

  /** Records that a peer already has an update. */
  knows(update: Update, from: string): void {
    this.#items.get(keyOf(update))?.told.add(from);
  }

  /** Drops all updates about or by a member. */
  forget(id: string): void {
    for (const [key, { update }] of this.#items)
      if (update.id === id || ('by' in update && update.by === id)) this.#items.delete(key);
  }

  /** Whether a refutation is queued. */
  get hasContradiction(): boolean {
    for (const { update } of this.#items.values()) if (isContradiction(update)) return true;
    return false;
  }

  /**
   * Whether any update has not yet been sent to the peer `to`.
   * @param contradictions consider only refutations
   */
  hasFor(to: string, contradictions = false): boolean {
    for (const { told, update } of this.#items.values())
      if (!told.has(to) && (!contradictions || isContradiction(update))) return true;
    return false;
  }

  /**
   * Returns the updates to send to a peer, and counts them as sent. Updates about the peer itself come first, so that a
   * suspect can refute early.
   */
  take(to: string, repeatsMax: number): readonly Update[] {
    if (this.#items.size === 0) return [];
    const due = [...this.#items.entries()].filter(([, item]) => !item.told.has(to));
    due.sort(([, a], [, b]) => urgency(b.update, to) - urgency(a.update, to) || a.sent - b.sent);
    return due.slice(0, LIMITS.newsPerMessageMax).map(([key, item]) => {
      item.told.add(to);
      item.sent += 1;
      if (item.sent >= repeatsMax) this.#items.delete(key);
      return item.update;
    });
  }

  /** Drops the updates that all linked peers have. */
  settle(links: Iterable<string>): void {
    const present = [...links];
    for (const [key, { told }] of this.#items) if (present.every((id) => told.has(id))) this.#items.delete(key);
  }

  #dropMostSent(): void {
    let worst: string | undefined;
    let sent = -1;
    for (const [key, item] of this.#items)
      if (item.sent > sent) {
        worst = key;
        sent = item.sent;
      }
    if (worst !== undefined) this.#items.delete(worst);
  }
}

/**
 * Returns an update's key in the queue. Updates with a reporter are keyed by member, kind and reporter. A member's own
 * updates share one key.
 */
function keyOf(update: Update): string {
  return 'by' in update ? `${update.id} ${update.kind} ${update.by}` : update.id;
}

function isContradiction(update: Update): boolean {
  return update.kind === 'alive' && update.version.counter > 0;
}

function urgency(update: Update, to: string): number {
  return update.id === to ? 2 : isContradiction(update) ? 1 : 0;
}
