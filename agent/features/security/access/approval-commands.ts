/**
 * The commands that change operators and the approval policy. They are here because the approvals feature cannot import
 * the code that runs changes.
 */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, machineFailed, notApproved, reasonOption } from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';
import { ADMISSION_MODES } from '#mesh/admission/roles.ts';
import { contextCommand } from './context-commands.ts';

const tooFew = [EXIT.tryAgain, 'too few voters are reachable'] as const;

const add: VerbSpec = {
  name: 'add',
  summary: 'add an operator',
  arguments: [
    { form: '<name>', text: 'the name shown in the audit' },
    { form: '[key]', text: 'from `robonet operator key`, or an ssh-ed25519 public key; default: your own' },
  ],
  options: [
    {
      flags: '--role <role>',
      text: 'a viewer reads, a user also runs tasks, an admin (the default) does everything',
      choices: ['admin', 'user', 'viewer'],
    },
    dryRunOption,
  ],
  examples: [
    ['robonet operator add me', 'add your own key'],
    ['robonet operator add guest KEY --role viewer', "add another person's key"],
  ],
  exits: [agentSilent, notApproved],
  run: async (invocation, context) => (await import('./operator-command.ts')).add(invocation, context),
};

const revoke: VerbSpec = {
  name: 'revoke',
  summary: 'revoke an operator on every node',
  description:
    'Use this for a person who has left, or for a lost laptop or phone. If a stolen machine is a node, also run `robonet node bar`.',
  arguments: [{ form: '<name>', text: "the operator's name or public key" }],
  options: [
    { flags: '--keep', text: "keep the operator's apps, backups, alerts and workflows running, with your rights" },
    dryRunOption,
  ],
  examples: [['robonet operator revoke guest', 'every node refuses the key from now on']],
  exits: [agentSilent, notApproved],
  run: async (invocation, context) => (await import('./operator-command.ts')).revoke(invocation, context),
};

export const approvalCommands: readonly CommandGroup[] = [
  { parent: 'operator', commands: [add, revoke] },
  {
    parent: 'policy',
    commands: [
      {
        name: 'quorum',
        summary: 'set the quorum for a command, a class of commands or all decisions',
        description:
          'The quorum ranges from a majority to all voters. The change itself must meet both the old and the new quorum.',
        arguments: [
          {
            form: '<command>',
            text: 'a command or a class, as `robonet policy` lists them, `decisions`, or `admins` (signatures that confirm a command)',
          },
          { form: '<count>', text: 'a number, or "default"' },
        ],
        options: [dryRunOption],
        examples: [
          ['robonet policy quorum membership 4', 'removing or banning a member needs four voters'],
          ['robonet policy quorum admins 2', 'two different admins must sign each command that needs manual approval'],
          ['robonet policy quorum reboot default', 'restore the default'],
          ['robonet policy quorum decisions 4', 'four voters must store each log entry before it commits'],
        ],
        exits: [agentSilent, notApproved, tooFew, [EXIT.usage, 'no such command']],
        run: changeCommand(
          async () => (await import('./policy-changes.ts')).setQuorum,
          async (invocation) =>
            (await import('./policy-changes.ts')).quorumIn(invocation.argument(0) ?? '', invocation.argument(1) ?? ''),
          { document: 'policy-set' },
        ),
      },
      {
        name: 'admission',
        summary: 'set who may join',
        arguments: [{ form: '<mode>', text: 'the admission mode', choices: ADMISSION_MODES }],
        options: [dryRunOption],
        examples: [['robonet policy admission closed', 'no machine can join']],
        exits: [agentSilent, notApproved, tooFew],
        run: changeCommand(
          async () => (await import('./policy-changes.ts')).setAdmission,
          async (invocation) => ({
            admission: (await import('./changes.ts')).admissionNamed(invocation.argument(0) ?? ''),
          }),
          { document: 'policy-set' },
        ),
      },
    ],
  },
  {
    topic: 'Approvals and security',
    commands: [
      contextCommand,
      {
        name: 'drill',
        summary: 'test the approval process, or how fast the mesh recovers from a failure',
        description:
          'Without a subcommand, this is an approval drill: a command that changes nothing. Voters see the request. Once enough approve it, it runs on one node at a time. One denial stops it on all nodes. The subcommands are failure drills, which cause a real fault. To test a backup, use `robonet backup drill`.',
        arguments: [
          { form: '[nodes...]', text: 'the nodes, in rollout order (default: all online nodes)', complete: nodeNames },
        ],
        options: [reasonOption, dryRunOption],
        examples: [
          ['robonet drill', 'then `robonet approve …` on another voter'],
          ['robonet drill attic-pi cellar-pi --reason "first try"', 'two nodes, in this order'],
        ],
        exits: [agentSilent, machineFailed, notApproved, tooFew],
        run: changeCommand(
          async () => (await import('./policy-changes.ts')).drillApproval,
          (invocation) => ({ nodes: [...invocation.arguments], reason: invocation.text('reason') }),
          { document: 'drill' },
        ),
      },
    ],
  },
];
