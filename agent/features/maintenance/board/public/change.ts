/**
 * Describes and checks a change of interfaces. The command and the page use it for the confirmation, and the node
 * repeats the check.
 */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { type InterfaceName, TITLES } from './names.ts';
import type { BoardInterface, InterfaceChange, NodeInterfaces } from './schemas.ts';

export const STATES: Readonly<Record<BoardInterface['state'], string>> = {
  on: 'on',
  off: 'off',
  'on-after-reboot': 'on after the next reboot',
  'off-after-reboot': 'off after the next reboot',
  'not-working': 'turned on, but its device is missing',
  unsupported: 'cannot be changed on this system',
};

const IF_UNSUPPORTED: Readonly<Partial<Record<InterfaceName, string>>> = {
  uas: 'This setting is for a Raspberry Pi. Plug the disk in first.',
  '4k-pages':
    'This setting is for a Raspberry Pi 5 with both kernels of Raspberry Pi OS, and no btrfs with 16 KiB sectors.',
};

export const needsReboot = ({ state }: BoardInterface): boolean => state.endsWith('-after-reboot');

/** Describes the change in words that complete "Would …". Throws if the node would refuse it. */
export function describeChange({ node, interfaces }: NodeInterfaces, { enable, disable }: InterfaceChange): string {
  for (const name of [...enable, ...disable]) {
    if (enable.includes(name) && disable.includes(name))
      throw new Fault(ERROR_CODE.invalidRequest, `${name} cannot be turned both on and off`, { next: 'Name it once.' });
    const isSupported = interfaces.some((each) => each.name === name && each.state !== 'unsupported');
    if (!isSupported)
      throw new Fault(ERROR_CODE.invalidRequest, `the system of ${node} has no setting for ${TITLES[name]}`, {
        next:
          IF_UNSUPPORTED[name] ??
          'On a Raspberry Pi, write its card with Raspberry Pi OS Lite. Elsewhere, use a USB adapter.',
      });
  }
  const steps = [
    ...enable.map((name) => `turn on ${TITLES[name]}`),
    ...disable.map((name) => `turn off ${TITLES[name]}`),
  ];
  const consequence = enable.includes('serial') ? ', which ends its serial console' : '';
  return `${steps.join(' and ')} on ${node}${consequence}`;
}
