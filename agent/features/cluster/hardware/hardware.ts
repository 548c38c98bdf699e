/** Combines the hardware readers (`facts/`) and their interpretation (`judge/`) into the mesh's views. It writes nothing. */
import type { Millis } from '#core/time/time.ts';
import type { Capabilities, Condition } from '#mesh/node/state/views.ts';
import { readAllowance } from '#agent/lib/facts/allowance.ts';
import type { HardwareRecord } from '#agent/lib/facts/facts.ts';
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import { describeMachine } from '#agent/lib/facts/machine-description.ts';
import { readRecord } from '#agent/lib/facts/machine.ts';
import { Sensors } from '#agent/lib/facts/sensors.ts';
import { limits } from '#agent/lib/facts/limits.ts';
import { sleeps } from '#agent/lib/facts/sleep.ts';
import { judgeCapabilities } from './judge/capabilities.ts';
import { judgeConditions } from './judge/conditions.ts';
import { identifyProfile } from './profiles/identify-profile.ts';
import type { HardwareProfile } from './profiles/profile.ts';

/** All static facts. They are JSON-safe, so they can be stored and compared after the next boot (`judge/compare-hardware.ts`). */
export function readHardware(root: FactsRoot): HardwareRecord {
  return readRecord(root);
}

/** What this node can do, read afresh. Call at start and when the hardware may have changed, not in the poll. */
export async function readCapabilities(root: FactsRoot, agentVersion: string): Promise<Capabilities> {
  const record = await describeMachine(root, readRecord(root));
  const space = root.space(root.exists(root.statePath) ? root.statePath : '/');
  const capabilities = judgeCapabilities(record, {
    profile: identifyProfile(record).profile.id,
    agentVersion,
    space,
    allowance: readAllowance(root),
  });
  return sleeps(root) ? { ...capabilities, sleeps: true } : capabilities;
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
