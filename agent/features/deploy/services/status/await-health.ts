/** Waits for a service to become healthy after an undo or a move. */
import { patienceFor } from '../public/patience.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { ServiceView } from '../public/schemas.ts';
import { isSettled } from '../public/state-words.ts';
import type { Parts } from '../cluster/parts.ts';
import { listServices } from './views.ts';

const POLL_MS = 500;
/** How long a service must be reported healthy, because a replica's report may still be from before the change. */
const STEADY_MS = 5 * SECOND;
/** Extra time for loading images, and for the restart delay of a replica that was failing. */
const EXTRA_MS = 2 * MINUTE;

/** Resolves to why this version does not run, or to null once it is healthy. */
export async function awaitHealth(
  parts: Parts,
  name: string,
  version: string,
  signal: AbortSignal,
): Promise<string | null> {
  const { clock } = parts.platform;
  const startedAt = clock.mono();
  let unhealthyAt = startedAt;
  let fewestRestarts = Infinity;
  for (; ; await clock.sleep(POLL_MS, { signal })) {
    const [view] = await listServices(parts, name);
    if (view?.version !== version)
      return parts.records.deploymentsOf(name).last?.undo?.reason ?? 'another command changed it';
    const now = clock.mono();
    if (isSettled(view)) {
      if (view.spec.replicas === 0 || now - unhealthyAt >= STEADY_MS) return null;
      continue;
    }
    unhealthyAt = now;
    const restarts = view.replicas.reduce((sum, each) => sum + (each.version === version ? each.restarts : 0), 0);
    fewestRestarts = Math.min(fewestRestarts, restarts);
    const keepsFailing = restarts - fewestRestarts >= LIMITS.crashLoopFailures;
    if (keepsFailing || now - startedAt > patienceFor(view) + EXTRA_MS) return causeOf(view);
  }
}

function causeOf({ stalled, unplaced, replicas, state }: ServiceView): string {
  return stalled ?? unplaced ?? replicas.find((each) => each.state !== 'healthy')?.detail ?? `it is ${state}`;
}
