import * as z from 'zod';
import { defineChange } from '#agent/platform/changes/change.ts';
import { nothing } from '#agent/platform/contract/inputs.ts';
import { advise, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import { reserveApp } from './apps/reservation.ts';
import { RIGHTS } from './device-roles.ts';
import { pairDevice } from './pairing-change.ts';

const STILL_PAIRED =
  'Its browsers stay paired, and its name stays reserved. To free the name, revoke them and run this again.';

export const disablePage = defineChange({
  name: 'ui.disable',
  summary: 'Stop serving the web page from the nodes.',
  method: 'ui.disable',
  input: nothing,
  isDirect: true,
  async plan(_, { api }) {
    await api.call('ui.disable', { dryRun: true });
    return { steps: ['turn the web page off'], resolved: null };
  },
  async run(_, { api, callApproved }) {
    await callApproved('ui.disable', {});
    const status = await api.call('ui.status', {});
    const hasDevices = status.devices.some(({ isSignedOut }) => !isSignedOut);
    return { message: 'The page is off.', hints: hasDevices ? [STILL_PAIRED] : [], result: status };
  },
});

export const confirmManager = defineChange({
  name: 'ui.confirm-manager',
  summary: 'Give an unconfirmed manager the full rights of a manager.',
  method: 'ui.add-device',
  input: z.strictObject({ name: z.string() }),
  async plan({ name }, { api }) {
    const device = (await api.call('ui.status', {})).devices.find((each) => each.name === name);
    if (device?.role !== 'manager')
      throw new Fault(ERROR_CODE.unknownMember, `no manager is named '${printable(name)}'`, {
        next: advise`${listing('ui devices')} shows them.`,
      });
    return { steps: [`confirm ${name} as a manager`], warnings: [RIGHTS.manager], resolved: { key: device.key } };
  },
  async run({ key }, { api, input: { name }, callApproved }) {
    await callApproved('ui.add-device', { key, role: 'manager' });
    return { message: `${name} is confirmed as a manager.`, result: await api.call('ui.status', {}) };
  },
});

export const changes = [disablePage, confirmManager, reserveApp, pairDevice];
