/** The volume commands. Their handlers load only when they run. */
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import { nodeNames } from '#agent/cli/connection.ts';
import { parseMoment } from '#agent/cli/moment.ts';
import { agentSilent, notApproved, highRiskOptions } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type ArgumentSpec, dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';
import { parsed, problem } from '#core/terminal/parsed.ts';
import { fetchOptions } from './public/fetch-options.ts';

const volume: ArgumentSpec = {
  form: '<volume>',
  text: 'APP/VOLUME or SERVICE/VOLUME, or one of the two names if that is unambiguous',
};
const unknown = [EXIT.badInput, 'no such volume or snapshot'] as const;
const exits = [[EXIT.failed, 'it was refused, and the data is unchanged'], unknown, agentSilent] as const;

const snapshotOptions: readonly OptionSpec[] = [
  {
    flags: '--at <time>',
    text: 'the last snapshot at or before this time, such as 2h or "2026-03-01 03:12"',
    parse: (text) => parseMoment(text),
  },
  { flags: '--snapshot <id>', text: 'this snapshot', conflicts: ['at'] },
  dryRunOption,
];

const periodOption = (name: string, periods: string): OptionSpec => ({
  flags: `--${name} <count>`,
  text: `keep one for each of this many ${periods} with changes`,
  parse: (text) => (/^\d+$/.test(text) ? parsed(Number(text)) : problem('expected a whole number, such as 14')),
});

