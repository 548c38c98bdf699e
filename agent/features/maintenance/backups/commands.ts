import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, notApproved, parseCount } from '#agent/cli/options.ts';
import { acceptRisk, asOf, notFound, recursive, someFailed, tooFew, versionId } from '#agent/lib/objects/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import { dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { parsed, problem } from '#core/terminal/parsed.ts';

const keyFile: OptionSpec = {
  flags: '--key-file <file>',
  text: 'the recovery key, if the backup is from another mesh',
};

const backup: VerbSpec = {
  name: 'backup',
  summary: 'write an encrypted copy of the store and the volumes to a folder, once or on a schedule',
  description:
    'A run copies what has changed into a new generation, and verifies and repairs earlier files. Restoring it on another mesh needs `robonet store key`.',
  arguments: [{ form: '<folder>', text: 'an empty folder, or an earlier backup of this store' }],
  options: [
    {
      flags: '--keep <count>',
      text: 'generations to keep (default: as before, at first 30; for a schedule, 30 days of runs)',
      parse: parseCount,
    },
    { flags: '--verify', text: 'read back every file, however large the backup is', conflicts: ['on', 'off'] },
    { flags: '--allow-shrink', text: 'drop the objects and volumes that the mesh has lost', conflicts: ['on', 'off'] },
    { flags: '--system-disk', text: 'write although no disk is mounted there' },
    {
      flags: '--on <node>',
      text: 'the node that has the folder; without --every, run its scheduled backup now',
      complete: nodeNames,
    },
    { flags: '--every <duration>', text: 'with --on: run now, and then at this interval', parse: parseDuration },
    {
      flags: '--off',
      text: 'end the schedule and stop reporting on this backup; its files stay',
      conflicts: ['every', 'keep'],
    },
    { flags: '--scheduled', text: 'the agent has started this run', hidden: true },
    dryRunOption,
  ],
  examples: [
    ['robonet store backup /mnt/usb/backup', 'create or update a backup'],
    ['robonet store backup /mnt/usb/backup --on pi-attic --every 1d', 'back up daily to the disk of a node'],
  ],
  exits: [[EXIT.failed, 'the disk is not mounted, full or read-only'], someFailed, agentSilent, notApproved],
  run: async (invocation, context) =>
    invocation.text('on') === undefined && invocation.number('every') === undefined && !invocation.flag('off')
      ? (await import('./backup-command.ts')).backup(invocation, context)
      : (await import('./schedule-command.ts')).schedule(invocation, context),
};

const list: VerbSpec = {
  name: 'backups',
  summary: 'list the backups, or the generations of one',
  arguments: [{ form: '[folder]', text: 'a folder that `robonet store backup` wrote' }],
  options: [keyFile],
  examples: [
    ['robonet store backups', 'schedules and last good runs'],
    ['robonet store backups /mnt/usb/backup', 'its generations'],
  ],
  exits: [agentSilent],
  run: async (invocation, context) => (await import('./list-command.ts')).list(invocation, context),
};

const restore: VerbSpec = {
  name: 'restore',
  summary: 'undo changes of an object or a folder, or restore a backup',
  arguments: [{ form: '[name]', text: 'an object or a folder' }],
  options: [
    versionId,
    recursive('restore all deleted objects in a folder'),
    asOf,
    { flags: '--mirror', text: 'with --as-of: also delete the objects that were added since', conflicts: ['from'] },
    { flags: '--from <folder>', text: 'a folder that `robonet store backup` wrote', conflicts: ['versionId'] },
    {
      flags: '--generation <number>',
      text: 'with --from: one that `robonet store backups FOLDER` lists (default: the newest)',
      parse: (text) =>
        /^[1-9]\d{0,8}$/.test(text) ? parsed(Number(text)) : problem(`'${text}' is not the number of a generation`),
      conflicts: ['asOf'],
    },
    { flags: '--missing', text: 'with --from: leave the objects that have changed since as they are' },
    {
      flags: '--volume <name>',
      text: 'with --from: only SERVICE/VOLUME, or the volumes of SERVICE, even if they exist',
      conflicts: ['missing'],
    },
    {
      flags: '--on <node>',
      text: 'with --from: the node that gets new volumes (default: this node)',
      complete: nodeNames,
    },
    keyFile,
    acceptRisk,
    dryRunOption,
  ],
  examples: [
    ['robonet store restore docs/report.pdf', 'undo a deletion or overwrite'],
    ['robonet store restore photos --as-of 2d', 'put a folder back as it was two days ago'],
    [
      'robonet store restore --from /mnt/usb/backup --key-file store.key',
      'fill a new mesh with the objects and volumes',
    ],
    ['robonet store restore --from /mnt/usb/backup --volume db --as-of 20d', 'replace the data of the service db'],
  ],
  exits: [notFound, someFailed, agentSilent, tooFew],
  run: async (invocation, context) => {
    if (invocation.text('volume') !== undefined)
      return (await import('./volume-restore.ts')).restoreNamedVolumes(invocation, context);
    if (invocation.text('from') !== undefined)
      return (await import('./restore-command.ts')).restoreBackup(invocation, context);
    if (
      invocation.number('generation') !== undefined ||
      invocation.flag('missing') ||
      (invocation.text('on') ?? invocation.text('keyFile')) !== undefined
    )
      throw new Fault('RN-CLI-001', '--generation, --missing, --key-file and --on need --from FOLDER');
    const time = invocation.number('asOf');
    if (time !== undefined) return (await import('#agent/lib/objects/as-of.ts')).restoreAsOf(invocation, context, time);
    if (invocation.flag('mirror')) throw new Fault('RN-CLI-001', '--mirror needs --as-of TIME');
    return (await import('#agent/lib/objects/restore.ts')).restore(invocation, context);
  },
};

export const commands: readonly CommandGroup[] = [{ parent: 'store', commands: [restore, backup, list] }];
