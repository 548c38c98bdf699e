import { agentSilent } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';
import { operationId, waitExits } from './public/options.ts';

const operations: VerbSpec = {
  name: 'operations',
  summary: 'list, follow and cancel long operations, such as a restore or a node that retires',
  description: 'An operation goes on without the command or the page that started it.',
  examples: [['robonet operations', 'those that are open, and the latest that have ended']],
  exits: [agentSilent],
  run: async (invocation, context) => (await import('./operations-command.ts')).listOperations(invocation, context),
  verbs: [
    {
      name: 'follow',
      summary: 'print the progress of an operation until it ends',
      arguments: [operationId],
      examples: [['robonet operations follow 3f9a', 'Ctrl-C leaves it running']],
      exits: waitExits,
      run: async (invocation, context) => (await import('./operations-command.ts')).follow(invocation, context),
    },
  ],
};

export const commands: readonly CommandGroup[] = [{ topic: 'Manage machines', commands: [operations] }];
