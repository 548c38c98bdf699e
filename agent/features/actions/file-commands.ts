import { machineFailed, machineOptions, notApproved } from '#agent/cli/options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';

export const putVerb: VerbSpec = {
  name: 'put',
  summary: 'put a file on one node or many, with the approval of the mesh',
  description:
    'It is brought first and put in its place in one step, with its checksum checked there. A file that is there keeps its owner and rights. It takes a person at another voter: whoever may write files has the machine.',
  arguments: [
    { form: '<from>', text: 'a file here' },
    { form: '<node:path>', text: 'where to: a whole path; without a node with --on, --needs or --all' },
  ],
  options: machineOptions,
  examples: [
    ['robonet file put nginx.conf attic-pi:/etc/nginx/nginx.conf', 'then `robonet restart-service nginx --on attic-pi`'],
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
