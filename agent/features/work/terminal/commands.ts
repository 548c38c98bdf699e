/** `robonet shell` and `robonet forward`. Their handlers load only when they run. */
import { agentSilent, nodeArgument, notApproved, highRiskOptions } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption } from '#core/node/command-line/verb.ts';

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Manage machines',
    commands: [
      {
        name: 'shell',
        summary: 'open a terminal on a node',
        description:
          'It runs in the task sandbox. With --user it runs as that account, which needs approval. The exit code is that of the shell.',
        arguments: [
          nodeArgument,
          { form: '[command...]', text: 'after --, a program to run instead of a shell', isForeign: true },
        ],
        options: [{ flags: '--user <name>', text: 'an account on the node, such as pi or root' }, ...highRiskOptions],
        examples: [
          ['robonet shell attic-pi', 'look around, without rights'],
          ['robonet shell attic-pi --user root', 'like ssh and sudo'],
          ['robonet shell attic-pi --user pi -- top', 'one interactive program'],
        ],
        exits: [notApproved, agentSilent],
        run: async (invocation, context) => (await import('./shell-command.ts')).openShell(invocation, context),
      },
      {
        name: 'forward',
        summary: 'bring a TCP port of a node or a service to this computer',
        description: 'It listens on 127.0.0.1 until Ctrl-C. Each connection to a service goes to a healthy replica.',
        arguments: [
          { form: '<target>', text: 'a node or a service; write service/NAME if a node has the same name' },
          { form: '[ports]', text: "PORT or LOCAL:PORT; 0 is any free local port (default: the service's port)" },
        ],
        options: [dryRunOption],
        examples: [
          ['robonet forward attic-pi 8631:631', "the node's printer page at localhost:8631"],
          ['robonet forward web', 'a service'],
        ],
        exits: [[EXIT.badInput, 'no such node or service'], agentSilent],
        run: async (invocation, context) => (await import('./forward-command.ts')).forward(invocation, context),
      },
    ],
  },
];
