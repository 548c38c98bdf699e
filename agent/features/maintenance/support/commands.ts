import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';

const bundle: VerbSpec = {
  name: 'bundle',
  summary: 'write a support bundle without secrets',
  description:
    "The bundle is one text file with the mesh's problems, and the checks and logs of each node. It is sent nowhere.",
  arguments: [{ form: '[file]', text: 'a new file (default: robonet-support-TIME.txt)' }],
  options: [{ flags: '--on <node>', text: 'only this node (repeatable)', repeatable: true, complete: nodeNames }],
  examples: [
    ['robonet doctor bundle', 'all nodes'],
    ['robonet doctor bundle attic.txt --on attic-pi', 'one node'],
  ],
  exits: [[EXIT.partlyFailed, 'it was written, but a part could not be collected'], agentSilent],
  run: async (invocation, context) => (await import('./bundle-command.ts')).writeBundle(invocation, context),
};

export const commands: readonly CommandGroup[] = [{ parent: 'doctor', commands: [bundle] }];
