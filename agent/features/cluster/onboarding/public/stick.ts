import type { PcDisk } from './pc-disks.ts';

export type StickState =
  /** `error` is that of the last attempt. */
  | { readonly kind: 'idle'; readonly error?: string }
  | { readonly kind: 'installing' | 'installed'; readonly disk: PcDisk };

/** The installer of a PC image that runs from a USB stick. Its caller checks who may use it. */
export interface Stick {
  readonly state: StickState;
  /** Its seed says `install: true`, so it is not meant to become a node itself. */
  readonly onlyInstalls: boolean;
  /** All but the stick. */
  readonly disks: readonly PcDisk[];
  /** Restarts the PC afterwards. A failure is left in `state`. */
  install(disk: PcDisk): Promise<void>;
}
