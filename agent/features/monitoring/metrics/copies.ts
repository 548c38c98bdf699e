/**
 * Copies this node's samples to the peers that hold its history, and accepts the copies that peers send. A peer that
 * was offline or is new receives what it lacks.
 */
import type { ParsedInputOf, Rpc } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { COPIES, rankHolders } from '#agent/platform/peers/copy-holders.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Reading } from './public/catalog.ts';
import type { HistoryStore } from './history-store.ts';
import { METRICS_LIMITS as LIMITS } from './limits.ts';
import { packRows, unpackRows } from './rows.ts';

export class Copies {
  readonly #platform: Platform;
  readonly #store: HistoryStore;
  /**
   * The time of this node's newest sample that each peer holds, by peer and step. `#held` has the same for the peers'
   * samples held here.
   */
  readonly #sent = new Map<string, number>();
  readonly #held = new Map<string, number>();
  readonly #busy = new Set<string>();

  constructor(platform: Platform, store: HistoryStore) {
    this.#platform = platform;
    this.#store = store;
  }

  holdersOf(owner: string): readonly NodeView[] {
    return rankHolders(this.#platform.members.online(), owner).slice(0, COPIES);
  }

  /**
   * Sends a new sample, and any that they lack, to the peers that hold this node's history. Call it after `reading` has
   * been added to the store.
   */
  send(stepMs: number, reading: Reading): void {
    const { members, log } = this.#platform;
    if (members.self().access?.rights.read !== true) return;
    for (const { aid, name } of this.holdersOf(members.self().aid)) {
      const key = `${aid} ${String(stepMs)}`;
      if (this.#busy.has(key)) continue;
      this.#busy.add(key);
      void this.#sendTo(aid, key, stepMs, reading)
        .catch((error: unknown) => log('debug', `metrics were not copied to ${name}: ${messageOf(error)}`))
        .finally(() => this.#busy.delete(key));
    }
  }

  async accept(from: string, { stepMs, after, now, rows }: ParsedInputOf<Rpc['metrics.copy']>): Promise<number> {
    const key = `${from} ${String(stepMs)}`;
    const series = { node: from, stepMs };
    const known = this.#held.get(key);
    // The sender's clock may have been set back.
    let newest = known !== undefined && known <= now ? known : await this.#store.newest(series, now);
    if (after <= newest) {
      const readings = unpackRows(rows).filter(({ at }) => at > newest && at <= now && at % stepMs === 0);
      await this.#store.add(series, readings.slice(0, LIMITS.rowsPerMessage));
      newest = readings.slice(0, LIMITS.rowsPerMessage).at(-1)?.at ?? newest;
    }
    this.#held.set(key, newest);
    return newest;
  }

  async #sendTo(holder: string, key: string, stepMs: number, latest: Reading): Promise<void> {
    const { rpc, members, signal } = this.#platform;
    const series = { node: members.self().aid, stepMs };
    let after = Math.min(this.#sent.get(key) ?? Number.POSITIVE_INFINITY, latest.at - stepMs);
    for (;;) {
      const readings = after === latest.at - stepMs ? [latest] : await this.#store.read(series, after, latest.at);
      const newest = await rpc.call(
        holder,
        'metrics.copy',
        { stepMs, after, now: latest.at, rows: packRows(readings) },
        { signal },
      );
      this.#sent.set(key, newest);
      if (newest >= latest.at || newest === after) return;
      after = newest;
    }
  }
}
