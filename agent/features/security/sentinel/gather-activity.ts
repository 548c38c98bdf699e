/** Collects from every node the requests that one node has made to it, for `robonet sentinel explain`. */
import type { Platform } from '#agent/platform/feature.ts';
import type { PeerView } from './contract.ts';

type Entry = PeerView['activity'][number];

const TIMEOUT_MS = 2_000;
/** Observers' entries that begin this close together describe the same activity. */
const SAME_START_MS = 15_000;

export async function gatherActivity(
  { members, rpc }: Platform,
  view: PeerView,
  signal: AbortSignal,
): Promise<Pick<PeerView, 'activity' | 'unanswered'>> {
  const unanswered: string[] = [];
  const observers = members.list().filter(({ aid, self }) => !self && aid !== view.aid);
  const answers = await Promise.all(
    observers.map(async ({ aid, name, liveness }) => {
      const call =
        liveness === 'up'
          ? rpc.call(aid, 'sentinel.activity', { node: view.aid }, { signal, timeoutMs: TIMEOUT_MS })
          : undefined;
      const entries = await call?.catch(() => undefined);
      if (entries === undefined) unanswered.push(name);
      return (entries ?? []).map((entry): Entry => ({ ...entry, on: [name] }));
    }),
  );
  return { activity: merge([...view.activity, ...answers.flat()]), unanswered: unanswered.sort() };
}

function merge(entries: readonly Entry[]): Entry[] {
  const merged: Entry[] = [];
  for (const entry of entries.toSorted((a, b) => a.from - b.from)) {
    const { kind, operator, count, from, on } = entry;
    const same = merged.findLast(
      (each) =>
        each.kind === kind && each.operator === operator && each.count === count && from - each.from < SAME_START_MS,
    );
    if (same === undefined) merged.push({ ...entry });
    else same.on = [...same.on, ...on].sort();
  }
  return merged;
}
