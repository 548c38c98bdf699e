/** The ways to add a machine to the mesh. */
import type { StatusAnswer } from '#agent/lib/status/status-answer.ts';
import type { Details } from '#agent/platform/contract/panel.ts';

export function addNodeBlock({ self }: StatusAnswer): Details {
  const peer = self.address === null ? '' : ` --peer ${self.address}`;
  return {
    kind: 'details',
    title: 'Add a node',
    entries: [
      ['For a new machine, run this on your computer', { text: 'provision USER@HOST', code: true }],
      [
        'On a machine that has roboNet, run this; an admin then admits it here',
        { text: `robonet join --expect ${self.fingerprint}${peer}`, code: true },
      ],
    ],
    actions: [
      {
        label: 'Create an invitation',
        method: 'invite',
        input: {},
        confirm: 'Whoever has the invitation can add one machine within the next hour.',
        async run({ api }) {
          const { token } = await api.call('invite', {});
          return {
            message: 'Run this on the new machine within an hour, and keep it secret.',
            code: `echo ${token} | robonet join --token-file -`,
          };
        },
      },
    ],
  };
}
