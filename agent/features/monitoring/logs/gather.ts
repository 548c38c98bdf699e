/**
 * Queries the logs of all reachable nodes, a few at a time, and merges their lines with times converted to this node's
 * clock.
 */
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Line } from './public/line.ts';
import type { Scan } from './contract.ts';
import { LOG_LIMITS as LIMITS } from './public/limits.ts';
import { inOrder, keyOf, matches } from './lines.ts';

const CLOCK_PROBES = 4;

interface Answered {
  /** How far each responding node's clock is ahead of this node's, by identity. */
  readonly aheadMs: ReadonlyMap<string, number>;
  readonly silent: readonly NodeView[];
}

/**
 * Returns how far a node's clock is ahead of this node's, in milliseconds. As in NTP, the probe with the shortest round
 * trip counts, and the error is at most half of it.
 */
export async function measureClock({ rpc }: Platform, { aid, self }: NodeView, signal: AbortSignal): Promise<number> {
  let best = { tripMs: Number.POSITIVE_INFINITY, aheadMs: 0 };
  for (let probe = 0; probe < CLOCK_PROBES && !self; probe += 1) {
    const sentAt = systemClock.mono();
    const theirs = await rpc.call(aid, 'logs.clock', {}, { signal, timeoutMs: LIMITS.peerTimeoutMs });
    const tripMs = systemClock.mono() - sentAt;
    if (tripMs < best.tripMs) best = { tripMs, aheadMs: theirs - (systemClock.wall() - tripMs / 2) };
  }
  return best.aheadMs;
}

export async function askAll(
  platform: Platform,
  signal: AbortSignal,
  ask: (node: NodeView, aheadMs: number) => Promise<void>,
): Promise<Answered> {
  const { members } = platform;
  const aheadMs = new Map<string, number>();
  const queue = [...members.online()];
  const work = async (): Promise<void> => {
    for (let node = queue.pop(); node !== undefined; node = queue.pop()) {
      try {
        const ahead = await measureClock(platform, node, signal);
        await ask(node, ahead);
        aheadMs.set(node.aid, ahead);
      } catch (error) {
        if (!isFault(error) || signal.aborted) throw error;
      }
    }
  };
  await Promise.all(Array.from({ length: LIMITS.parallelNodes }, work));
  return { aheadMs, silent: members.list().filter(({ aid }) => !aheadMs.has(aid)) };
}

interface Gathered {
  readonly lines: readonly Line[];
  readonly truncated: boolean;
  readonly unreachable: readonly string[];
  readonly aheadMs: Answered['aheadMs'];
}

/**
 * Collects the newest matching log lines from all nodes. It keeps only about twice `limit` lines in memory, however
 * many nodes respond.
 */
export async function gather(platform: Platform, scan: Scan, signal: AbortSignal): Promise<Gathered> {
  const { streams, redactor } = platform;
  const limit = scan.limit + 1;
  const newest = (lines: readonly Line[]): readonly Line[] =>
    inOrder([...new Map(lines.map((line) => [keyOf(line), line])).values()]).slice(-limit);
  let originals: readonly Line[] = [];
  let copies: readonly Line[] = [];
  /**
   * The sequence number of the last line that a node itself returned, by run of its agent. Peers' copies count only
   * beyond it, because their times are less exact.
   */
  const lastOriginal = new Map<string, number>();
  const { aheadMs, silent } = await askAll(platform, signal, async ({ aid }, ahead) => {
    const shifted = { ...scan, from: scan.from && scan.from + ahead, to: scan.to && scan.to + ahead, limit };
    for await (const page of streams.open(aid, 'logs.scan', shifted, { signal, idleTimeoutMs: LIMITS.peerTimeoutMs })) {
      // A peer may not know a secret of this node, so its matches are masked and matched again.
      const lines = page
        .map((line) => ({ ...line, at: line.at - ahead, text: redactor.mask(line.text) }))
        .filter((line) => matches(line, scan));
      const own = lines.filter((line) => line.aid === aid);
      for (const { run, sequence } of own) lastOriginal.set(run, Math.max(sequence, lastOriginal.get(run) ?? 0));
      originals = newest([...originals, ...own]);
      copies = newest([...copies, ...lines.filter((line) => line.aid !== aid)]);
    }
  });
  const merged = newest([
    ...originals,
    ...copies.filter(({ run, sequence }) => sequence > (lastOriginal.get(run) ?? 0)),
  ]);
  return {
    lines: merged.slice(-scan.limit).map((line) => ({ ...line, at: Math.round(line.at) })),
    truncated: merged.length === limit,
    unreachable: silent.filter(({ aid }) => scan.aids.length === 0 || scan.aids.includes(aid)).map(({ name }) => name),
    aheadMs,
  };
}
