/** A confirmed node installs the packages that apps need. */
import type { Platform } from '#agent/platform/feature.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { HOUR, MINUTE } from '#core/time/time.ts';

const PACKAGES = 'Podman, btrfs-progs and restic';
/** The loop reports no failure of its own, because each round does. */
const ATTEMPTS = { every: 10 * MINUTE, roundMsMax: HOUR, startNow: true, graceMs: Infinity };

/** Installs the packages in the background until that succeeds. A failure stays listed during the next attempts. */
export function installPackages({ health, loop, use }: Platform): void {
  const report = (severity: 'notice' | 'warning', text: string, next: string): void =>
    health.raise('packages', { code: 'NODE_UNPREPARED', severity, text, next });
  report('notice', `it is installing ${PACKAGES}`, 'This needs the internet, and takes a few minutes.');
  const installing = loop(`installing ${PACKAGES}`, ATTEMPTS, async () => {
    try {
      await (await use('images')).setUp();
    } catch (error) {
      const next = 'Check that the node reaches the internet, and has free space. It tries again by itself.';
      report('warning', `it could not install ${PACKAGES}: ${messageOf(error)}`, next);
      throw error;
    }
    health.clear('packages');
    installing.stop();
  });
}
