/** The update commands. Their handlers load only when they run. */
import { agentSilent, notApproved, highRiskOptions } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption } from '#core/node/command-line/verb.ts';

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Manage machines',
    commands: [
      {
        name: 'update',
        summary: 'update roboNet itself',
        description:
          'The usual command is `robonet update start`, which updates every node to a published release. --file and --self install a build of your own, and --everywhere brings all nodes to the newest release that one of them runs. For the operating system, use `robonet update-packages`, and for an app `robonet app update`. Without a subcommand or --file, this installs the newest release that another node has, so only one node needs the file. The new agent must start and reconnect to the mesh within two minutes, or it is rolled back automatically.',
        options: [
          { flags: '--file <file>', text: 'the release executable, optionally gzipped (.gz)' },
          { flags: '--signature <file>', text: 'its minisign signature (default: the same name with .minisig)' },
          {
            flags: '--key <file>',
            text: "the signer's public key; saved if none is trusted yet (default: /etc/robonet/release.pub)",
          },
          { flags: '--downgrade', text: 'allow an older release with --file, or a --rollback that stops apps' },
          {
            flags: '--self',
            text: 'install the executable that runs this command; needs no signature',
            conflicts: ['file', 'rollback', 'everywhere'],
          },
          { flags: '--rollback', text: 'roll back to the previous release' },
          {
            flags: '--everywhere',
            text: 'update all nodes to the newest signed release that any of them runs, one at a time; stops at the first failure',
          },
          {
            flags: '--finalize',
            text: 'once all nodes are updated: enable new features now instead of after 24 hours; no rollback afterwards',
          },
          dryRunOption,
        ],
        examples: [
          ['sudo robonet update --file robonet-linux-arm64', 'with robonet-linux-arm64.minisig beside it'],
          [
            'sudo robonet update --file robonet-linux-arm64 --key release.pub',
            'the first time, give the signing key to trust',
          ],
          [
            'sudo robonet update',
            'on each other node: downloads from peers, needs no internet, and resumes if interrupted',
          ],
          ['robonet update --everywhere', 'an admin, or a person on another voter, must approve it'],
          ['robonet update --finalize', 'end the rollback window'],
          ['sudo robonet update --rollback', 'return to the previous release'],
        ],
        exits: [
          [
            EXIT.failed,
            'the new release failed its health check and was rolled back; --everywhere: the remaining nodes were skipped',
          ],
          [EXIT.partlyFailed, '--everywhere: an outdated node was left out'],
          [EXIT.badInput, 'the signature is invalid, or the release is not for this machine'],
          [
            EXIT.tryAgain,
            'the peers with the release went offline (the partial download is kept); --finalize: a member is offline or not updated',
          ],
          [EXIT.notPermitted, 'not root; --everywhere: denied, or not approved in time'],
        ],
        run: async (invocation, context) => (await import('./update-command.ts')).updateAgent(invocation, context),
      },
    ],
  },
  {
    parent: 'update',
    commands: [
      {
        name: 'start',
        summary: 'install a published release of roboNet on every node',
        description:
          'One node goes first. If the release fails on a node, that node returns to its previous release, and the update stops. Offline nodes are updated when they return. To update on a schedule, use `robonet update follow`.',
        arguments: [
          {
            form: '[source]',
            text: 'the address of a release folder, or its robonet-update.tar (default: the address of `update follow`, or the one that this release came from)',
          },
        ],
        options: highRiskOptions,
        examples: [
          ['robonet update start --dry-run', 'ask the address for its newest release'],
          ['robonet update start robonet-update.tar', 'for a mesh without internet'],
        ],
        exits: [
          [EXIT.failed, 'the release failed on a node, or the update was cancelled'],
          [EXIT.partlyFailed, 'some nodes are offline, or cannot update themselves'],
          [EXIT.badInput, 'the release is altered, damaged or older'],
          notApproved,
        ],
        run: async (invocation, context) => (await import('./rollout-command.ts')).startRollout(invocation, context),
      },
      {
        name: 'status',
        summary: "show each node's version, and the progress of an update",
        examples: [['robonet update status', 'contacts no server']],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('./rollout-command.ts')).showStatus(invocation, context),
      },
      {
        name: 'cancel',
        summary: 'stop installing a release',
        options: highRiskOptions,
        examples: [['robonet update cancel', 'nodes that have it keep it']],
        exits: [agentSilent, notApproved],
        run: async (invocation, context) => (await import('./rollout-command.ts')).cancelRollout(invocation, context),
      },
      {
        name: 'follow',
        summary: 'install new releases of roboNet on a schedule, or only report them',
        arguments: [
          {
            form: '[address]',
            text: 'the address of a release folder (default: the one that is already followed, or the one that this release came from)',
          },
        ],
        options: [
          { flags: '--cron <pattern>', text: 'minute, hour, day, month and weekday (default: Sunday at 05:00)' },
          { flags: '--report-only', text: 'look once a day, and name a new release in `status`', conflicts: ['cron'] },
          { flags: '--off', text: 'stop contacting the address', conflicts: ['cron', 'reportOnly'] },
          ...highRiskOptions,
        ],
        examples: [
          ['robonet update follow', 'every Sunday'],
          ['robonet update follow --report-only', 'you decide when'],
        ],
        exits: [
          [EXIT.partlyFailed, 'the schedule is saved, but the last check of its address failed'],
          agentSilent,
          notApproved,
        ],
        run: async (invocation, context) => (await import('./rollout-command.ts')).followReleases(invocation, context),
      },
    ],
  },
  {
    parent: 'agent',
    commands: [
      {
        name: 'place',
        summary: 'install a release that the mesh approved; runs before the agent starts',
        hidden: true,
        run: async () => (await import('./place-command.ts')).placePushed(),
      },
    ],
  },
];
