/** The ways to add a machine to the mesh. */
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { Action, ActionResult, Details } from '#agent/platform/contract/panel.ts';
import { remoteInvitationWarning } from '#mesh/node/relay/invitation-advice.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

const howToJoin = ({ token }: { readonly token: string }, warning = ''): ActionResult => ({
  message: `Run this on the new machine within an hour, and keep it secret. ${warning}`.trim(),
  code: `echo ${token} | robonet join --token-file -`,
});

export function addNodeBlock({ self }: StatusAnswer): Details {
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
    actions: [
      {
        label: 'Create an invitation',
        method: 'invite',
        input: {},
        confirm: 'Whoever has the invitation can add one machine within the next hour.',
        run: async ({ api }) => howToJoin(await api.call('invite', {})),
      },
      {
        label: 'Invite a remote device',
        method: 'invite',
        input: { remote: true },
        confirm:
          'Whoever has the invitation can add one remote device within the next hour. It gets only the apps that are meant for it, which includes those for every node.',
        run: async ({ callApproved }) => {
          const invitation = await callApproved('invite', { remote: true });
          return howToJoin(invitation, remoteInvitationWarning(invitation.token));
        },
      },
    ],
  };
}

/** For a waiting machine or a member. */
export function confirmAction(name: string, fingerprint?: string): Action {
  const condition = fingerprint === undefined ? 'it is your own machine' : `it shows the fingerprint ${fingerprint}`;
  return {
    label: 'Confirm',
    method: 'services.confirm-node',
    input: { node: fingerprint ?? name },
    confirm: `Confirm ${name} only if ${condition}. It gets your files and the data and passwords of your apps, also the passwords of pinned ones, installs what they need, and may become a voter.`,
    done: `${name} is confirmed, and gets ready by itself.`,
  };
}

export function verifyActions({ name, fingerprint, access }: NodeView): readonly Action[] {
  const isVerifiable =
    access != null && access.remote !== true && access.admission !== 'verified' && access.suspended == null;
  return isVerifiable ? [confirmAction(name, fingerprint)] : [];
}
