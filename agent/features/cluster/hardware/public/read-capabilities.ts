import type { Capabilities } from '#mesh/node/state/views.ts';
import { readAllowance } from '#agent/lib/facts/allowance.ts';
import { readAttachedDevices } from '#agent/lib/facts/attached-devices.ts';
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import { describeMachine } from '#agent/lib/facts/machine-description.ts';
import { readRecord } from '#agent/lib/facts/machine.ts';
import { hasOnlyWifi } from '#agent/lib/facts/network.ts';
import { hasBattery, sleeps } from '#agent/lib/facts/sleep.ts';
import { judgeCapabilities } from './capabilities.ts';
import { identifyProfile } from './profiles/identify-profile.ts';

/**
 * Reads this node's capabilities from the hardware, without a cache. Call it at start and when the hardware may have
 * changed, not at every poll.
 */
export async function readCapabilities(root: FactsRoot, agentVersion: string): Promise<Capabilities> {
  const record = await describeMachine(root, readRecord(root));
  const space = root.space(root.exists(root.statePath) ? root.statePath : '/');
  const capabilities = judgeCapabilities(record, {
    profile: identifyProfile(record).profile.id,
    agentVersion,
    space,
    allowance: readAllowance(root),
  });
  return {
    ...capabilities,
    devices: readAttachedDevices(root),
    ...(sleeps(root) && { sleeps: true }),
    ...(hasBattery(root) && { battery: true }),
    ...(hasOnlyWifi(root) && { wireless: true }),
  };
}
