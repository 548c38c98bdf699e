/** The strikers of the whole mesh, with their load and rank. */
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { StrikerList, StrikerReport, StrikerView } from './contract.ts';
import { FORGE_LIMITS as LIMITS } from './public/limits.ts';
import { STRIKER_SKILL } from './public/names.ts';
import { keyOf, rankAfter, recoveredRank } from './routing.ts';

/**
 * The age after which a node's report is refreshed. The refresh runs in the background, so that a request does not wait
 * for it.
 */
const FRESH_MS = SECOND / 2;
const USABLE_MS = 60 * SECOND;
const rankSchema = z.object({ rank: z.number().min(0).max(1), at: z.number() });

interface NodeReports {
  readonly at: number;
  /**
   * The node's strikers, or null if the node did not respond. Their `load` excludes the requests that this node sent.
   */
  readonly reports: readonly StrikerReport[] | null;
}

export class Directory {
  readonly #platform: Platform;
  readonly #ranks: FeatureStore<z.infer<typeof rankSchema>>;
  readonly #reports = new Map<string, NodeReports>();
  readonly #refreshing = new Map<string, Promise<void>>();
  readonly #inFlight = new Map<string, number>();

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#ranks = platform.store.at('trusted/ranks/', rankSchema);
  }

  /** Updates the nodes' reports; call it before `list`. With `isStrict`, waits for new reports from all nodes. */
  async refresh(isStrict: boolean): Promise<void> {
    const waits = this.#nodes().flatMap(({ aid }) => {
      const age = systemClock.mono() - (this.#reports.get(aid)?.at ?? -Infinity);
      if (isStrict) return [this.#ask(aid)];
      if (age > FRESH_MS && !this.#refreshing.has(aid))
        this.#refreshing.set(
          aid,
          this.#ask(aid).finally(() => this.#refreshing.delete(aid)),
        );
      return age > USABLE_MS ? (this.#refreshing.get(aid) ?? []) : [];
    });
    await Promise.all(waits);
  }

  list(): StrikerList {
    const nodes = this.#nodes();
    const isSilent = (node: NodeView): boolean =>
      nodes.includes(node) ? this.#reports.get(node.aid)?.reports == null : hasStriker(node);
    return {
      strikers: nodes.flatMap((node) =>
        (this.#reports.get(node.aid)?.reports ?? []).map((report) => this.view(node, report)),
      ),
      unreachable: this.#platform.members
        .list()
        .filter(isSilent)
        .map(({ name }) => name),
    };
  }

  view({ aid, name: node, self, access, trust }: NodeView, report: StrikerReport): StrikerView {
    const key = keyOf({ aid, name: report.name });
    const saved = this.#ranks.local.get(key)?.value;
    return {
      ...report,
      node,
      aid,
      load: report.load + (this.#inFlight.get(key) ?? 0),
      rank: saved === undefined ? 1 : recoveredRank(saved.rank, this.#platform.clock.now().wall - saved.at),
      trust: self ? 1 : (trust?.score ?? 0),
      receivesPrivate: self || access?.rights.receivesPrompts === true,
    };
  }

  /** Counts a request towards the striker's load until the returned function is called. */
  begin(striker: StrikerView): () => void {
    const add = (count: number): void =>
      void this.#inFlight.set(keyOf(striker), (this.#inFlight.get(keyOf(striker)) ?? 0) + count);
    let isCounted = true;
    add(1);
    return () => {
      if (isCounted) add(-1);
      isCounted = false;
    };
  }

  /**
   * Raises or lowers a striker's rank according to whether it agreed with a jury's majority. Without a quorum the rank
   * is unchanged.
   */
  async judge(striker: StrikerView, hasAgreed: boolean): Promise<void> {
    if (hasAgreed && striker.rank === 1) return;
    try {
      await this.#ranks.put(keyOf(striker), {
        rank: rankAfter(striker.rank, hasAgreed),
        at: this.#platform.clock.now().wall,
      });
    } catch (error) {
      if (!isFault(error)) throw error;
      this.#platform.log('info', `the rank of ${striker.name} on ${striker.node} was not saved: ${error.message}`);
    }
  }

  #nodes(): readonly NodeView[] {
    return this.#platform.members
      .online()
      .filter((node) => node.self || (hasStriker(node) && node.access?.rights.host === true));
  }

  async #ask(aid: string): Promise<void> {
    const before = new Map(this.#inFlight);
    const own = (key: string): number => Math.max(before.get(key) ?? 0, this.#inFlight.get(key) ?? 0);
    try {
      const reports = await this.#platform.rpc.call(aid, 'forge.describe', {}, { timeoutMs: LIMITS.silenceMsMax });
      const ofOthers = reports.map((report) => ({
        ...report,
        load: Math.max(0, report.load - own(keyOf({ aid, name: report.name }))),
      }));
      this.#reports.set(aid, { at: systemClock.mono(), reports: ofOthers });
    } catch (error) {
      if (!isFault(error)) throw error;
      this.#reports.set(aid, { at: systemClock.mono(), reports: null });
    }
  }
}

function hasStriker({ capabilities }: NodeView): boolean {
  return capabilities?.skills.includes(STRIKER_SKILL) === true;
}