const verbs: readonly VerbSpec[] = [
  {
    name: 'list',
    summary: 'show volumes with their size, growth, snapshots, holder and the age of each copy',
    examples: [['robonet volume list', 'also those of stopped services']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./volume-command.ts')).listVolumes(invocation, context),
  },
  {
    name: 'show',
    summary: 'describe one volume, or those of one service',
    arguments: [volume],
    examples: [['robonet volume show db/data', 'the volume data of the service db']],
    exits: [unknown, agentSilent],
    run: async (invocation, context) => (await import('./volume-command.ts')).showVolume(invocation, context),
  },
  {
    name: 'snapshots',
    summary: "list the snapshots of a service's volumes",
    arguments: [volume],
    options: [{ flags: '--sizes', text: 'measure their space for up to 10 minutes instead of 5 seconds' }],
    examples: [['robonet volume snapshots db', 'with their space, and the nodes that have each']],
    exits: [unknown, agentSilent],
    run: async (invocation, context) => (await import('./volume-command.ts')).listSnapshots(invocation, context),
  },
  {
    name: 'restore',
    summary: 'return the data of an app or service to an earlier snapshot; this can be undone',
    description:
      'Snapshots are kept on the nodes. For a single file, use `robonet volume get`. If the nodes no longer have the data, use `robonet backup restore`. To undo an update of an app, use `robonet app rollback`.',
    arguments: [volume],
    options: snapshotOptions,
    examples: [
      ['robonet volume restore db --at 2h', 'stops the service, and starts it with the data of two hours ago'],
    ],
    exits,
    run: changeCommand(
      async () => (await import('./public/data-changes.ts')).restoreVolumes,
      (invocation) => ({
        volume: invocation.argument(0) ?? '',
        at: invocation.number('at'),
        snapshot: invocation.text('snapshot'),
      }),
      { document: 'volume-restore' },
    ),
  },
  {
    name: 'files',
    summary: "list a volume's files, also while its app is stopped",
    arguments: [volume, { form: '[path]', text: 'a folder inside the volume, or a quoted pattern (default: its top)' }],
    options: [
      { flags: '-R, --recursive', text: 'also list the folders below it' },
      ...snapshotOptions.filter((option) => option !== dryRunOption),
    ],
    examples: [['robonet volume files wiki/data pages', 'with their sizes and times']],
    exits: [unknown, agentSilent],
    run: async (invocation, context) => (await import('./files-command.ts')).listFiles(invocation, context),
  },
  {
    name: 'get',
    summary: 'copy files out of a volume or a snapshot, also while its app is stopped',
    arguments: [
      volume,
      { form: '<path>', text: 'a file or folder inside the volume, a quoted pattern, or . for everything' },
      { form: '[target]', text: 'a new name or a folder on this computer, or - for standard output (default: .)' },
    ],
    options: [...fetchOptions, ...snapshotOptions],
    examples: [
      ['robonet volume get wiki/data pages/home.md --at 2h', 'the file of two hours ago'],
      ["robonet volume get wiki/dumps '*.sql.gz' dumps", 'those that the folder lacks'],
    ],
    exits: [...exits, [EXIT.partlyFailed, 'some files were not copied, or not deleted']],
    run: async (invocation, context) => (await import('./get-command.ts')).getFromVolume(invocation, context),
  },
  {
    name: 'retention',
    summary: "show or change how many snapshots of a service's volumes are kept",
    arguments: [volume],
    options: [
      periodOption('ten-minutely', 'ten-minute periods'),
      periodOption('hourly', 'hours'),
      periodOption('daily', 'days'),
      periodOption('weekly', 'weeks'),
      ...highRiskOptions,
    ],
    examples: [['robonet volume retention db --daily 30 --weekly 12', 'needs approval']],
    exits: [...exits, notApproved],
    run: async (invocation, context) => (await import('./volume-command.ts')).showOrSetRetention(invocation, context),
  },
  {
    name: 'limit',
    summary: 'stop a service when its volume grows beyond a size',
    description: "With a service's name, each of its volumes gets this limit. Snapshots do not count.",
    arguments: [volume, { form: '<size>', text: 'such as 500M or 20G, or none' }],
    options: highRiskOptions,
    examples: [['robonet volume limit db/data 20G', 'needs approval']],
    exits: [...exits, notApproved],
    run: async (invocation, context) => (await import('./space-command.ts')).setLimit(invocation, context),
  },
  {
    name: 'prune',
    summary: 'free the space of deleted files, by deleting the snapshots that hold them',
    arguments: [volume],
    options: [
      { flags: '--file <path>', text: 'first delete the file at this path inside the volume' },
      ...highRiskOptions,
    ],
    examples: [
      ['robonet volume prune db --dry-run', 'names the snapshots and their space'],
      ['robonet volume prune db/data --file logs/debug.log', 'also works while the service is stopped'],
    ],
    exits: [...exits, notApproved],
    run: async (invocation, context) => (await import('./space-command.ts')).prune(invocation, context),
  },
  {
    name: 'move',
    summary: 'move an app or service, with its volumes, to another node',
    arguments: [volume, { form: '[node]', text: 'the same as --to' }],
    options: [
      { flags: '--to <node>', text: 'the node to move to', complete: nodeNames },
      {
        flags: '--accept-loss',
        text: "if the current node cannot hand over, start from the new node's copy, which may be older",
      },
      dryRunOption,
    ],
    examples: [['robonet volume move db --to attic-pi', 'loses nothing']],
    exits,
    run: async (invocation, context) => (await import('./volume-command.ts')).moveVolume(invocation, context),
  },
  {
    name: 'import',
    summary: 'create a volume from a folder or a tar file, or replace its contents',
    description: 'The service is stopped meanwhile, and need not exist yet. The earlier contents are kept.',
    arguments: [
      volume,
      { form: '<source>', text: 'a folder or an uncompressed tar file on this computer, or - for standard input' },
    ],
    options: [
      {
        flags: '--on <node>',
        text: "the holder of a service's first volume (default: this node)",
        complete: nodeNames,
      },
      dryRunOption,
    ],
    examples: [
      ['robonet volume import db/data /var/lib/docker/volumes/db/_data', 'as root, after stopping the container'],
    ],
    exits,
    run: async (invocation, context) => (await import('./archive-command.ts')).importVolume(invocation, context),
  },
  {
    name: 'recover',
    summary: "bring back the volumes on a reinstalled node's old data disk",
    description: 'Copies the volumes that the mesh lacks. The disk must be mounted, and its old folder stays.',
    arguments: [{ form: '[service]', text: 'only this one, even if it has volumes; their present contents are kept' }],
    options: [
      { flags: '--on <node>', text: 'the node with the disk (default: this node)', complete: nodeNames },
      dryRunOption,
    ],
    examples: [['robonet volume recover --on attic-pi --dry-run', 'lists what is on its disks']],
    exits,
    run: changeCommand(
      async () => (await import('./public/data-changes.ts')).recoverVolumes,
      (invocation) => ({ service: invocation.argument(0), on: invocation.text('on') }),
      { document: 'volume-recover' },
    ),
  },
  {
    name: 'export',
    summary: 'write a volume to a tar file',
    arguments: [volume, { form: '<file>', text: 'a new file on this computer, or - for standard output' }],
    options: [{ flags: '--snapshot <id>', text: 'this snapshot instead of the present contents' }, dryRunOption],
    examples: [['robonet volume export db/data db.tar', 'as of one instant, while the service runs']],
    exits,
    run: async (invocation, context) => (await import('./archive-command.ts')).exportVolume(invocation, context),
  },
  {
    name: 'remove',
    summary: 'delete the volumes of a stopped service, one unused volume, or one snapshot',
    arguments: [volume],
    options: [{ flags: '--snapshot <id>', text: 'only this snapshot' }, ...highRiskOptions],
    examples: [
      ['robonet volume remove db', 'with all copies and snapshots; needs approval'],
      ['robonet volume remove db/cache', 'a volume that the service no longer uses'],
    ],
    exits: [...exits, notApproved],
    run: changeCommand(
      async () => (await import('./public/space-changes.ts')).removeVolumes,
      (invocation) => ({
        volume: invocation.argument(0) ?? '',
        snapshot: invocation.text('snapshot'),
        reason: invocation.text('reason'),
      }),
      { asks: 'always', document: 'volume-remove' },
    ),
  },
  {
    name: 'dismiss',
    summary: 'stop reporting the writes that were lost in a failover; deletes nothing',
    arguments: [volume, { form: '[more...]', text: 'further volumes' }],
    options: [dryRunOption],
    examples: [['robonet volume dismiss db', 'after checking the data']],
    exits: [unknown, agentSilent],
    run: changeCommand(
      async () => (await import('./public/data-changes.ts')).dismissLosses,
      ({ arguments: [volume = '', ...more] }) => ({ volume, ...(more.length > 0 && { more }) }),
      { document: 'volume-dismiss' },
    ),
  },
];

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Data and configuration',
    commands: [
      { name: 'volume', summary: 'manage volumes, the folders in which apps and services keep their data', verbs },
    ],
  },
];
