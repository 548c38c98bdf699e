/** The services' figure in `robonet status`. */
import { isDown, isOutOfReach, serviceState } from '#agent/features/cluster/status/public/verdict.ts';
import type { OverviewItem } from '#agent/platform/feature.ts';
import type { Parts } from '../cluster/parts.ts';
import { mayHaveExited } from './exited.ts';
import { listServices } from './views.ts';

const WORDS = { met: 'healthy', pending: 'starting', failed: 'degraded', unknown: 'unknown' } as const;

/**
 * Returns the count of services in each state. Every state is listed, because a service that is starting or stopped is
 * neither healthy nor a problem.
 */
export async function overviewOf(parts: Parts): Promise<readonly OverviewItem[]> {
  const { platform, records } = parts;
  const entries = records.all();
  if (entries.length === 0) return [];
  const status = await platform.use('status');
  const obligations = await status.obligations();
  const problems = status.current().problems.map(({ problem }) => problem);
  const doubtful = entries.filter(({ key }) => mayHaveExited(platform, problems, key));
  const views = (await Promise.all(doubtful.map(({ key }) => listServices(parts, key)))).flat();
  const wordOf = (name: string): string => {
    if (views.some((view) => view.name === name && view.state === 'exited')) return 'exited';
    if (isDown(problems, name)) return 'down';
    return isOutOfReach(problems, name) ? 'out of reach' : WORDS[serviceState(obligations, name)];
  };
  const { healthy = [], ...others } = Object.groupBy(entries, ({ key, value }) =>
    value.spec.replicas === 0 ? 'stopped' : wordOf(key),
  );
  const total = `${entries.length} ${entries.length === 1 ? 'service' : 'services'}`;
  const otherCounts = Object.entries(others).map(([state, { length } = []]) => `${length} ${state}`);
  const text = [`${healthy.length} of ${total} healthy`, ...otherCounts].join(', ');
  return [{ name: 'services', value: entries.length, text }];
}
