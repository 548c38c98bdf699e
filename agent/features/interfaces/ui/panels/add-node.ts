/** The ways to add a machine to the mesh. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { invite } from '#agent/features/cluster/members/public/admission-changes.ts';
import { confirmNode } from '#agent/features/deploy/services/public/node-changes.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { Action, ActionResult, Details } from '#agent/platform/contract/panel.ts';
import { remoteInvitationWarning } from '#mesh/node/relay/invitation-advice.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

const howToJoin = (token: string, warning = ''): ActionResult => ({
  message: `Run this on the new machine within an hour, and keep it secret. ${warning}`.trim(),
  code: `echo ${token} | robonet join --token-file -`,
});

export function addNodeBlock(api: ApiCaller, { self }: StatusAnswer): Details {
  const peer = self.address === null ? '' : ` --peer ${self.address}`;
  return {
    kind: 'details',
    title: 'Add a node',
    entries: [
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

function invitationActions(api: ApiCaller): readonly Action[] {
  return [
    changeAction(
      api,
      invite,
      {},
      {
        label: 'Create an invitation',
        warnings: ['Whoever has the invitation can add one machine.'],
        after: ({ message: token }) => howToJoin(token),
      },
    ),
    changeAction(
      api,
      invite,
      { remote: true },
      {
        label: 'Invite a remote device',
        warnings: [
          'Whoever has the invitation can add one remote device. It gets only the apps that are meant for it, which includes those for every node.',
        ],
        after: ({ message: token }) => howToJoin(token, remoteInvitationWarning(token)),
      },
    ),
  ];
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
