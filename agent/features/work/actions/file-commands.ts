import { machineFailed, machineOptions, notApproved } from '#agent/cli/options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';

export const putVerb: VerbSpec = {
  name: 'put',
  summary: 'copy files or folders to one or more nodes; needs approval',
  description:
    'Each file is checked against its SHA-256 and replaced in one step. An existing file keeps its owner and mode. Files are written as root, so an admin must approve.',
  arguments: [
    { form: '<from>', text: 'a local file or folder' },
    {
      form: '<node:path...>',
      text: 'further sources, then the absolute target path; omit NODE: with --on, --needs or --all',
    },
  ],
  options: [{ flags: '-r, --recursive', text: 'copy folders' }, ...machineOptions],
  examples: [
    [
      'robonet file put nginx.conf attic-pi:/etc/nginx/nginx.conf',
      'then `robonet restart-service nginx --on attic-pi`',
    ],
    ['robonet file put -r site attic-pi:/srv', 'creates or updates /srv/site'],
    ['robonet file put motd /etc/motd --all', 'on every node, one at a time'],
  ],
  exits: [
    machineFailed,
    notApproved,
    [EXIT.badInput, 'no such local file'],
    [EXIT.unavailable, 'a named node cannot accept it, or the agent is not running'],
    [EXIT.tryAgain, 'a node is out of disk space or offline'],
  ],
  run: async (invocation, context) => (await import('./file-command.ts')).putFile(invocation, context),
};
