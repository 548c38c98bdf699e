/** The update commands. Their handlers load only when they run. */
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption } from '#core/node/command-line/verb.ts';

export const commands: readonly CommandGroup[] = [
  {
    topic: 'This node',
    commands: [
      {
        name: 'update',
        summary: 'replace the agent, here or everywhere, by a signed release',
        description:
          'Without --file, by the newest that a neighbour has: one node gets the file, the others pass it on. The new agent is on trial until this node is again what it was: a member that others answer. If it does not get there within two minutes, or does not run, the previous one comes back by itself.',
        options: [
          { flags: '--file <file>', text: 'the executable of the release, also packed (.gz)' },
          { flags: '--signature <file>', text: 'its signature by minisign (default: the same name with .minisig)' },
          { flags: '--key <file>', text: 'public key of the signer; kept for the next time where there is none yet (default: /etc/robonet/release.pub)' },
          { flags: '--downgrade', text: 'with --file: also a release that is older than the one in use' },
          { flags: '--self', text: 'install the executable that runs this command; needs no signature', conflicts: ['file', 'rollback', 'everywhere'] },
          { flags: '--rollback', text: 'go back to the release before this one' },
          { flags: '--everywhere', text: 'have all other nodes take the release of this one, one after the other; the first that fails ends it' },
          { flags: '--finalize', text: 'once all nodes are updated: switch on new features now instead of after 24 hours; no rollback afterwards' },
          dryRunOption,
        ],
        examples: [
          ['sudo robonet update --file robonet-linux-arm64', 'with robonet-linux-arm64.minisig beside it'],
          ['sudo robonet update --file robonet-linux-arm64 --key release.pub', 'the first time: whose releases are trusted here'],
          ['sudo robonet update', 'on each other node: fetched from its neighbours, also without the internet; goes on where it was interrupted'],
          ['robonet update --everywhere', 'takes a yes at another voter: `robonet approve …`'],
          ['robonet update --finalize', 'end the rollback window'],
          ['sudo robonet update --rollback', 'the previous release again'],
        ],
        exits: [
          [EXIT.failed, 'the new release did not prove itself, and the previous one runs; --everywhere: on one node, and the rest did not begin'],
          [EXIT.badInput, 'not signed as it must be, or not for this machine'],
          [EXIT.tryAgain, 'the neighbours that have it went away; what was fetched stays; --finalize: a member is offline or not updated'],
          [EXIT.notPermitted, 'not root; --everywhere: denied, or not approved in time'],
        ],
        run: async (invocation, context) => (await import('./update-command.ts')).updateAgent(invocation, context),
      },
    ],
  },
  {
    parent: 'agent',
    commands: [
      {
        name: 'place',
        summary: 'put a release in place that the mesh has ordered; runs before the agent',
        hidden: true,
        run: async () => (await import('./place-command.ts')).placePushed(),
      },
    ],
  },
];
