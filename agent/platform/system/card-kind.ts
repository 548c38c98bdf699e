/** Recognises the systems that roboNet looks after. */
import { existsSync } from 'node:fs';
import { ownsKernel } from '../host/appliance.ts';
import type { MachineFolders } from '../machine/machine.ts';

/** `pc` and `pi` are our images. */
export type CardKind = 'pc' | 'pi' | 'pi-os' | 'other';

export function cardKind({ stateDirectory }: MachineFolders): CardKind {
  if (!ownsKernel(stateDirectory)) return 'other';
  if (existsSync('/etc/rpi-issue')) return 'pi-os';
  if (!existsSync('/usr/lib/robonet/grow')) return 'other';
  if (existsSync('/boot/bios/core.img')) return 'pc';
  return existsSync('/etc/default/raspi-firmware') ? 'pi' : 'other';
}
