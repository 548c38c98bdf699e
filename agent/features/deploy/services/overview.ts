/** The services' figure in `robonet status`. */
import type { OverviewItem } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Parts } from './parts.ts';
import { listServices } from './views.ts';

const WAIT_MS = 500;

/** Only counts them if a node is slow to report. */
export async function overviewOf(parts: Parts): Promise<readonly OverviewItem[]> {
  const count = parts.records.all().length;
  if (count === 0) return [];
  const total = `${count} ${count === 1 ? 'service' : 'services'}`;
  const views = await Promise.race([listServices(parts, undefined), systemClock.sleep(WAIT_MS, { ref: false })]);
  if (views === undefined) return [{ name: 'services', value: count, text: total }];
  const healthy = views.filter(({ state, spec }) => state === 'healthy' && spec.replicas > 0).length;
  const stopped = views.filter(({ spec }) => spec.replicas === 0).length;
  return [
    {
      name: 'services',
      value: count,
      text: `${healthy} of ${total} healthy${stopped === 0 ? '' : `, ${stopped} stopped`}`,
    },
  ];
}
