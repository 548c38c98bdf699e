import { agentSilent } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type ArgumentSpec, dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';

const name: ArgumentSpec = { form: '<name>', text: 'the name of an object, such as photos/cat.jpg' };
const acceptRisk: OptionSpec = { flags: '--accept-risk', text: 'write even if only one node can take it; it is copied when others return' };
const versionId: OptionSpec = { flags: '--version-id <id>', text: 'a version that `robonet store versions` shows' };
const recursive = (text: string): OptionSpec => ({ flags: '-r, --recursive', text });
const notFound = [EXIT.failed, 'the object does not exist'] as const;
const someFailed = [EXIT.partlyFailed, 'some files failed; the others are done'] as const;
const tooFew = [EXIT.tryAgain, 'too few nodes are reachable or have room'] as const;

const verbs: readonly VerbSpec[] = [
  {
    name: 'put',
    summary: 'store a file, a folder or standard input',
    description: 'Run it again to resume: unchanged files and finished parts of a large file are skipped.',
    arguments: [
      { form: '<file>', text: 'a file or folder, or - for standard input' },
      { form: '[name]', text: "default: the file's name; with a final / it is appended" },
    ],
    options: [acceptRisk, dryRunOption],
    examples: [
      ['robonet store put report.pdf docs/', 'store it as docs/report.pdf'],
      ['robonet store put photos', 'store a folder'],
    ],
    exits: [someFailed, agentSilent, tooFew],
    run: async (invocation, context) => (await import('./put-command.ts')).put(invocation, context),
  },
  {
    name: 'get',
    summary: 'download an object or a folder',
    description: 'A file appears only when it is complete. Run it again to resume.',
    arguments: [name, { form: '[file]', text: 'default: the last part of the name; - for standard output' }],
    options: [versionId, dryRunOption],
    examples: [
      ['robonet store get docs/report.pdf', 'download one object'],
      ['robonet store get photos restored', 'download everything under photos/'],
    ],
    exits: [notFound, someFailed, agentSilent, [EXIT.tryAgain, 'no intact copy is reachable']],
    run: async (invocation, context) => (await import('./get-command.ts')).get(invocation, context),
  },
  {
    name: 'ls',
    summary: 'list objects with their redundancy',
    arguments: [{ form: '[prefix]', text: 'a folder, or the beginning of names' }],
    options: [recursive('include subfolders'), { flags: '--deleted', text: 'list deleted objects that can be restored' }],
    examples: [['robonet store ls photos', 'list one folder']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./list-command.ts')).list(invocation, context),
  },
  {
    name: 'rm',
    summary: 'delete an object; it can be restored for 30 days',
    arguments: [name],
    options: [recursive('delete a folder'), { flags: '--purge', text: 'permanently delete all versions and free their space' }, acceptRisk, dryRunOption],
    examples: [['robonet store rm -r photos', 'delete a folder']],
    exits: [notFound, agentSilent, tooFew],
    run: async (invocation, context) => (await import('./change-command.ts')).remove(invocation, context),
  },
  {
    name: 'where',
    summary: 'show which nodes hold an object',
    arguments: [name],
    options: [versionId],
    examples: [['robonet store where docs/report.pdf', 'holders and redundancy']],
    exits: [notFound, agentSilent],
    run: async (invocation, context) => (await import('./status-command.ts')).where(invocation, context),
  },
  {
    name: 'versions',
    summary: 'list the versions of an object',
    arguments: [name],
    examples: [['robonet store versions docs/report.pdf', 'newest first']],
    exits: [notFound, agentSilent],
    run: async (invocation, context) => (await import('./list-command.ts')).versions(invocation, context),
  },
  {
    name: 'restore',
    summary: 'undo the last change of an object, or restore a backup',
    arguments: [{ form: '[name]', text: 'an object or a folder' }],
    options: [
      versionId,
      recursive('restore all deleted objects in a folder'),
      { flags: '--from <folder>', text: 'a folder that `robonet store backup` wrote', conflicts: ['versionId'] },
      { flags: '--key-file <file>', text: 'the recovery key, if the backup is from another mesh' },
      acceptRisk,
      dryRunOption,
    ],
    examples: [
      ['robonet store restore docs/report.pdf', 'undo a deletion or overwrite'],
      ['robonet store restore --from /mnt/usb/backup --key-file store.key', 'fill a new mesh'],
    ],
    exits: [notFound, someFailed, agentSilent, tooFew],
    run: async (invocation, context) =>
      invocation.text('from') === undefined
        ? (await import('./change-command.ts')).restore(invocation, context)
        : (await import('./backup-command.ts')).restoreBackup(invocation, context),
  },
  {
    name: 'conflicts',
    summary: 'list objects that two nodes changed at once',
    description: 'The later change wins, and the other is kept under a name of its own. Delete that copy to clear the conflict.',
    examples: [['robonet store conflicts', 'list the kept copies']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./list-command.ts')).conflicts(invocation, context),
  },
  {
    name: 'status',
    summary: 'show redundancy, repair progress and disks',
    examples: [['robonet store status', 'the whole store']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./status-command.ts')).status(invocation, context),
  },
  {
    name: 'scrub',
    summary: 'verify every copy and replace damaged ones',
    description: 'Each node also does this every 30 days.',
    examples: [['robonet store scrub', 'check all disks now']],
    exits: [[EXIT.failed, 'some data has no intact copy, or a node could not be checked'], agentSilent],
    run: async (invocation, context) => (await import('./status-command.ts')).scrub(invocation, context),
  },
  {
    name: 'backup',
    summary: 'write an encrypted copy of all current objects to a folder',
    description: 'A later run copies only what has changed, and drops what was deleted. Restoring it on another mesh needs `robonet store key`.',
    arguments: [{ form: '<folder>', text: 'an empty folder, or an earlier backup of this store' }],
    options: [dryRunOption],
    examples: [['robonet store backup /mnt/usb/backup', 'create or update a backup']],
    exits: [someFailed, agentSilent],
    run: async (invocation, context) => (await import('./backup-command.ts')).backup(invocation, context),
  },
  {
    name: 'key',
    summary: 'print the recovery key',
    description: 'It decrypts the store and its backups. Keep it away from the nodes and from the backup.',
    options: [{ flags: '--import <file>', text: 'give the key to this node, after all nodes that had it were lost' }],
    examples: [['robonet store key', 'print it, to save it in a password manager']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./backup-command.ts')).key(invocation, context),
  },
];

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Data and configuration',
    commands: [
      {
        name: 'store',
        summary: 'keep files on several nodes, encrypted and versioned',
        description: 'Objects get three copies, or one on each node of a smaller mesh. There is nothing to set up.',
        examples: [
          ['robonet store put report.pdf docs/', 'store a file'],
          ['robonet store get docs/report.pdf', 'download it on any node'],
        ],
        verbs,
      },
    ],
  },
];
