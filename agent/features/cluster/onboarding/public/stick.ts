import type { PcDisk } from './pc-disks.ts';

export type StickState =
  /** No installation is running. `error` is the failure of the last attempt, if any. */
  | { readonly kind: 'idle'; readonly error?: string }
  | { readonly kind: 'installing' | 'installed'; readonly disk: PcDisk };

/** The installer of a PC image that runs from a USB stick. Its caller checks who may use it. */
export interface Stick {
  readonly state: StickState;
  /** Whether the stick's seed file has `install: true`, so that the stick is not meant to become a node itself. */
  readonly onlyInstalls: boolean;
  /** The PC's disks, without the stick. */
  readonly disks: readonly PcDisk[];
  /**
   * Installs roboNet on the disk, and then restarts the PC. A failure is recorded in `state` instead of being thrown.
   */
  install(disk: PcDisk): Promise<void>;
}
