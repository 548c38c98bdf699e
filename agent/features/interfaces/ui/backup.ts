/**
 * Backs up the web page's state. A restored page has the same name and certificate authority, so the browsers' keys
 * stay valid.
 */
import * as z from 'zod';
import type { StateKind } from '#agent/platform/feature.ts';
import { deviceView } from './contract.ts';
import { Devices } from './devices.ts';
import { deviceWrite, type PageRecord, pageRecord, RESERVED_KEYS } from './records.ts';

const savedDevice = deviceView.pick({ name: true, role: true, isConfirmed: true, isRecoveryCode: true });

const devices: StateKind<z.infer<typeof savedDevice>> = {
  kind: 'paired device',
  schema: savedDevice,
  list: (platform) =>
    new Devices(platform)
      .list()
      .filter(({ isSignedOut }) => !isSignedOut)
      .map((each) => ({
        name: each.key,
        label: each.name,
        value: savedDevice.strip().parse(each),
        needs: [`operator ${each.name}`],
      })),
  plan: async ({ name: key, value: { name, role, isConfirmed = false, isRecoveryCode } }, { api, approve }) => {
    const namesake = (await api.call('approvals.operators', {})).find((each) => each.name === name);
    if (namesake !== undefined && namesake.key !== key) return 'another operator has that name now';
    return {
      grants: [`the role ${role}`],
      writes: [deviceWrite(key, { role, isConfirmed, isRecoveryCode: isRecoveryCode === true })],
      apply: () => api.call('ui.add-device', { key, role, isConfirmed, isRecoveryCode }).then(approve),
    };
  },
};

const page: StateKind<PageRecord> = {
  kind: 'web page',
  schema: pageRecord,
  list: ({ store }) =>
    store
      .at('approved/page', pageRecord)
      .local.list('')
      .entries.map(({ value }) => ({ name: 'current', label: `${value.name}.local`, value })),
  plan: ({ value: { name, isOn } }, { api, approve }) => ({
    writes: [...new Set([true, isOn])].map((each) => ({ key: 'ui/approved/page', value: { name, isOn: each } })),
    apply: async () => {
      await approve(await api.call('ui.enable', { name }));
      if (!isOn) await approve(await api.call('ui.disable', {}));
    },
  }),
};

const reservations: StateKind<true> = {
  kind: 'reservation',
  schema: z.literal(true),
  list: ({ store }) =>
    store
      .at(RESERVED_KEYS, z.literal(true))
      .local.list('')
      .entries.map(({ key, value }) => ({ name: key, value })),
  plan: ({ name }, { api, approve }) => ({
    writes: [{ key: `ui/${RESERVED_KEYS}${name}`, value: true }],
    apply: () => api.call('ui.reserve', { name }).then(approve),
  }),
};

/**
 * The kinds of state to back up, in restore order. Paired browsers come before the page, because a page that is off
 * reserves its name only while browsers are paired.
 */
export const kinds: readonly StateKind[] = [reservations, devices, page];
