/** Keeps managers from changing an app. */
import * as z from 'zod';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action } from '#agent/platform/contract/panel.ts';

export const reserveApp = defineChange({
  name: 'ui.reserve',
  summary: 'Let only admins change an app, or let managers change it again.',
  method: 'ui.reserve',
  input: z.strictObject({ name: z.string(), isOff: z.boolean().default(false) }),
  async plan({ name, isOff }, { api }) {
    if (isOff) return { steps: [`let managers change ${name}`], resolved: null };
    // Fails for a mistyped name.
    await api.call('services.list', { name });
    return { steps: [`reserve ${name}, so that only admins may change, stop and restore it`], resolved: null };
  },
  async run(_, { api, input: { name, isOff }, callApproved }) {
    await callApproved('ui.reserve', { name, isOff });
    return {
      message: isOff ? `Managers may change ${name} again.` : `${name} is reserved for admins.`,
      result: await api.call('ui.status', {}),
    };
  },
});

export function reserveAction(api: ApiCaller, name: string, isOff: boolean): Action {
  return changeAction(api, reserveApp, { name, isOff }, { label: isOff ? 'End the reservation' : 'Reserve' });
}
