/** The verbs that bring files from node to node. */
import { agentSilent, machineFailed, machineOptions, notApproved } from '#agent/cli/options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

export const fileVerb: VerbSpec = {
  name: 'file',
  summary: 'fetch a file from a node, or put one on nodes',
  verbs: [
    {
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
      run: async (invocation, context) => (await import('#agent/features/actions/file-command.ts')).getFile(invocation, context),
    },
    {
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
    },
  ],
};
