import { startPeriodOf, stopPeriodOf } from './containers.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import type { ServiceView } from './schemas.ts';

/**
 * Returns the milliseconds that a rollout may go without progress: the time for one replica to stop and for its
 * successor to start.
 */
export function patienceFor({ spec, previous }: ServiceView): number {
  const stopMs = Math.max(stopPeriodOf(spec), stopPeriodOf(previous ?? spec));
  return (
    startPeriodOf(spec) + stopMs + (spec.updateMonitorMs ?? 0) + (spec.updateDelayMs ?? 0) + 3 * LIMITS.stopGraceMs
  );
}
