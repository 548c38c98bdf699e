/** The voters commands. Their handlers load only when they run. */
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
        summary: 'who decides here, and how many of them may be lost',
        description:
          'Decisions of the mesh (who is a member, invitations, bars) need a quorum of its voters. It chooses them by itself: three or five machines that have proved reliable, spread by their label `place`.',
        examples: [
          ['robonet voters', '"3 voters, can lose 1 more"'],
          ['robonet voters add attic-pi', 'it votes as soon as it has caught up with the log'],
          ['robonet voters add laptop --witness', 'the third vote for two machines'],
        ],
        exits: [agentSilent],
        verbs: [
          {
            name: 'add',
            summary: 'give a member a vote',
            description: 'One machine in three may fail, two in five; an even number gives nothing over the odd one below it.',
            arguments: [nodeArgument],
            options: [{ flags: '--witness', text: 'it votes only, and does not lead while another one can: for a laptop' }, dryRunOption],
            examples: [
              ['robonet voters add attic-pi', 'it gets the log first, and votes some ten seconds later'],
              ['robonet voters add laptop --witness', 'of two machines and a laptop any one may be lost'],
            ],
            exits: [agentSilent, notApproved, [EXIT.badInput, 'no such node']],
            run: async (invocation, context) => (await import('./voters-command.ts')).addVoter(invocation, context),
          },
          {
            name: 'remove',
            summary: 'take a vote away; the member stays, and the last vote too',
            arguments: [nodeArgument],
            options: [dryRunOption],
            examples: [['robonet voters remove attic-pi', 'before the machine is taken away']],
            exits: [agentSilent, notApproved, [EXIT.badInput, 'no such node']],
            run: async (invocation, context) => (await import('./voters-command.ts')).removeVoter(invocation, context),
          },
          {
            name: 'repair',
            summary: 'most voters are gone for good: make this node the only one',
            description:
              'Says who is lost, who is left, who has the newest log and what may be lost, then asks. The mesh keeps its id, members, settings and trust; the repair stands in `robonet audit`. Refused while a quorum can be reached. Every other machine then takes `robonet voters follow`.',
            options: [
              { flags: '--reason <text>', text: 'for the record' },
              { flags: '--confirm <plan>', text: 'do not ask: the id that --dry-run has shown' },
              dryRunOption,
            ],
            examples: [
              ['robonet voters repair --dry-run', 'where things stand, and on which machine to do it'],
              ['robonet voters repair --reason "the cellar was flooded"', 'on one machine only'],
            ],
            exits: [agentSilent],
            run: async (invocation, context) => (await import('./repair-command.ts')).repairQuorum(invocation, context),
          },
          {
            name: 'follow',
            summary: 'after a repair: go by the log of that node',
            description:
              'No machine follows a repair unless its owner says so there. The log is fetched and verified, and what changes by it is shown, before you are asked.',
            arguments: [nodeArgument],
            options: [{ flags: '--confirm <plan>', text: 'do not ask: the id that --dry-run has shown' }, dryRunOption],
            examples: [['robonet voters follow attic-pi', 'on every other machine, and on a lost voter that is back']],
            exits: [agentSilent, [EXIT.badInput, 'no such node']],
            run: async (invocation, context) => (await import('./repair-command.ts')).followLog(invocation, context),
          },
        ],
        run: async (invocation, context) => (await import('./voters-command.ts')).showVoters(invocation, context),
      },
    ],
  },
];
