/** The phones and browsers that are paired with the mesh's page. */
import type { Row } from '#agent/platform/contract/panel.ts';
import { hex } from '#core/bytes/bytes.ts';
import { parsePublicKey } from '#mesh/driver/operator-key.ts';
import { operatorRoleOf } from './device-roles.ts';
import { type CorePanel, time } from './panels/shared.ts';

export const devicesPanel: CorePanel = {
  id: 'devices',
  title: 'Devices',
  async load({ api }) {
    const { url, devices } = await api.call('ui.status', {});
    const rows = devices.map(({ name, key, role, pairedAt, isSignedOut }): Row => ({
      cells: [
        name,
        isSignedOut ? { text: 'signed out', tone: 'muted' } : { text: 'paired', tone: 'good' },
        role,
        time(pairedAt),
      ],
      actions: [
        {
          label: 'Revoke',
          method: 'approvals.revoke-operator',
          input: { name, key, role: operatorRoleOf(role) },
          danger: true,
          done: `${name} is revoked.`,
          async preview() {
            const dependants = await api.call('approvals.all-dependants', { key: hex(parsePublicKey(key)) });
            const warnings = dependants.map(({ what, ends }) =>
              ends ? `This stops until you take it over: ${what}.` : `You must still change ${what}.`,
            );
            return { steps: [`${name} loses its access to the mesh.`], warnings };
          },
        },
      ],
    }));
    const first = url === null ? '`robonet ui enable`, then ' : '';
    const empty = `No device is paired. Run ${first}\`robonet ui pair\`.`;
    return [{ kind: 'table', title: 'Paired devices', columns: ['Device', 'State', 'Role', 'Paired'], rows, empty }];
  },
};
