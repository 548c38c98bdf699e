/** A feature's state in a folder, without an agent. */
import { type Health, HealthRegistry } from '#agent/platform/health/health.ts';
import { type FeatureState, StateRegistry } from '#agent/platform/state/state.ts';
import { type Clock, systemClock } from '#agent/platform/time/clock.ts';

export function stateIn(folder: string, feature = 'sample', clock: Pick<Clock, 'now'> = systemClock): FeatureState {
  return new StateRegistry(folder, clock, () => undefined).forFeature(feature);
}

/** State and health for a part of a feature. */
export function storageIn(folder: string): { readonly state: FeatureState; readonly health: Health } {
  return { state: stateIn(folder), health: new HealthRegistry(systemClock, () => undefined).for('sample') };
}
