/** Combines the hardware readers (`facts/`) and their interpretation (`judge/`) into the mesh's views. It writes nothing. */
import type { Millis } from '#core/time/time.ts';
import type { Condition } from '#mesh/node/state/views.ts';
import type { HardwareRecord } from '#agent/lib/facts/facts.ts';
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import { readRecord } from '#agent/lib/facts/machine.ts';
import { Sensors } from '#agent/lib/facts/sensors.ts';
import { limits } from '#agent/lib/facts/limits.ts';
import { judgeConditions } from './judge/conditions.ts';
import type { HardwareProfile } from './public/profiles/profile.ts';

/**
 * Reads all static hardware facts. They are JSON-safe, so they can be stored and compared after the next boot
 * (`judge/compare-hardware.ts`).
 */
export function readHardware(root: FactsRoot): HardwareRecord {
  return readRecord(root);
}

/**
 * The open and recently cleared conditions. Pass the previous result, or `[]` at first. `now` is wall time. Conditions that no sensor reports
 * (`hardware-changed`) pass through unchanged.
 */
export function readConditions(
  root: FactsRoot,
  profile: HardwareProfile,
  previous: readonly Condition[],
  now: Millis,
): readonly Condition[] {
  return judgeConditions({ facts: sensorsOf(root, now).read(), profile, previous, now });
}

// Caches the sensor paths of each facts root. They are refreshed periodically, because a driver may load late, and on every call for a staged root, because
// tests add files.
const known = new WeakMap<FactsRoot, { readonly sensors: Sensors; readonly foundAt: Millis }>();

function sensorsOf(root: FactsRoot, now: Millis): Sensors {
  const entry = known.get(root);
  if (entry !== undefined && !root.staged && Math.abs(now - entry.foundAt) < limits.sensorSearchMs)
    return entry.sensors;
  const sensors = new Sensors(root);
  known.set(root, { sensors, foundAt: now });
  return sensors;
}
