/** The services' figure in `robonet status`. */
import type { OverviewItem } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { ServiceView } from './contract.ts';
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
  return [{ name: 'services', value: count, text: healthText(views, total) }];
}

/** Accounts for every service, because one that is starting or updating is neither healthy nor a problem. */
export function healthText(views: readonly Pick<ServiceView, 'state' | 'spec'>[], total: string): string {
  const { healthy = [], ...others } = Object.groupBy(views, ({ state, spec }) =>
    spec.replicas === 0 ? 'stopped' : state,
  );
  const otherCounts = Object.entries(others).map(([state, { length }]) => `${length} ${state}`);
  return [`${healthy.length} of ${total} healthy`, ...otherCounts].join(', ');
}
