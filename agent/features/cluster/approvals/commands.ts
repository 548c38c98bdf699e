/** The approvals commands. Their handlers load only when they run. */
import { agentSilent } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { operatorCommand } from './operator-commands.ts';

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Approvals and security',
    commands: [
      operatorCommand,
      {
        name: 'policy',
        summary: 'show who may join and how many approvals each command needs',
        examples: [['robonet policy', 'every command that needs approval, with its class and quorum']],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('./policy-command.ts')).showPolicy(invocation, context),
      },
      {
        name: 'audit',
        summary: 'show every command that needed approval, verified from the signed log',
        description:
          'Reads the mesh log from the first entry and checks every signature. After the log is compacted, the newest 256 commands remain. An exported log can be verified without a node.',
        arguments: [{ form: '[request]', text: 'show one request in detail' }],
        options: [
          { flags: '--export <file>', text: 'export the signed log for offline verification' },
          { flags: '--verify <file>', text: 'verify an exported log; needs no agent or network' },
        ],
        examples: [
          ['robonet audit', 'oldest first'],
          ['robonet audit 3fa9c2d1', 'who requested and approved it, and the result on each node'],
          ['robonet audit --export log.json && robonet audit --verify log.json', 'verify the log offline'],
        ],
        exits: [agentSilent, [EXIT.badInput, 'no such request or file; --verify: the log is invalid']],
        run: async (invocation, context) => (await import('./audit-command.ts')).showAudit(invocation, context),
      },
    ],
  },
];
