/**
 * Counts the copies of every chunk, and repairs and rebalances them. Every node with the key audits all versions, so that it can state
 * their redundancy. For each chunk one of them, the coordinator, copies it to its targets and then releases the surplus.
 */
import { isFault } from '#core/errors/fault.ts';
import type { Entry } from '#agent/features/storage/objects/public/catalog-entry.ts';
import type { ReachableNode } from './cluster.ts';
import { batchesOf, forEachLimited } from '#agent/platform/control/concurrency.ts';
import type { Context } from './context.ts';
import { OBJECT_LIMITS as LIMITS } from '#agent/features/storage/objects/public/limits.ts';
import { HealthTable } from './health-table.ts';
import { rank } from './placement.ts';
import type { Claim } from './protocol.ts';
import type { Reader } from './reader.ts';
import { chunksOf } from '#agent/features/storage/objects/public/version.ts';
import { CLAIMS_PER_REQUEST } from './writer.ts';

const VERSIONS_PER_STEP = 200;
/**
 * The most claims in one release request. It is small because the remaining holders read each chunk before they confirm
 * it.
 */
const CLAIMS_PER_RELEASE = 16;
const RETRY_MS_MAX = 60_000;

/** Marks a version in the trash. It is repaired like any other, but its redundancy is not reported. */
const TRASHED = 0x40;

/**
 * The flag in a version's health byte while its chunks still have to move. There is one byte per log position: 0 until
 * audited, otherwise the number of copies plus one.
 */
const UNSETTLED = 0x80;

interface Placement {
  readonly claim: Claim;
  readonly size: number;
  readonly holders: Set<string>;
}

export interface ScrubProgress {
  checkedBytes: number;
  /** Versions with a part that has no reachable copy. */
  readonly unavailable: string[];
}

export class Repair {
  /** Bytes that this node has copied to others. */
  copiedBytes = 0;
  /** Bytes that still had to be copied at the last audit. */
  pendingBytes = 0;
  readonly #context: Context;
  readonly #reader: Reader;
  readonly #health = new HealthTable();
  #topology = '';
  #countedTopology = '';
  #auditedAt = 0;
  #auditedSeq = 0;
  /**
   * The log position up to which other nodes have confirmed this draining node's chunks, and the set of nodes for which
   * that holds.
   */
  #handedOver = { topology: '', seq: 0 };
  #retry = { at: Number.POSITIVE_INFINITY, delay: 0 };

