import { machineFailed, machineOptions, notApproved } from '#agent/cli/options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';

export const putVerb: VerbSpec = {
  name: 'put',
  summary: 'copy files or folders to one node or many, with the approval of the mesh',
  description:
    'Each file is checked against its SHA-256 and replaced in one step. An existing file keeps its owner and mode. Files are written as root, so an admin must approve.',
  arguments: [
    { form: '<from>', text: 'a file or folder here' },
    { form: '<node:path...>', text: 'further sources, then the absolute target path; omit NODE: with --on, --needs or --all' },
  ],
  options: [{ flags: '-r, --recursive', text: 'copy folders' }, ...machineOptions],
  examples: [
    ['robonet file put nginx.conf attic-pi:/etc/nginx/nginx.conf', 'then `robonet restart-service nginx --on attic-pi`'],
    ['robonet file put -r site attic-pi:/srv', 'creates or updates /srv/site'],
    ['robonet file put motd /etc/motd --all', 'everywhere, one node after the other'],
  ],
  exits: [
    machineFailed,
    notApproved,
    [EXIT.badInput, 'no such file here'],
    [EXIT.unavailable, 'a node that was named cannot take it, or the agent is not running'],
    [EXIT.tryAgain, 'a node has no room, or is gone'],
  ],
  run: async (invocation, context) => (await import('#agent/features/actions/file-command.ts')).putFile(invocation, context),
};
