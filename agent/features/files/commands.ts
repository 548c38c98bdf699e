import { agentSilent } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

const get: VerbSpec = {
  name: 'get',
  summary: 'fetch a file that everybody on that node may read',
  arguments: [
    { form: '<node:path>', text: 'where it is: a whole path' },
    { form: '[to]', text: 'a file or a folder here; - for standard output (default: this folder)' },
  ],
  options: [dryRunOption],
  examples: [
    ['robonet file get attic-pi:/var/log/dpkg.log', 'into this folder'],
    ['robonet file get attic-pi:/etc/os-release - | grep VERSION', 'nothing is written'],
  ],
  exits: [agentSilent, [EXIT.badInput, 'no such file, or not for everybody'], [EXIT.tryAgain, 'it changed meanwhile, or its node is gone']],
  run: async (invocation, context) => (await import('./get-command.ts')).getFile(invocation, context),
};

export const commands: readonly CommandGroup[] = [
  { topic: 'Manage machines', commands: [{ name: 'file', summary: 'fetch a file from a node, or put one on nodes', verbs: [get] }] },
];
