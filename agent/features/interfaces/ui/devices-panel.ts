/** The paired devices, and the other operators. */
import type { Action, Row } from '#agent/platform/contract/panel.ts';
import { pairAction, recoveryCodeAction, revokeAction } from './device-actions.ts';
import { RIGHTS } from './device-roles.ts';
import { type CorePanel, time } from './panels/shared.ts';
import { stateOf } from './public/pairing.ts';

export const devicesPanel: CorePanel = {
  id: 'devices',
  title: 'Devices',
  async load(request) {
    const { api } = request;
    const { devices } = await api.call('ui.status', {});
    const rows = (await api.call('approvals.operators', {})).map((operator): Row => {
      const { name, key } = operator;
      const device = devices.find((each) => each.key === key);
      const state = device === undefined ? 'computer' : stateOf(device);
      const confirm: Action = {
        label: 'Confirm',
        method: 'ui.add-device',
        input: { key, role: 'manager' },
        confirm: RIGHTS.manager,
      };
      const isOwn = name === request.operator;
      return {
        cells: [isOwn ? `${name} (you)` : name, state, (device ?? operator).role, time(device?.pairedAt ?? null)],
        actions: [...(state === 'unconfirmed' ? [confirm] : []), ...(isOwn ? [] : [revokeAction(request, operator)])],
      };
    });
    return [
      { kind: 'toolbar', actions: [pairAction(api), recoveryCodeAction(api)] },
      {
        kind: 'table',
        title: 'Who has access',
        columns: ['Device', 'State', 'Role', 'Paired'],
        rows,
        empty: 'Nobody.',
      },
    ];
  },
};
