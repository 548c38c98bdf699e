/** The port to the machine's network settings. */
import type { Port } from '#agent/platform/machine/machine.ts';
import { MINUTE } from '#core/time/time.ts';
import { linuxNetwork } from './linux/network.ts';
import type { NetworkCalls } from './model/calls.ts';

export const NETWORK: Port<NetworkCalls> = {
  name: 'the network manager',
  deadlines: {
    describe: MINUTE,
    probe: MINUTE,
    isTaken: MINUTE,
    lastTrial: MINUTE,
    begin: 3 * MINUTE,
    keep: 3 * MINUTE,
    revert: 3 * MINUTE,
    tuneRadio: MINUTE,
  },
  linux: linuxNetwork,
};
