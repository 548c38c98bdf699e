/**
 * Returns a node to DHCP if its fixed address no longer fits, as after a move or with a new router. A node that runs a
 * roboNet system image has no shell from which to repair that.
 */
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { MINUTE } from '#core/time/time.ts';
import { fixedLinks } from './fixed-links.ts';
import { NETWORK_LIMITS } from './model/limits.ts';
import { NETWORK } from './port.ts';
import type { Trials } from './trials.ts';

/**
 * Tries DHCP if a node with a fixed address reaches no gateway. Acts only once after a start, so that a router that is
 * off for a month causes only one interruption.
 */
export function rescueIfMoved({ state, loop, machine, health }: Platform, trials: Trials): void {
  if (fixedLinks(state).length === 0) return;
  const dueAt = systemClock.mono() + NETWORK_LIMITS.rescueMs;
  const checks = loop('looking for the gateway', { every: MINUTE }, async () => {
    const probe = await machine.use(NETWORK).probe();
    if (probe.routed.length > 0) return checks.stop();
    if (systemClock.mono() < dueAt) return;
    const link = probe.state.interfaces.find(
      ({ name, isFixed, gateway }) => isFixed && gateway !== null && fixedLinks(state).includes(name),
    );
    const outcome = link && (await trials.tryDhcp(link.name, probe));
    checks.stop();
    if (outcome === undefined) return;
    health.raise('rescue', {
      code: 'FIXED_ADDRESS_DROPPED',
      severity: 'warning',
      text: `its fixed address does not fit this network, so ${outcome}`,
      next: 'Set its address again, also if it should stay with DHCP.',
    });
  });
}
