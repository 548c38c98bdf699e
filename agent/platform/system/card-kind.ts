/** Detects whether this machine runs an operating system that roboNet maintains. */
import { existsSync } from 'node:fs';
import { ownsKernel } from '../host/appliance.ts';
import type { MachineFolders } from '../machine/machine.ts';

/** The kind of operating system: a roboNet system image (`pc` or `pi`), Raspberry Pi OS (`pi-os`), or any other. */
export type CardKind = 'pc' | 'pi' | 'pi-os' | 'other';

export function cardKind({ stateDirectory }: MachineFolders): CardKind {
  if (!ownsKernel(stateDirectory)) return 'other';
  if (existsSync('/etc/rpi-issue')) return 'pi-os';
  if (!existsSync('/usr/lib/robonet/grow')) return 'other';
  if (existsSync('/boot/bios/core.img')) return 'pc';
  return existsSync('/etc/default/raspi-firmware') ? 'pi' : 'other';
}
