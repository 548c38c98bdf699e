/** Replays a day of metrics through the real store: a node's own samples and the copies of two peers, with old samples expiring. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HistoryStore } from '#agent/features/monitoring/metrics/history-store.ts';
import { METRICS_LIMITS as LIMITS } from '#agent/features/monitoring/metrics/limits.ts';
import { StateRegistry } from '#agent/platform/state/state.ts';
import { DAY } from '#core/time/time.ts';

const writtenByProcess = (): number => Number(/^wchar: (\d+)/m.exec(readFileSync('/proc/self/io', 'utf8'))?.[1]);

/** Bytes written on the second day, as counted by `written`, which runs after every flush. */
export async function measureHistoryWrites({
  parent = tmpdir(),
  written = writtenByProcess,
  nodes = 3,
} = {}): Promise<number> {
  const directory = mkdtempSync(join(parent, 'history-'));
  const time = { wall: 0, mono: 0 };
  const registry = new StateRegistry(directory, { now: () => time }, () => undefined);
  const store = new HistoryStore({ state: registry.forFeature('metrics'), log: () => undefined });
  const counts: number[] = [];
  try {
    for (; time.wall <= 2 * DAY; time.wall += LIMITS.flushMs, time.mono = time.wall) {
      for (const stepMs of [LIMITS.sampleMs, LIMITS.rollupMs]) {
        const readings = Array.from({ length: LIMITS.flushMs / stepMs }, (_, index) => ({
          at: time.wall + index * stepMs,
          values: { cpu: index },
        }));
        for (let node = 0; node < nodes; node += 1) await store.add({ node: `node ${node}`, stepMs }, readings);
      }
      await store.flush();
      if (store.failure !== null) throw new Error(store.failure);
      if (time.wall >= DAY) counts.push(written());
    }
    return counts.at(-1)! - counts[0]!;
  } finally {
    registry.stop();
    rmSync(directory, { recursive: true });
  }
}
