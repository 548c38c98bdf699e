/** The PCs that have started from the network, as clients see and confirm them. Pure. */
import * as z from 'zod';
import { releaseAddress } from '#agent/platform/contract/inputs.ts';
import { describeDisk, isEmpty, pcDisk, pcText } from './pc-disks.ts';

export const macAddress = z.string().regex(/^[\da-f]{2}(?::[\da-f]{2}){5}$/);

export const netbootSettings = z.object({
  release: releaseAddress.describe('where the PC image comes from'),
  installsEmpty: z.boolean().describe('a PC whose disks are all empty needs no confirmation'),
});
export type NetbootSettings = z.output<typeof netbootSettings>;

export const pcView = z.object({
  mac: macAddress,
  model: pcText,
  member: z.string().nullable().describe('the offline node that has this MAC address'),
  state: z.enum(['starting', 'silent', 'waiting', 'left', 'confirmed', 'installing', 'installed', 'failed']),
  error: pcText,
  disks: z.array(pcDisk),
});
export type PcView = z.output<typeof pcView>;

const STATES: Readonly<Record<PcView['state'], string>> = {
  starting: 'starts the installer',
  silent: 'its installer has not answered; use a USB stick',
  waiting: 'waits for your confirmation',
  left: 'left unchanged',
  confirmed: 'confirmed; start it from the network again',
  installing: 'installing',
  installed: 'installed; it joins once it has started from that disk',
  failed: 'the installation failed',
};

export const describeState = ({ state, error }: PcView): string =>
  state === 'failed' ? `${STATES.failed}: ${error}` : STATES[state];

export const pcTitle = ({ model, mac }: Pick<PcView, 'model' | 'mac'>): string => `${model || 'PC'} (${mac})`;

/** The store key prefix of the owner's confirmations to install a PC. The PC's MAC address follows it. */
export const CONFIRMED_PCS = 'approved/pcs/';

export const pcConfirmation = z.object({
  model: pcText,
  disk: pcDisk,
  at: z.number(),
  /** The IDs of the nodes that may record which node the PC has become. */
  holders: z.array(z.string()),
});
export type PcConfirmation = z.output<typeof pcConfirmation>;

/** Returns the two steps of installing a PC, each as a phrase that follows "This will". */
export function installationSteps(
  mac: string,
  { model, disk }: Pick<PcConfirmation, 'model' | 'disk'>,
): readonly [string, string] {
  return [
    `${isEmpty(disk) ? 'install roboNet on' : 'PERMANENTLY ERASE, and install roboNet on,'} this disk of ${pcTitle({ model, mac })}: ${describeDisk(disk)}`,
    "admit the machine with that MAC address, and give it your apps' data and passwords",
  ];
}

export function netbootSteps({ release, installsEmpty }: NetbootSettings): readonly string[] {
  const unasked =
    "install every PC whose disks are all empty, and give it, or any device on the LAN that poses as one, your apps' data and passwords";
  return [
    `install dnsmasq, and answer network boots with the PC image from ${release}`,
    ...(installsEmpty ? [unasked] : []),
  ];
}

/**
 * Returns the store key whose value is the fingerprint of the node that a PC has become. Only `holder`, the
 * provisioning node, can write it.
 */
export const installedKey = (holder: string, mac: string): string => `nodes/${holder}/installed/${mac}`;