  constructor(context: Context, reader: Reader) {
    this.#context = context;
    this.#reader = reader;
    context.log.onVacate.add((seq) => this.#health.set(seq, 0));
  }

  /** Whether the audit is up to date and found nothing left to move. */
  get isSettled(): boolean {
    return this.#topology === this.#currentTopology() && this.#retry.at === Number.POSITIVE_INFINITY;
  }

  /** Whether the copies have been counted since the nodes last changed. */
  get isCounted(): boolean {
    return this.#countedTopology === this.#currentTopology();
  }

  /** Whether this draining node keeps its chunks only because other nodes are offline. */
  get isHandedOver(): boolean {
    const { topology, seq } = this.#handedOver;
    return topology === this.#currentTopology() && seq === this.#context.log.durableSeq;
  }

  /** Reachable copies of the version's record or of its least replicated chunk, whichever is fewer. */
  copiesOf({ seq, copies, isInline }: Entry, nodes: readonly ReachableNode[], chunkCopies?: number): number {
    const { env, cluster } = this.#context;
    const withRecord = nodes.filter(({ id }) => id === env.self || cluster.peer(id).copiedSeq >= seq).length;
    const records = Math.max(withRecord, Math.min(copies, nodes.length));
    const health = this.#health.get(seq) & ~UNSETTLED;
    return Math.min(
      cluster.copiesWanted(),
      records,
      isInline ? records : (chunkCopies ?? (health === 0 ? copies : health - 1)),
    );
  }

  /** Counts the audited versions that have fewer copies than wanted, one copy, and no copy. */
  shortfall(): { readonly degraded: number; readonly single: number; readonly unavailable: number } {
    const wanted = this.#context.cluster.copiesWanted();
    let degraded = 0;
    let single = 0;
    let unavailable = 0;
    for (const page of this.#health.pages())
      for (const value of page) {
        if ((value & TRASHED) !== 0) continue;
        const copies = (value & ~UNSETTLED) - 1;
        if (copies >= 0 && copies < wanted) degraded += 1;
        if (copies === 1) single += 1;
        if (copies === 0) unavailable += 1;
      }
    return { degraded, single, unavailable };
  }

  /** Audits everything after a change of the nodes, and otherwise only new and unsettled versions. */
  async step(): Promise<void> {
    const { env, log, cluster } = this.#context;
    const topology = this.#currentTopology();
    const isFull = topology !== this.#topology || env.elapsed() - this.#auditedAt > LIMITS.auditMs;
    const isRetry = env.elapsed() >= this.#retry.at;
    const known = this.#auditedSeq;
    const until = log.durableSeq;
    if (!isFull && !isRetry && known === until) return;
    const isChosen = ({ seq }: Entry): boolean => isFull || seq > known || this.#health.get(seq) >= UNSETTLED;
    const after = isFull || isRetry ? 0 : known;
    if (topology !== this.#topology) this.#handedOver = { topology: '', seq: 0 };
    if (isFull) {
      this.#topology = topology;
      this.#auditedAt = env.elapsed();
      this.#retry = { at: env.elapsed(), delay: 0 };
    }
    // Counting comes first, so that listings and progress are right while a long repair runs.
    const pendingBytes = await this.#audit(after, isChosen, async () => undefined);
    this.pendingBytes = (after === 0 ? 0 : this.pendingBytes) + pendingBytes;
    this.#auditedSeq = until;
    this.#countedTopology = this.#topology;
    const isUnsettled = (): boolean => this.#health.pages().some((page) => page.some((value) => value >= UNSETTLED));
    if (isUnsettled()) {
      this.#retry.at = env.elapsed();
      // Repair waits for an absent node to return, but a drain does not.
      const isInGrace = cluster.inGrace().length > 0;
      const draining = cluster.reachable().filter(({ isDraining, report }) => isDraining && report.usedBytes > 0);
      const mayMove = ({ holders }: Placement): boolean => !isInGrace || draining.some(({ id }) => holders.has(id));
      if (!isInGrace || draining.length > 0)
        await this.#audit(
          after,
          ({ seq }) => this.#health.get(seq) >= UNSETTLED && topology === this.#topology,
          (placements) => this.#move(placements.filter(mayMove)),
        );
    }
    const keepsChunks = cluster.isDraining() && cluster.copiesForDrain() < cluster.copiesWanted();
    if (keepsChunks) await this.#confirmHandOver(topology, until);
    const isPending = isUnsettled() || (keepsChunks && !this.isHandedOver);
    const delay = Math.min(RETRY_MS_MAX, this.#retry.delay + LIMITS.syncMs / 2);
    this.#retry = isPending ? { at: env.elapsed() + delay, delay } : { at: Number.POSITIVE_INFINITY, delay: 0 };
  }

  /** Verifies this node's records and chunks, and its share of the chunks on nodes without the key. */
  async scrub(progress: ScrubProgress): Promise<void> {
    const { env, cluster, holder } = this.#context;
    const verify = async (placements: readonly Placement[]): Promise<void> => {
      const nodes = cluster.reachable();
      await forEachLimited(placements, 2, async (placement) => {
        const { claim, size, holders } = placement;
        // Holders change during a scrub, so they must not decide who verifies.
        const keyless = this.#isCoordinator({ ...placement, holders: new Set() }, nodes)
          ? nodes.filter(({ report }) => !report.hasKey)
          : [];
        for (const id of [env.self, ...keyless.map((node) => node.id)].filter((each) => holders.has(each))) {
          const isIntact =
            id === env.self
              ? await holder.verify(claim[1])
              : (await this.#reader.fetchFrom(id, claim[1])) !== undefined;
          if (!isIntact) holders.delete(id);
          progress.checkedBytes += size;
        }
      });
    };
    for (const { name } of await this.findUnreadable(verify, (bytes) => {
      progress.checkedBytes += bytes;
    }))
      progress.unavailable.push(name);
  }

  /**
   * Queries the nodes, and returns the versions whose record, or one of whose chunks, has no copy. `verify` may drop
   * holders first.
   */
  async findUnreadable(
    verify?: (placements: readonly Placement[]) => Promise<void>,
    onInlineChecked?: (bytes: number) => void,
  ): Promise<Entry[]> {
    const { env, catalog, cluster } = this.#context;
    const unreadable = new Set<string>();
    for (
      let entries = catalog.since(0, VERSIONS_PER_STEP);
      entries.length > 0;
      entries = catalog.since(entries.at(-1)?.seq ?? 0, VERSIONS_PER_STEP)
    ) {
      for (const entry of entries) {
        if (entry.isInline) onInlineChecked?.(entry.size);
        if ((await this.#placementsOf(entry)) === undefined) unreadable.add(entry.id);
      }
      await new Promise<void>((resolve) => env.after(0, resolve));
    }
    const check = async (placements: readonly Placement[]): Promise<void> => {
      // A lost chunk may have been stored again for another version, as by a restore from a backup.
      const unclaimed = placements.filter(({ holders }) => holders.size === 0);
      await Promise.all(cluster.writable().map(({ id }) => this.#ask(id, 'claim', unclaimed)));
      await verify?.(placements);
      for (const { claim, holders } of placements) if (holders.size === 0) unreadable.add(claim[0]);
    };
    await this.#audit(0, () => true, check);
    return [...unreadable].flatMap((id) => catalog.byId(id) ?? []);
  }

  /**
   * Queries the nodes for a version's chunks. Returns the bytes on each node, and the copies of the least replicated
   * chunk.
   */
  async locate(entry: Entry): Promise<{ readonly bytes: ReadonlyMap<string, number>; readonly copies: number }> {
    const { cluster } = this.#context;
    const bytes = new Map(entry.isInline ? cluster.reachable().map(({ id }) => [id, entry.size]) : []);
    let copies = cluster.copiesWanted();
    for (const batch of batchesOf((await this.#placementsOf(entry)) ?? [], CLAIMS_PER_REQUEST)) {
      await this.#probe(batch);
      for (const { holders, size } of batch) {
        copies = Math.min(copies, holders.size);
        for (const id of holders) bytes.set(id, (bytes.get(id) ?? 0) + size);
      }
    }
    return { bytes, copies: this.copiesOf(entry, cluster.reachable(), copies) };
  }

  /**
   * Confirms that the other online nodes have intact copies of this draining node's chunks. It is used when too few
   * nodes are online to release a chunk.
   */
  async #confirmHandOver(topology: string, until: number): Promise<void> {
    const { env, cluster } = this.#context;
    const keepers = cluster.reachable().filter(({ isDraining }) => !isDraining);
    const after = this.#handedOver.topology === topology ? this.#handedOver.seq : 0;
    if (keepers.length === 0) return;
    for (const method of ['probe', 'confirm'] as const) {
      let lacking = 0;
      const check = async (placements: readonly Placement[]): Promise<void> => {
        const own = placements.filter(({ holders }) => holders.has(env.self)).map(({ claim }) => claim);
        for (const claims of batchesOf(own, CLAIMS_PER_RELEASE)) {
          const responses = await Promise.all(keepers.map(({ id }) => cluster.call(id, method, { claims })));
          lacking += responses.filter((response) => claims.some((_, index) => response?.value[index] !== true)).length;
        }
      };
      await this.#audit(after, () => lacking === 0, check);
      if (lacking > 0) return;
    }
    this.#handedOver = { topology, seq: until };
  }

  /** Probes the chosen versions, lets `act` change their holders, and records their health. Returns the bytes left to copy. */
  async #audit(
    after: number,
    isChosen: (entry: Entry) => boolean,
    act: (placements: readonly Placement[]) => Promise<void>,
  ): Promise<number> {
    const { catalog, trash, cluster, env } = this.#context;
    let pendingBytes = 0;
    let group: { readonly seq: number; readonly id: string; readonly placements: readonly Placement[] }[] = [];
    let claims = 0;
    const finish = async (): Promise<void> => {
      const all = group.flatMap(({ placements }) => placements);
      for (const batch of batchesOf(all, CLAIMS_PER_REQUEST)) {
        await this.#probe(batch);
        await act(batch);
      }
      const nodes = cluster.reachable();
      // The nodes may change and change back before the next step, which must then audit again.
      if (this.#topology !== this.#currentTopology()) this.#topology = '';
      for (const { seq, id, placements } of group) {
        let copies = cluster.copiesWanted();
        let unsettled = 0;
        for (const placement of placements) {
          const { missing, surplus } = this.#plan(placement, nodes);
          copies = Math.min(copies, placement.holders.size);
          if (missing.length + surplus.length > 0) unsettled = UNSETTLED;
          if (placement.holders.size > 0) pendingBytes += missing.length * placement.size;
        }
        // A scrub's count may be older than the last step's, and nothing else would correct it.
        if (unsettled !== 0 && this.#retry.at === Number.POSITIVE_INFINITY) this.#retry.at = env.elapsed();
        if (catalog.bySeq(seq) !== undefined) this.#health.set(seq, (copies + 1) | unsettled);
        // Retrying is pointless for a version that nobody may ever ask for and that has lost a part.
        else if (trash.byId(id)?.seq === seq)
          this.#health.set(seq, (copies + 1) | TRASHED | (copies > 0 ? unsettled : 0));
      }
      group = [];
      claims = 0;
    };
    for (let seq = after; ;) {
      const both = [...catalog.chunkedSince(seq, VERSIONS_PER_STEP), ...trash.since(seq, VERSIONS_PER_STEP)];
      const entries = both.sort((a, b) => a.seq - b.seq).slice(0, VERSIONS_PER_STEP);
      for (const entry of entries) {
        seq = entry.seq;
        const placements = !entry.isInline && isChosen(entry) ? await this.#placementsOf(entry) : undefined;
        if (placements === undefined) continue;
        group.push({ seq, id: entry.id, placements });
        claims += placements.length;
        if (claims >= CLAIMS_PER_REQUEST) await finish();
      }
      await finish();
      if (entries.length < VERSIONS_PER_STEP) return pendingBytes;
      await new Promise<void>((resolve) => env.after(0, resolve));
    }
  }

  /**
   * Returns a placement without holders for each chunk of a version. Undefined if the record was purged meanwhile or
   * cannot be read.
   */
  async #placementsOf(entry: Entry): Promise<Placement[] | undefined> {
    try {
      const sizes = new Map(Array.from(chunksOf(await this.#reader.load(entry)), ({ id, size }) => [id, size]));
      return Array.from(sizes, ([chunk, size]) => ({ claim: [entry.id, chunk], size, holders: new Set() }));
    } catch (error) {
      if (isFault(error)) return undefined;
      throw error;
    }
  }

  async #probe(placements: readonly Placement[]): Promise<void> {
    const { cluster } = this.#context;
    await Promise.all(cluster.reachable().map(({ id }) => this.#ask(id, 'probe', placements)));
    // A node without the key cannot tell by itself which records use the files that it found after losing its index.
    const short = placements.filter(({ holders }) => holders.size < cluster.copiesWanted());
    const finders = cluster
      .reachable()
      .filter(({ report }) => report.unreferencedBytes > 0 && report.state !== 'read-only');
    await Promise.all(finders.map(({ id }) => this.#ask(id, 'claim', short)));
  }

  async #ask(node: string, method: 'probe' | 'claim', placements: readonly Placement[]): Promise<void> {
    if (placements.length === 0) return;
    const response = await this.#context.cluster.call(node, method, { claims: placements.map(({ claim }) => claim) });
    for (const [index, { holders }] of placements.entries()) if (response?.value[index] === true) holders.add(node);
  }

  #plan(
    { claim, holders }: Placement,
    nodes: readonly ReachableNode[],
  ): { targets: string[]; missing: string[]; surplus: string[] } {
    const wanted = this.#context.cluster.copiesWanted();
    const suits = ({ id, isDraining, report: { state } }: ReachableNode): boolean =>
      !isDraining && (state === 'ok' || (holders.has(id) && (state === 'full' || state === 'budget')));
    const targets = rank(claim[1], nodes.filter(suits))
      .slice(0, wanted)
      .map(({ id }) => id);
    const canRelease = ({ id, report }: ReachableNode): boolean =>
      holders.has(id) && !targets.includes(id) && report.state !== 'read-only';
    return {
      targets,
      missing: targets.filter((id) => !holders.has(id)),
      surplus: targets.length < wanted ? [] : nodes.filter(canRelease).map(({ id }) => id),
    };
  }

  /**
   * Whether this node is the one that repairs a chunk. A holder is preferred, because it can read the chunk from its
   * own disk.
   */
  #isCoordinator({ claim, holders }: Placement, nodes: readonly ReachableNode[]): boolean {
    const able = rank(claim[1], nodes).filter(
      ({ report, isTrusted }) =>
        isTrusted && report.hasKey && report.state !== 'read-only' && report.index === 'complete',
    );
    return (able.find(({ id }) => holders.has(id)) ?? able[0])?.id === this.#context.env.self;
  }

  async #move(placements: readonly Placement[]): Promise<void> {
    const { cluster } = this.#context;
    const nodes = cluster.reachable();
    const own = placements.filter((placement) => this.#isCoordinator(placement, nodes));
    const missing = (placement: Placement): string[] => this.#plan(placement, nodes).missing;
    // A target may already hold the chunk for another version.
    const lacking = (node: string): Placement[] => own.filter((placement) => missing(placement).includes(node));
    await Promise.all(nodes.map(({ id }) => this.#ask(id, 'claim', lacking(id))));
    await forEachLimited(own, LIMITS.transferWindow, async (placement) => {
      const { claim, size, holders } = placement;
      const accepting = cluster.accepting().map(({ id }) => id);
      const targets = missing(placement).filter((id) => accepting.includes(id));
      const chunk = targets.length > 0 && holders.size > 0 ? await this.#reader.fetch(claim[1]) : undefined;
      if (chunk === undefined) return;
      for (const id of targets) {
        if ((await cluster.call(id, 'put', { claim }, chunk.sealed))?.value !== true) continue;
        holders.add(id);
        this.copiedBytes += size;
        this.pendingBytes = Math.max(0, this.pendingBytes - size);
      }
    });
    const coordinated = new Set(own);
    const releases = placements.flatMap((placement) => {
      const plan = this.#plan(placement, nodes);
      // A coordinator that counted before another node made a copy does not know of the surplus.
      const surplus = coordinated.has(placement) || this.#retry.delay >= 2 * LIMITS.syncMs ? plan.surplus : [];
      return plan.missing.length > 0
        ? []
        : surplus.map((node) => ({ node, keepers: plan.targets.toSorted(), placement }));
    });
    for (const group of Map.groupBy(releases, ({ node, keepers }) => [node, ...keepers].join()).values())
      for (const batch of batchesOf(group, CLAIMS_PER_RELEASE)) {
        const [{ node, keepers }] = batch as [(typeof batch)[number]];
        const response = await cluster.call(node, 'release', {
          claims: batch.map(({ placement }) => placement.claim),
          keepers,
        });
        if (response === undefined) break;
        for (const [index, { placement }] of batch.entries())
          if (response.value[index] === true) placement.holders.delete(node);
      }
  }

  #currentTopology(): string {
    const { cluster } = this.#context;
    const nodes = cluster
      .reachable()
      .map(({ id, weight, isLastResort, isDraining, report }) => [
        id,
        weight,
        isLastResort,
        isDraining,
        report.state,
        report.hasKey,
        report.epoch,
        report.damaged,
        report.index,
      ]);
    return [cluster.copiesWanted(), cluster.inGrace().length, ...nodes].join();
  }
}
