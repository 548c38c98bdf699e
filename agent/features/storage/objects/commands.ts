import { agentSilent } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';
import { acceptRisk, name, notFound, recursive, tooFew, versionId } from './public/options.ts';
import { spaceVerbs } from './space-commands.ts';
import { transferVerbs } from './transfer-commands.ts';

const verbs: readonly VerbSpec[] = [
  ...transferVerbs,
  {
    name: 'ls',
    summary: 'list stored files with their number of copies',
    arguments: [{ form: '[prefix]', text: 'a folder, or the beginning of names' }],
    options: [recursive('include subfolders'), { flags: '--deleted', text: 'list deleted files that can be restored' }],
    examples: [['robonet store ls photos', 'list one folder']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./list-command.ts')).list(invocation, context),
  },
  {
    name: 'rm',
    summary: 'delete a stored file; it can be restored for 30 days',
    arguments: [name],
    options: [
      recursive('delete a folder'),
      {
        flags: '--purge',
        text: "hide all versions; with an admin's key or at a sole voter's terminal, also free their space",
      },
      acceptRisk,
      dryRunOption,
    ],
    examples: [['robonet store rm -r photos', 'delete a folder']],
    exits: [notFound, agentSilent, tooFew],
    run: async (invocation, context) => (await import('./remove-command.ts')).remove(invocation, context),
  },
  {
    name: 'where',
    summary: 'show which nodes hold a stored file',
    arguments: [name],
    options: [versionId],
    examples: [['robonet store where docs/report.pdf', 'holders and redundancy']],
    exits: [notFound, agentSilent],
    run: async (invocation, context) => (await import('./status-command.ts')).where(invocation, context),
  },
  {
    name: 'versions',
    summary: 'list the versions of a stored file',
    arguments: [name],
    examples: [['robonet store versions docs/report.pdf', 'newest first']],
    exits: [notFound, agentSilent],
    run: async (invocation, context) => (await import('./list-command.ts')).versions(invocation, context),
  },
  {
    name: 'conflicts',
    summary: 'list stored files that two nodes changed at the same time',
    description:
      'The later change wins, and the other is kept under a name of its own. Delete that copy to clear the conflict.',
    examples: [['robonet store conflicts', 'list the kept copies']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./list-command.ts')).conflicts(invocation, context),
  },
  {
    name: 'status',
    summary: 'show redundancy, used space, repair progress and disks',
    examples: [['robonet store status', 'the whole store']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./status-command.ts')).status(invocation, context),
  },
  ...spaceVerbs,
  {
    name: 'scrub',
    summary: 'verify every copy and replace damaged ones',
    description: 'Each node also does this every 30 days.',
    examples: [['robonet store scrub', 'check all disks now']],
    exits: [[EXIT.failed, 'some data has no intact copy, or a node could not be checked'], agentSilent],
    run: async (invocation, context) => (await import('./status-command.ts')).scrub(invocation, context),
  },
];

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Data and configuration',
    commands: [
      {
        name: 'store',
        summary: "keep files in the file store, encrypted and versioned, and choose a node's data disk",
        description:
          'Each stored file gets three copies, or one on each node of a smaller mesh. There is nothing to set up. For the data of apps, see `robonet volume`.',
        examples: [
          ['robonet store put report.pdf docs/', 'store a file'],
          ['robonet store get docs/report.pdf', 'download it on any node'],
        ],
        verbs,
      },
    ],
  },
];
