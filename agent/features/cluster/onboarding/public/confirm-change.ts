/** The change that confirms a machine which the colonize role has only listed. */
import * as z from 'zod';
import { defineChange } from '#agent/platform/changes/change.ts';
import { advise, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { hostKeyFingerprint, ROLE_REQUEST } from './assignment.ts';

export const confirmMachine = defineChange({
  name: 'onboarding.confirm',
  summary: 'Add a listed machine that could not prove that it is yours.',
  method: 'onboarding.confirm',
  input: z.strictObject({ hostKey: hostKeyFingerprint }),
  async plan({ hostKey }, { api }) {
    const { machines = [] } = (await api.call('onboarding.role', {})) ?? {};
    const machine = machines.find((each) => each.state === 'listed' && each.hostKey === hostKey);
    if (machine === undefined)
      throw new Fault(ERROR_CODE.unknownNode, `no listed machine has the host key ${hostKey}`, {
        next: advise`${listing('status')} shows the machines that wait for a confirmation.`,
      });
    const { name, address } = machine;
    const steps = [
      `install roboNet on ${name} at ${address}, and give it the sudo password and your apps' data and passwords`,
    ];
    return {
      steps,
      warnings: [`Confirm it only if it is your own machine. Any machine can call itself ${name}.`],
      details: [`Its SSH host key is ${hostKey}.`],
      approval: await api.call('approvals.preview', ROLE_REQUEST),
      resolved: { name, steps },
    };
  },
  async run({ name, steps }, { input, callApproved }) {
    await callApproved('onboarding.confirm', input);
    return {
      message: `Confirmed ${name}. It is installed at the next scan, usually within a minute.`,
      result: { action: 'colonize confirm', steps, changed: true },
    };
  },
});
