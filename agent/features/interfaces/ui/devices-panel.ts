/** The Devices tab: the paired browsers, and the other operators. */
import { checkedOperator, type Operator } from '#agent/features/cluster/approvals/public/operators.ts';
import type { Action, Row, Values } from '#agent/platform/contract/panel.ts';
import { pairAction, recoveryCodeAction, revokeAction } from './device-actions.ts';
import { RIGHTS } from './device-roles.ts';
import { type CorePanel, time } from './panels/shared.ts';
import { stateOf } from './pairing.ts';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { addOperator } from '#agent/features/security/access/public/operator-changes.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';

function operatorOf({ name = '', key = '' }: Values): Operator {
  if (key.trim() === '')
    throw new Fault(ERROR_CODE.invalidCommandLine, "the computer's key is missing", {
      next: 'Paste the key that the computer prints into the field Key.',
    });
  return checkedOperator(name.trim(), 'admin', key.trim());
}

function addComputerAction(api: ApiCaller): Action {
  return changeAction(api, addOperator, operatorOf, {
    label: 'Add a computer',
    fields: [
      { name: 'name', label: 'Name', value: 'laptop' },
      { name: 'key', label: 'Key', hint: 'On the computer, "robonet operator key" prints it.' },
    ],
    async after() {
      const { self } = await api.call('status', {});
      const code = `robonet context add ${self.address ?? self.name} --fingerprint ${self.fingerprint}`;
      return { message: 'Run this on the computer.', code };
    },
  });
}

export const devicesPanel: CorePanel = {
  id: 'devices',
  title: 'Devices',
  async checklist({ api }) {
    const { url, devices } = await api.call('ui.status', {});
    const hasCode = devices.some(({ isRecoveryCode }) => isRecoveryCode === true);
    const state = { text: hasCode ? 'made' : 'not yet', tone: hasCode ? 'good' : 'warning' } as const;
    const actions = hasCode ? [] : [recoveryCodeAction(api)];
    if (url === null) return [];
    return [{ kind: 'details', title: 'If you lose this device', entries: [['Sign-in code', state]], actions }];
  },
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
      { kind: 'toolbar', actions: [pairAction(api), recoveryCodeAction(api), addComputerAction(api)] },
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
