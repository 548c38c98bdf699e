/** Notices between two runs that the folder of a scheduled backup on this node is gone, as when its disk is not mounted. */
import type { Platform } from '#agent/platform/feature.ts';
import { MINUTE, type Millis } from '#core/time/time.ts';
import type { Destination } from '../model/schemas.ts';
import { BACKUP_DISK } from './backup-disk.ts';

/** How often a folder that was present is listed again. A listing may wake a disk. */
const PRESENT_CHECK_MS = 60 * MINUTE;

interface Finding {
  /** The end of the last good run when the folder was listed. A later run outdates the finding. */
  readonly runAt: Millis;
  /** In monotonic time. */
  readonly listedAt: Millis;
  readonly isAbsent: boolean;
}

export class FolderWatch {
  readonly #platform: Platform;
  /** By path. */
  readonly #findings = new Map<string, Finding>();

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  /** Lists each folder that has not been listed since the agent started, that was absent, or that is due. */
  async check(backups: readonly Destination[]): Promise<void> {
    const { clock, machine, members } = this.#platform;
    for (const { host, path, schedule, lastGood, lastFailure } of backups) {
      if (host !== members.self().name || schedule === null || lastGood === null || lastFailure !== null) continue;
      const last = this.#findings.get(path);
      if (last?.isAbsent === false && clock.mono() - last.listedAt < PRESENT_CHECK_MS) continue;
      // A listing that fails proves nothing. The next run reports its own cause.
      const entries = await machine
        .use(BACKUP_DISK)
        .list(path, '')
        .catch(() => undefined);
      this.#findings.set(path, { runAt: lastGood.at, listedAt: clock.mono(), isAbsent: entries?.length === 0 });
    }
  }

  isAbsent({ host, path, schedule, lastGood }: Destination): boolean {
    const finding = this.#findings.get(path);
    const isWatched = host === this.#platform.members.self().name && schedule !== null;
    return isWatched && finding?.isAbsent === true && finding.runAt === lastGood?.at;
  }
}
