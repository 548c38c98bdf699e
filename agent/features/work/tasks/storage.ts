/** What the queue and the results need from the platform. */
import type { Health } from '#agent/platform/health/health.ts';
import type { FeatureState } from '#agent/platform/state/state.ts';

export interface TaskStorage {
  readonly state: FeatureState;
  readonly health: Pick<Health, 'loop'>;
}
