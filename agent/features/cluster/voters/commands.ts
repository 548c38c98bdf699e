/** The voters commands. Their handlers load only when they run. */
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import { agentSilent, nodeArgument, notApproved } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption } from '#core/node/command-line/verb.ts';

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Approvals and security',
    commands: [
      {
        name: 'voters',
        summary: 'show the nodes that vote on changes, and how many of them may fail',
        description:
          'Changes to the mesh (members, invitations, bans) need a quorum of voters. The mesh picks three or five reliable nodes automatically, spread over the values of the label `place`.',
        examples: [
          ['robonet voters', '"3 voters, can lose 1 more"'],
          ['robonet voters add attic-pi', 'it votes as soon as it has caught up with the log'],
          ['robonet voters add laptop --witness', 'a tie-breaking third vote for two machines'],
        ],
        exits: [agentSilent],
        verbs: [
          {
            name: 'add',
            summary: 'make a member a voter',
            description:
              'Three voters tolerate one failure, and five tolerate two. An even number tolerates no more than the odd number below it.',
            arguments: [nodeArgument],
            options: [
              { flags: '--witness', text: 'vote, but lead only if no other voter can; suits a laptop' },
              dryRunOption,
            ],
            examples: [
              ['robonet voters add attic-pi', 'it copies the log and starts voting about ten seconds later'],
              ['robonet voters add laptop --witness', 'with two machines and a laptop, any one may fail'],
            ],
            exits: [agentSilent, notApproved, [EXIT.badInput, 'no such node']],
            run: changeCommand(
              async () => (await import('./changes.ts')).addVoter,
              (invocation) => ({ node: invocation.argument(0) ?? '', witness: invocation.flag('witness') }),
              { document: 'voter-added' },
            ),
          },
          {
            name: 'remove',
            summary: "remove a member's vote; the last voter cannot be removed",
            arguments: [nodeArgument],
            options: [dryRunOption],
            examples: [['robonet voters remove attic-pi', 'before retiring the machine']],
            exits: [agentSilent, notApproved, [EXIT.badInput, 'no such node']],
            run: changeCommand(
              async () => (await import('./changes.ts')).removeVoter,
              (invocation) => ({ node: invocation.argument(0) ?? '' }),
              { document: 'voter-removed' },
            ),
          },
          {
            name: 'repair',
            summary: 'recover from a permanently lost quorum by making this node the only voter',
            description:
              'Shows the lost and remaining nodes, which has the newest log and what may be lost, then asks for confirmation. The mesh keeps its ID, members, settings and trust, and `robonet audit` records the repair. Refused while a quorum is reachable. Afterwards, run `robonet voters follow` on every other node.',
            options: [
              { flags: '--reason <text>', text: 'your reason, which is recorded in the audit log' },
              { flags: '--confirm <plan>', text: 'skip the prompt by giving the plan ID from --dry-run' },
              dryRunOption,
            ],
            examples: [
              ['robonet voters repair --dry-run', 'show the plan and which node to run it on'],
              ['robonet voters repair --reason "the cellar was flooded"', 'on one machine only'],
            ],
            exits: [agentSilent],
            run: async (invocation, context) => (await import('./repair-command.ts')).repairQuorum(invocation, context),
          },
          {
            name: 'follow',
            summary: 'after a repair or a missed voter change, adopt the log of another node',
            description:
              "No node follows a repair automatically. It fetches and verifies the log, shows what will change and asks for confirmation. With an admin's key, on your own computer or on the node that you name, it applies to every online node that has another log.",
            arguments: [nodeArgument],
            options: [
              { flags: '--confirm <plan>', text: 'skip the prompt by giving the plan ID from --dry-run' },
              dryRunOption,
            ],
            examples: [['robonet voters follow attic-pi', 'on every other node, including a lost voter that returns']],
            exits: [agentSilent, [EXIT.badInput, 'no such node']],
            run: async (invocation, context) => (await import('./repair-command.ts')).followLog(invocation, context),
          },
        ],
        run: async (invocation, context) => (await import('./voters-command.ts')).showVoters(invocation, context),
      },
    ],
  },
];
