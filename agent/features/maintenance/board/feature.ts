/** A machine's own system: its hardware interfaces (docs/reference/devices.md#interfaces), its watchdog, its page size, and whether it still gets updates. */
import { readPageBytes, USUAL_PAGE_BYTES } from '#agent/lib/facts/machine.ts';
import { lostByOverlay } from '#agent/lib/facts/overlay.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { SYSTEM_LIMITS } from '#agent/platform/system/limits.ts';
import { WATCHDOG } from '#agent/platform/system/watchdog.ts';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';
import { refusedBootLoader } from './boot-loader.ts';
import { commands } from './commands.ts';
import { failedSources } from './package-sources.ts';
import type { Restarts } from './restarts.ts';
import { nearSupportEnd } from './support-end.ts';
import { unreliableBridges } from './usb-bridges.ts';

export const board: Feature = {
  name: 'board',
  requires: ['approvals', 'changes', 'hardware', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./public/changes.ts'),
  documents: () => import('./documents.ts'),
  panels: () => import('./panels.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  service: () => import('./service.ts'),
  background: (platform, wake) => {
    platform.loop('looking for USB disk adapters', { every: 5 * MINUTE }, async () => {
      const { facts } = await platform.use('hardware');
      if (unreliableBridges(facts).length > 0) wake();
    });
    platform.loop('checking the system and its page size', { every: 5 * MINUTE, startNow: true }, async () => {
      const { facts } = await platform.use('hardware');
      const hasLargePages = (readPageBytes(facts) ?? USUAL_PAGE_BYTES) > USUAL_PAGE_BYTES;
      const lacksUpdates =
        nearSupportEnd(facts, platform.clock.wall()) !== undefined ||
        failedSources(facts).length > 0 ||
        refusedBootLoader(facts) !== undefined;
      if (hasLargePages || lacksUpdates || lostByOverlay(facts) === 'state') wake();
    });
    if (platform.machine.use(WATCHDOG).isManaged()) {
      let restarts: Restarts | undefined;
      platform.loop('turning on the watchdog', { every: HOUR, startNow: true }, async () => {
        const { enableWatchdog, reportRestarts } = await import('./restarts.ts');
        restarts ??= await enableWatchdog(platform);
        reportRestarts(platform, restarts);
      });
      // The owner's own apt can replace the initramfs at any time.
      const schedule = { every: DAY, startNow: true, roundMsMax: SYSTEM_LIMITS.stepMsMax };
      platform.loop('adding the restart driver to the initramfs', schedule, () =>
        platform.machine.use(WATCHDOG).ensureRestartDriver(),
      );
    }
    return undefined;
  },
  backup: "the settings belong to one board's system",
};
