/** A feature's state in a folder, without an agent. */
import { type FeatureState, StateRegistry } from '#agent/platform/state/state.ts';
import { createSystemClock, type DriverClock } from '#mesh/driver/clock.ts';

export function stateIn(folder: string, feature = 'sample', clock: Pick<DriverClock, 'now'> = createSystemClock()): FeatureState {
  return new StateRegistry(folder, clock, () => undefined).forFeature(feature);
}
