import { agentSilent } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

const get: VerbSpec = {
  name: 'get',
  summary: 'copy world-readable files or a folder from a node',
  arguments: [
    { form: '<node:path>', text: 'an absolute path; its last part may contain * and ?' },
    { form: '[to]', text: 'a local file or folder; - for standard output (default: this folder)' },
  ],
  options: [{ flags: '-r, --recursive', text: 'copy folders' }, dryRunOption],
  examples: [
    ['robonet file get attic-pi:/var/log/dpkg.log', 'into this folder'],
    ['robonet file get attic-pi:/etc/os-release - | grep VERSION', 'nothing is written'],
    ['robonet file get -r attic-pi:/srv/site backup', 'a folder'],
  ],
  exits: [
    agentSilent,
    [EXIT.partlyFailed, 'some files were skipped'],
    [EXIT.badInput, 'no such file, it is not world-readable, or the copy cannot be written'],
    [EXIT.tryAgain, 'the file changed during the copy, or its node went offline'],
  ],
  run: async (invocation, context) => (await import('./get-command.ts')).getFile(invocation, context),
};

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Manage machines',
    commands: [{ name: 'file', summary: 'fetch a file from a node, or put one on nodes', verbs: [get] }],
  },
];
