/**
 * Assembles a node's metrics history from the node itself and the peers that hold copies, each of which may fill gaps
 * in the rest.
 */
import type { Api, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { COPIES, rankHolders } from '#agent/platform/peers/copy-holders.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Reading } from './public/catalog.ts';
import type { History } from './contract.ts';
import { METRICS_LIMITS as LIMITS } from './limits.ts';
import { unpackRows } from './rows.ts';
import { findGaps, toColumns } from './series.ts';

export async function readHistory(
  { members, streams, clock }: Platform,
  { node: reference, sinceMs, points }: ParsedInputOf<Api['metrics.history']>,
  signal: AbortSignal,
): Promise<History> {
  const { aid, name, self, liveness } = reference === undefined ? members.self() : members.find(reference);
  const to = clock.now().wall;
  const stepMs = sinceMs > LIMITS.detailedQueryMsMax ? LIMITS.rollupMs : LIMITS.sampleMs;
  const period = { from: to - sinceMs, to, sampleMs: stepMs };
  const online = members.online();
  // Also query the next peers in rank, which hold the samples sent while a regular holder was offline.
  const sources = [...online.filter((node) => node.aid === aid), ...rankHolders(online, aid).slice(0, 2 * COPIES)];
  const byTime = new Map<number, Reading>();
  const suppliers = new Set<string>();
  const fetchFrom = async (source: (typeof sources)[number]): Promise<void> => {
    try {
      const query = { node: aid, stepMs, after: period.from };
      for await (const rows of streams.open(source.aid, 'metrics.rows', query, {
        signal,
        idleTimeoutMs: LIMITS.peerTimeoutMs,
      })) {
        for (const reading of unpackRows(rows)) if (reading.at <= to + stepMs) byTime.set(reading.at, reading);
        suppliers.add(source.name);
      }
    } catch (error) {
      if (!isFault(error)) throw error;
    }
  };
  await Promise.all(sources.map(fetchFrom));
  const readings = [...byTime.values()].sort((a, b) => a.at - b.at);
  const gaps = findGaps(readings, period, !self && liveness !== 'up' && liveness !== 'suspect');
  return { aid, name, ...toColumns(readings, period, points), gaps, sources: [...suppliers].sort() };
}
