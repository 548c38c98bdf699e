/** Confirms a PC that has started from the network. */
import * as z from 'zod';
import { defineChange } from '#agent/platform/changes/change.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import { describeDisk, diskOfEmptyPc, type PcDisk, unfitness } from './pc-disks.ts';
import { installationSteps, pcTitle, type PcView } from './pcs.ts';

export const installPc = defineChange({
  name: 'onboarding.install',
  summary: 'Install roboNet on a PC that has started from the network, or withdraw the confirmation.',
  method: 'onboarding.install',
  input: z.strictObject({
    mac: z.string(),
    erase: z.string().optional().describe('the name of the disk; required unless all disks are empty'),
    cancel: z.boolean().default(false),
  }),
  async plan({ mac, erase, cancel }, { api }) {
    const pc = (await api.call('onboarding.role', {}))?.pcs?.find((each) => each.mac === mac);
    if (pc === undefined)
      throw new Fault(
        ERROR_CODE.noMachineWithFingerprint,
        `no PC with the MAC address ${printable(mac)} has started from the network`,
        {
          next: inTerminal('`robonet requests` lists them, once `robonet colonize on --netboot` has been run.'),
        },
      );
    const disk = cancel ? undefined : chosenDisk(pc, erase);
    const steps: readonly string[] = disk
      ? installationSteps(mac, { model: pc.model, disk })
      : [`withdraw the confirmation of ${pcTitle(pc)}`];
    const digest = disk?.digest ?? null;
    const warnings =
      cancel || pc.member === null
        ? []
        : [`This PC seems to be ${pc.member}. Once it has joined, press “Restore its place” on the web page.`];
    // Two disks can have the same description.
    return { steps, warnings, comparedBy: [steps, digest], resolved: { steps, digest, state: pc.state } };
  },
  async run({ steps, digest, state }, { input: { mac, cancel }, callApproved }) {
    await callApproved('onboarding.install', { mac, disk: cancel ? null : digest });
    const details = steps.map((step) => `The mesh will ${step}.`);
    if (!cancel && state !== 'waiting') details.push('Now start the PC from the network again, within a day.');
    if (cancel && state === 'installing') details.push('Its installation has already begun, and goes on.');
    return { message: '', details, result: { action: 'colonize install', steps, changed: true } };
  },
});

function chosenDisk(pc: PcView, name: string | undefined): PcDisk {
  const disk =
    name === undefined ? diskOfEmptyPc(pc.disks) : pc.disks.find((each) => each.name === name.replace('/dev/', ''));
  const next = printable(`Name one with --erase. It has: ${pc.disks.map(describeDisk).join('; ') || 'none'}.`);
  if (disk === undefined)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      name === undefined ? 'this PC is not empty, or has no usable disk' : `this PC has no disk ${printable(name)}`,
      { next },
    );
  const unfit = unfitness(disk);
  if (unfit !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, `${disk.name} cannot be used: ${unfit}`, { next });
  return disk;
}
