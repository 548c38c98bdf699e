import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, notApproved } from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { dryRunOption } from '#core/node/command-line/verb.ts';

const nameArgument = { form: '<name>', text: 'the name of the secret' };

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Data and configuration',
    commands: [
      {
        name: 'secret',
        summary: 'store passwords and tokens for the nodes that need them',
        examples: [['robonet secret set db-password --on attic-pi', 'prompts for the value']],
        verbs: [
          {
            name: 'set',
            summary: 'store or replace a secret',
            description:
              'The value comes from a prompt, standard input or a file, and is encrypted before it leaves this command. A replaced secret keeps its nodes unless you name others. Secrets are for services and tasks. Give an app its passwords in the `.env` file beside its Compose file, and run `robonet app up`.',
            arguments: [
              nameArgument,
              { form: '[refused...]', text: 'never give the value here: other users can see arguments' },
            ],
            options: [
              {
                flags: '--on <node>',
                text: 'a node that may read it (repeatable)',
                repeatable: true,
                complete: nodeNames,
              },
              { flags: '--all', text: 'all current members; each must be trusted with secrets', conflicts: ['on'] },
              { flags: '--file <file>', text: 'read the value from this file' },
              dryRunOption,
            ],
            examples: [
              ['robonet secret set db-password --on attic-pi', 'prompts for the value'],
              ['robonet secret set tls-key --all --file key.pem', 'from a file'],
            ],
            exits: [agentSilent, notApproved],
            run: async (invocation, context) => (await import('./secret-command.ts')).set(invocation, context),
          },
          {
            name: 'list',
            summary: 'list the secrets, the nodes that may read them, and what uses them',
            examples: [['robonet secret list', 'values are never shown']],
            exits: [agentSilent],
            run: async (invocation, context) => (await import('./secret-command.ts')).list(invocation, context),
          },
          {
            name: 'revoke',
            summary: 'delete a secret, so that nothing new starts with it',
            arguments: [nameArgument],
            options: [dryRunOption],
            examples: [['robonet secret revoke db-password --dry-run', 'shows what depends on it']],
            exits: [agentSilent, notApproved],
            run: changeCommand(
              async () => (await import('./changes.ts')).revokeSecret,
              (invocation) => ({ name: invocation.argument(0) ?? '' }),
              { document: 'secret-revoked' },
            ),
          },
        ],
      },
    ],
  },
];
