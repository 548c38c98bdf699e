/** The commands for a node that is dead or stolen. */
import { clientOfOtherMember } from '#agent/cli/other-member.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import { agentSilent, nodeArgument, onlyCopyOptions, refused } from '#agent/cli/options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

export const removalCommands: readonly VerbSpec[] = [
  {
    name: 'forget',
    summary: 'remove a dead node from the mesh',
    description:
      'Use this for a node that will not come back. If the node still works, use `robonet node retire`, which moves its data first. If it was stolen, use `robonet node bar`.',
    arguments: [nodeArgument],
    options: [...onlyCopyOptions, dryRunOption],
    examples: [['robonet node forget attic-pi --dry-run', 'show what would be removed']],
    exits: [
      [EXIT.failed, 'the loss of its data was not accepted'],
      agentSilent,
      refused,
      [EXIT.badInput, 'no such node'],
    ],
    run: changeCommand(
      async () => (await import('./public/removal-changes.ts')).forgetNode,
      (invocation) => ({ node: invocation.argument(0) ?? '', ifCopied: invocation.flag('ifCopied') }),
      { asks: 'if-warned', connect: clientOfOtherMember, document: 'node' },
    ),
  },
  {
    name: 'close',
    summary: 'permanently refuse the old identity of a node that lost its keys',
    description:
      'Run this on a voter. Every node then refuses the identity, and lists the date and its replacement. To remove a dead node, `robonet node forget` is enough. For a reinstalled machine, use `robonet node restore`, which also closes the old identity.',
    arguments: [nodeArgument],
    options: [{ flags: '--replaced-by <node>', text: 'the member that replaced it' }, ...onlyCopyOptions, dryRunOption],
    examples: [
      ['robonet node close attic-pi --replaced-by attic-pi-2', 'after the machine rejoined with a new identity'],
      [
        'robonet approve ABCD-EFGH-IJKL-MNOP --replaces attic-pi',
        'approve the new identity and close the old one in one step',
      ],
    ],
    exits: [agentSilent, refused, [EXIT.badInput, 'no such node']],
    run: changeCommand(
      async () => (await import('./public/removal-changes.ts')).closeNode,
      (invocation) => ({
        node: invocation.argument(0) ?? '',
        replacedBy: invocation.text('replacedBy'),
        ifCopied: invocation.flag('ifCopied'),
      }),
      { asks: 'if-warned', connect: clientOfOtherMember, document: 'closed-node' },
    ),
  },
  {
    name: 'take-over',
    summary: "start a dead node's apps and services from the copies of their data",
    description:
      'Use this when the mesh has too few voters to fail over by itself, as with two nodes. Switch the dead node off, and run this on a survivor. It shows what is lost, asks, and repairs the quorum if necessary.',
    arguments: [nodeArgument],
    options: [{ flags: '-y, --yes', text: 'confirm that the node is switched off' }, dryRunOption],
    examples: [['robonet node take-over attic-pi', 'attic-pi is the dead node']],
    exits: [
      [EXIT.failed, 'it was refused'],
      [EXIT.partlyFailed, 'a service has no usable copy'],
      [EXIT.badInput, 'no such node'],
      agentSilent,
    ],
    run: changeCommand(
      async () => (await import('#agent/features/deploy/services/public/takeover-change.ts')).takeOverWithHostPaths,
      (invocation) => ({ node: invocation.argument(0) ?? '' }),
      { asks: 'always', document: 'node-take-over' },
    ),
  },
  {
    name: 'bar',
    summary: 'ban a stolen or untrusted node, so that every member refuses it',
    description:
      '`robonet node unbar` lifts the ban. To remove a node that you still trust, use `robonet node retire`, or `robonet node forget` if it is dead. To lock out a stolen laptop or phone that has an operator key, use `robonet operator revoke`.',
    arguments: [nodeArgument],
    options: [{ flags: '--reason <text>', text: 'shown wherever it is refused' }, dryRunOption],
    examples: [
      [
        'robonet node bar attic-pi --reason "stolen from the shed"',
        'closes its connections; with a TPM or OTP key, the hardware is banned too',
      ],
      ['robonet node bar attic-pi --dry-run', 'show what would happen'],
    ],
    exits: [agentSilent, refused, [EXIT.badInput, 'no such node']],
    run: changeCommand(
      async () => (await import('#agent/features/cluster/identity/public/changes.ts')).barNode,
      (invocation) => ({
        node: invocation.argument(0) ?? '',
        reason: invocation.text('reason') ?? 'banned by the owner',
      }),
      // A ban is urgent and can be lifted, so it asks no question.
      { asks: () => Promise.resolve(), connect: clientOfOtherMember, document: 'barred' },
    ),
  },
  {
    name: 'unbar',
    summary: 'lift the ban of a node',
    description: 'A node that was banned for signing two conflicting statements stays banned permanently.',
    arguments: [{ form: '<node>', text: 'name, fingerprint or identity, as `robonet nodes` shows it' }],
    options: [dryRunOption],
    examples: [['robonet node unbar attic-pi', 'it is a member again, at trust 0']],
    exits: [agentSilent, refused, [EXIT.badInput, 'no such node is banned']],
    run: changeCommand(
      async () => (await import('#agent/features/cluster/identity/public/changes.ts')).unbarNode,
      (invocation) => ({ node: invocation.argument(0) ?? '' }),
      { document: 'unbarred' },
    ),
  },
];
