/** The ways to add a machine to the mesh. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { confirmNode } from '#agent/features/deploy/services/public/node-changes.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { Action, Details } from '#agent/platform/contract/panel.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { invitationActions } from './invitations.ts';

export function addNodeBlock(api: ApiCaller, { self }: StatusAnswer): Details {
  const peer = self.address === null ? '' : ` --peer ${self.address}`;
  return {
    kind: 'details',
    title: 'Add a node',
    entries: [
      [
        'For a Raspberry Pi that joins when you plug it in',
        { text: 'Get the line for Imager', link: { panel: 'new-machines' } },
      ],
      [
        'Start a board from a new card, open this address, and choose Join',
        { text: 'http://robonet.local', code: true },
      ],
      ['For a PC that is empty or has Windows', { text: 'Install it from the network', link: { panel: 'pcs' } }],
      ['For another machine, run this on your computer', { text: 'provision USER@HOST', code: true }],
      [
        'On a machine that has roboNet, run this; an admin then confirms it here',
        { text: `robonet join --expect ${self.fingerprint}${peer}`, code: true },
      ],
    ],
    actions: invitationActions(api),
  };
}

/** Returns the Confirm button. `node` is a node of the mesh, or the fingerprint of a waiting machine. */
export function confirmAction(api: ApiCaller, node: string): Action {
  return changeAction(api, confirmNode, { node }, { label: 'Confirm' });
}

export function isVerifiable({ access }: NodeView): boolean {
  return access != null && access.remote !== true && access.admission !== 'verified' && access.suspended == null;
}

export function verifyActions(api: ApiCaller, node: NodeView): readonly Action[] {
  return isVerifiable(node) ? [confirmAction(api, node.fingerprint)] : [];
}
