import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import { agentSilent, nodeArgument, notApproved, refused } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption } from '#core/node/command-line/verb.ts';
import { GRANTS, RIGHTS_POLICIES } from '#mesh/wire/access-names.ts';
import { approvalCommands } from './approval-commands.ts';

export const commands: readonly CommandGroup[] = [
  ...approvalCommands,
  {
    parent: 'node',
    commands: [
      {
        name: 'verify',
        summary: 'let a node that joined with an invitation start work on other nodes',
        description:
          "For a machine of your own, use `robonet node confirm`, which also gives it your apps' passwords. An invitation can be stolen, and a machine chooses its own name, so prefer the fingerprint that `robonet status` shows on that machine. Run this on a verified member or a voter. `provision` and `approve` verify automatically.",
        arguments: [nodeArgument],
        options: [dryRunOption],
        examples: [
          ['robonet node verify attic-pi', 'after it joined with a token'],
          ['robonet node verify GGMN-AI62-B62E-IVIM', 'by the fingerprint on its own screen'],
        ],
        exits: [agentSilent, refused, [EXIT.badInput, 'no such node']],
        run: changeCommand(
          async () => (await import('./changes.ts')).verifyNode,
          (invocation) => ({ node: invocation.argument(0) ?? '' }),
          { document: 'node-verified' },
        ),
      },
      {
        name: 'allow',
        summary: 'let a member receive sensitive data before it has earned the trust',
        description:
          "The list of data replaces the node's previous list. A node at trust level T2 or higher may receive all of it anyway. This is a high-risk command.",
        arguments: [nodeArgument, { form: '<data>', text: `comma-separated: ${GRANTS.join(', ')}; or "nothing"` }],
        options: [dryRunOption],
        examples: [
          ['robonet node allow attic-pi audio,secrets', 'effective immediately, regardless of its trust'],
          ['robonet node allow attic-pi nothing', 'earned trust decides again'],
        ],
        exits: [agentSilent, notApproved, [EXIT.badInput, 'no such node']],
        run: changeCommand(
          async () => (await import('./changes.ts')).allowNode,
          async (invocation) => ({
            node: invocation.argument(0) ?? '',
            grants: (await import('./changes.ts')).grantsIn(invocation.argument(1) ?? ''),
          }),
          { document: 'node-allowed' },
        ),
      },
    ],
  },
  {
    parent: 'policy',
    commands: [
      {
        name: 'rights',
        summary: 'set whether members get rights on admission or only from earned trust',
        arguments: [
          {
            form: '<policy>',
            text: "whether a node's rights come from its admission, or only from its trust",
            choices: RIGHTS_POLICIES,
          },
        ],
        options: [dryRunOption],
        examples: [
          ['robonet policy rights strict', 'new members get no work until they reach T2'],
          ['robonet policy rights admission', 'the default: verified and invited members work at once'],
        ],
        exits: [agentSilent, notApproved],
        run: changeCommand(
          async () => (await import('./changes.ts')).setRightsPolicy,
          async (invocation) => ({ rights: (await import('./changes.ts')).policyNamed(invocation.argument(0) ?? '') }),
          { document: 'rights-policy' },
        ),
      },
    ],
  },
];
