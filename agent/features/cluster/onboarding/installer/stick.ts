/** Installs the running PC image from its USB stick. */
import type { Platform } from '#agent/platform/feature.ts';
import { POWER } from '#agent/platform/system/power.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';
import type { Seed } from '#provisioner/seed/seed.ts';
import { diskOfEmptyPc, diskTitle, type PcDisk, unfinishedDisk } from '../public/pc-disks.ts';
import type { Stick, StickState } from '../public/stick.ts';
import { STICK } from './port.ts';

/** The delay before the restart after an installation, so that an open set-up page can show the result. */
const RESTART_DELAY_MS = 5 * SECOND;

/**
 * Returns the USB installer, or undefined unless this is an unjoined machine that runs from a stick. Also begins an
 * installation that needs no confirmation.
 */
export async function openStick(platform: Platform): Promise<Stick | undefined> {
  if (platform.node.ownStatus().state !== 'unjoined') return undefined;
  const seed = platform.machine.use(STICK).seed();
  if (seed === undefined) return undefined;
  const stick = new StickInstaller(platform, seed);
  await stick.listDisks();
  const disk = unfinishedDisk(stick.disks) ?? (stick.onlyInstalls ? diskOfEmptyPc(stick.disks) : undefined);
  if (disk !== undefined) void stick.install(disk);
  return stick;
}

class StickInstaller implements Stick {
  state: StickState = { kind: 'idle' };
  disks: readonly PcDisk[] = [];
  readonly onlyInstalls: boolean;
  readonly #platform: Platform;
  /** The seed file's settings for the installed system. */
  readonly #seed: Seed;

  constructor(platform: Platform, { install = false, ...seed }: Seed) {
    this.#platform = platform;
    this.onlyInstalls = install;
    this.#seed = install ? { ...seed, name: undefined } : seed;
  }

  async listDisks(): Promise<void> {
    try {
      this.disks = await this.#platform.machine.use(STICK).disks();
    } catch (error) {
      this.disks = [];
      this.#fail(`The disks cannot be listed: ${messageOf(error)}`);
    }
  }

  async install(disk: PcDisk): Promise<void> {
    const { machine, clock, log } = this.#platform;
    if (this.state.kind !== 'idle') return;
    this.state = { kind: 'installing', disk };
    log('notice', `installing roboNet on ${diskTitle(disk)}`);
    try {
      await machine.use(STICK).install(disk, this.#seed);
    } catch (error) {
      await this.listDisks();
      return this.#fail(`The installation failed: ${messageOf(error)}`);
    }
    this.state = { kind: 'installed', disk };
    await clock.sleep(RESTART_DELAY_MS);
    await machine
      .use(POWER)
      .request('reboot')
      .catch((error: unknown) => this.#fail(`roboNet is installed, but you must restart the PC: ${messageOf(error)}`));
  }

  #fail(error: string): void {
    this.state = { kind: 'idle', error };
    this.#platform.log('warning', error);
  }
}
