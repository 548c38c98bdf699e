/** A feature's state in a folder, without an agent. */
import { type Health, HealthRegistry } from '#agent/platform/health.ts';
import { type FeatureState, StateRegistry } from '#agent/platform/state/state.ts';
import { createSystemClock, type DriverClock } from '#mesh/driver/clock.ts';

export function stateIn(
  folder: string,
  feature = 'sample',
  clock: Pick<DriverClock, 'now'> = createSystemClock(),
): FeatureState {
  return new StateRegistry(folder, clock, () => undefined).forFeature(feature);
}

/** State and health for a part of a feature. */
export function storageIn(folder: string): { readonly state: FeatureState; readonly health: Health } {
  return { state: stateIn(folder), health: new HealthRegistry(createSystemClock(), () => undefined).for('sample') };
}
