/** `robonet node` and `robonet leave`. The handlers load only when they run. */
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import { localClient } from '#agent/cli/connection.ts';
import { agentSilent, nodeArgument, onlyCopyOptions, parseCount, refused } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption } from '#core/node/command-line/verb.ts';
import { admissionCommands } from './admission-commands.ts';
import { drainCommands } from './drain-commands.ts';
import { removalCommands } from './removal-commands.ts';
import { settingCommands } from './setting-commands.ts';

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Manage machines',
    commands: [
      {
        name: 'node',
        summary: 'show one node in detail; let a node in, change it or take it out',
        arguments: [nodeArgument],
        options: [{ flags: '--ping <count>', text: 'measure the round-trip time this many times', parse: parseCount }],
        examples: [
          ['robonet node attic-pi', 'hardware, skills and health conditions'],
          ['robonet node attic-pi --ping 20', 'also measure round-trip times'],
          ['robonet node drain attic-pi', 'before you unplug it for a while'],
          ['robonet node retire attic-pi', 'remove a working node for good'],
          ['robonet node forget attic-pi', 'remove a dead node'],
        ],
        exits: [agentSilent, [EXIT.badInput, 'no such node']],
        verbs: [...admissionCommands, ...settingCommands, ...drainCommands, ...removalCommands],
        run: async (invocation, context) => (await import('./node-command.ts')).showNode(invocation, context),
      },
    ],
  },
  {
    topic: 'Members',
    commands: [
      {
        name: 'leave',
        summary: 'take this machine out of its mesh',
        description:
          "This node's volumes first move to their standbys, and its vote to another node. After Ctrl-C, the node still finishes leaving. The usual way to remove a node is `robonet node retire`, which also moves its stored files and waits for its tasks.",
        options: [
          { flags: '--voters-lost', text: 'leave without a quorum, when most voters are permanently lost' },
          { flags: '--accept-loss', text: 'leave even if the move of volumes to a standby is refused' },
          ...onlyCopyOptions,
          dryRunOption,
        ],
        examples: [
          ['robonet leave', 'leave and notify the other members'],
          [
            'robonet leave --voters-lost',
            'abandon a mesh that lost its quorum; to keep it, use `robonet voters repair`',
          ],
        ],
        exits: [agentSilent, refused],
        run: changeCommand(
          async () => (await import('./leave-change.ts')).leaveMesh,
          (invocation) => ({
            votersLost: invocation.flag('votersLost'),
            acceptLoss: invocation.flag('acceptLoss'),
            ifCopied: invocation.flag('ifCopied'),
          }),
          { asks: 'if-warned', connect: localClient, document: 'status' },
        ),
      },
    ],
  },
];
