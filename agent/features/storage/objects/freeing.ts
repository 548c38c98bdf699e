/** Frees old versions, purged versions and unfinished uploads, each without touching the others. */
import { counted } from '#agent/platform/contract/answers.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { requestFreeing } from './approved-records.ts';
import type { FreeRequest, FreeResult } from './contract.ts';
import type { Entry } from './public/catalog-entry.ts';
import type { Unlocked } from './engine/storage-node.ts';
import { SYSTEM_PREFIX } from './public/version.ts';
import type { Lifecycle } from './lifecycle.ts';
import { ObjectStore } from './object-store.ts';

/** Purges within this time share one request. */
const BATCH_MS = 300;

export class Freeing {
  readonly #platform: Platform;
  readonly #lifecycle: Lifecycle;
  readonly #ownPurges = new Set<string>();
  /** The names that a role below admin is purging, once for each call. */
  readonly #spared: string[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(platform: Platform, lifecycle: Lifecycle) {
    this.#platform = platform;
    this.#lifecycle = lifecycle;
  }

  /** Whether purged versions are freed automatically, because this node is the only voter and so its own quorum. */
  get isAutomatic(): boolean {
    const voters = this.#platform.members.list().filter(({ voter }) => voter);
    return voters.length === 1 && voters[0]?.self === true;
  }

  /**
   * Frees the chosen uploads at once, or requests approval to free the chosen versions. Each node frees those once the
   * request is approved.
   */
  async free(node: Unlocked, { what, name, isRecursive, dryRun, reason }: FreeRequest): Promise<FreeResult> {
    const isChosen = (each: string): boolean =>
      each === name || (isRecursive && each.startsWith(name === '' ? '' : name.replace(/\/?$/, '/')));
    const trashed = (isPurge: boolean): Entry[] =>
      node.trash.under(name).filter(({ purge }) => (purge !== undefined) === isPurge);
    const entries =
      what === 'uploads'
        ? new ObjectStore(node).uploadEntries(isChosen)
        : (what === 'purged' ? trashed(true) : [...trashed(false), ...node.catalog.retiredUnder(name)]).filter(
            (entry) => isChosen(entry.name),
          );
    const ids = entries.map(({ id }) => id);
    // Deletion markers and the store's own records are freed too, but are not versions that a user could restore.
    const versions =
      what === 'uploads'
        ? ids.length
        : entries.filter((entry) => !entry.deleted && !entry.name.startsWith(SYSTEM_PREFIX)).length;
    const result = { versions, bytes: entries.reduce((sum, { size }) => sum + size, 0), request: null };
    if (dryRun || ids.length === 0) return result;
    if (what === 'uploads') return node.writer.purge(ids, { acceptRisk: true }).then(() => result);
    const summary = `free ${counted(versions, what === 'purged' ? 'purged version' : 'old version')} (${formatBytes(result.bytes)}) for good`;
    return {
      ...result,
      request: (await this.#request(ids, `${summary}${reason === undefined ? '' : `: ${reason}`}`)).request,
    };
  }

  /** Runs a purge whose versions stay restorable for the grace period, also on the only voter. */
  async sparing<Result>(name: string, purge: () => Promise<Result>): Promise<Result> {
    this.#spared.push(name);
    try {
      return await purge();
    } finally {
      this.#spared.splice(this.#spared.indexOf(name), 1);
    }
  }

  /** Schedules a version that this node has purged to be freed, if this node is the only voter. */
  onOwnPurge({ id, name }: Pick<Entry, 'id' | 'name'>): void {
    if (!this.isAutomatic || this.#spared.includes(name)) return;
    this.#ownPurges.add(id);
    if (this.#timer === undefined) this.#timer = systemClock.after(BATCH_MS, () => void this.#freeOwnPurges()).unref();
  }

  async #freeOwnPurges(): Promise<void> {
    const ids = [...this.#ownPurges];
    this.#ownPurges.clear();
    try {
      await (
        await this.#request(ids, `free ${counted(ids.length, 'purged version')} for good`)
      ).result(this.#platform.signal);
    } catch (error) {
      const text = `purged objects could not be freed at once, and keep their space for the grace period: ${messageOf(error)}`;
      if (!this.#platform.signal.aborted) this.#platform.log('warning', text);
    }
    this.#timer =
      this.#ownPurges.size === 0 ? undefined : systemClock.after(BATCH_MS, () => void this.#freeOwnPurges()).unref();
  }

  async #request(ids: readonly string[], reason: string): ReturnType<typeof requestFreeing> {
    const { node } = await this.#lifecycle.serving();
    return requestFreeing(this.#platform, await node.freeLists.propose(ids), reason.slice(0, 120));
  }
}
