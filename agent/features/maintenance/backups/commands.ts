import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, nodeArgument, notApproved, highRiskOptions, parseCount } from '#agent/cli/options.ts';
import {
  acceptRisk,
  asOf,
  notFound,
  recursive,
  someFailed,
  tooFew,
  versionId,
} from '#agent/features/storage/objects/public/options.ts';
import type { CommandGroup, LoadFeatures } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import { dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { type Parsed, parsed, problem } from '#core/terminal/parsed.ts';
import { parseBytes } from '#core/terminal/size.ts';

function parseTimeOfDay(text: string): Parsed<string> {
  if (text === 'any') return parsed(text);
  const isTime = /^(?:[01]?\d|2[0-3]):[0-5]\d$/.test(text);
  return isTime ? parsed(text.padStart(5, '0')) : problem('expected a time from 00:00 to 23:59, or any');
}

const keyFile: OptionSpec = {
  flags: '--key-file <file>',
  text: 'the recovery key, if the backup is from another mesh',
};
const credentials: OptionSpec = {
  flags: '--credentials <file>',
  text: 'for a remote target: lines such as AWS_ACCESS_KEY_ID=…, a private SSH key, or an rclone.conf',
};
const bandwidth: OptionSpec = {
  flags: '--bandwidth <size>',
  text: 'for a remote target: bytes per second, such as 2M, or off',
  parse: (text) => (text === 'off' ? parsed(0) : parseBytes(text.replace(/\/s$/, ''))),
};

const run: VerbSpec = {
  name: 'run',
  summary: 'write an encrypted copy of the whole mesh to a folder or a remote target, once or on a schedule',
  description:
    'Each run adds a generation, which is the state at that time. It copies only what has changed, and verifies and repairs earlier files. The first run saves the recovery key, which a restore on another mesh needs.',
  arguments: [
    {
      form: '[target]',
      text: 'a folder, s3://BUCKET/FOLDER, sftp://USER@HOST/FOLDER, USER@HOST:FOLDER, or REMOTE:FOLDER of rclone (default: the scheduled one)',
    },
  ],
  options: [
    {
      flags: '--keep <count>',
      text: 'generations to keep (default: as before, at first 30; for a schedule, 30 daily, 8 weekly and 12 monthly)',
      parse: parseCount,
    },
    { flags: '--keep-by-time', text: 'with --every: also keep those 30 daily, 8 weekly and 12 monthly generations' },
    {
      flags: '--include <what>',
      text: 'also back up this host path, all host-paths, or all pulled images; none leaves both out; repeatable (default: as before, at first the writable host paths of up to 50 GB and the images that apps run)',
      repeatable: true,
    },
    {
      flags: '--exclude <path>',
      text: 'leave out APP/VOLUME/FOLDER, a host path or a folder in one, or none; repeatable (default: as before)',
      repeatable: true,
    },
    credentials,
    bandwidth,
    { flags: '--verify', text: 'read back every file, however large the backup is', conflicts: ['on', 'off', 'every'] },
    {
      flags: '--allow-shrink',
      text: 'let the backup drop the stored files and volumes that the mesh has lost, and the generations that were kept because of that loss',
      conflicts: ['on', 'off', 'every'],
    },
    {
      flags: '--system-disk',
      text: 'write to the folder although it is on the system disk, and no other disk is mounted there',
    },
    {
      flags: '--on <node>',
      text: 'the node that has the folder; without --every, run its scheduled backup now',
      complete: nodeNames,
    },
    {
      flags: '--every <duration>',
      text: 'run now, and then at this interval; a folder needs --on',
      parse: parseDuration,
    },
    {
      flags: '--at <time>',
      text: "with --every in whole days: begin the later runs at this time of day, such as 03:00, in this computer's time zone; or any (default: as before)",
      parse: parseTimeOfDay,
    },
    {
      flags: '--drill-every <duration>',
      text: 'with --every: also run `robonet backup drill` at this interval, or off',
      parse: (text) => (text === 'off' ? parsed(0) : parseDuration(text)),
    },
    {
      flags: '--off',
      text: 'end the schedule and stop reporting on this backup; its files stay',
      conflicts: ['every', 'keep'],
    },
    { flags: '--yes', text: 'with --every: do not ask for confirmation' },
    dryRunOption,
  ],
  examples: [
    ['robonet backup run /mnt/usb/backup', 'create or update a backup'],
    ['robonet backup run /mnt/usb/backup --on pi-attic --every 1d --at 03:00', 'back up nightly to the disk of a node'],
    [
      'robonet backup run s3://bucket/home --credentials s3.env --every 1d --drill-every 30d',
      'back up daily from any node, and prove it monthly',
    ],
  ],
  exits: [
    [EXIT.failed, 'the target is unreachable, not mounted, full or read-only'],
    someFailed,
    agentSilent,
    notApproved,
  ],
  run: async (invocation, context) => (await import('./cli/schedule-command.ts')).runBackup(invocation, context),
};

const list: VerbSpec = {
  name: 'list',
  summary: 'list the backups, or the generations of one',
  arguments: [{ form: '[target]', text: 'a folder or address that `robonet backup run` wrote' }],
  options: [keyFile, credentials],
  examples: [
    ['robonet backup list', 'schedules and last good runs'],
    ['robonet backup list /mnt/usb/backup', 'its generations'],
  ],
  exits: [agentSilent],
  run: async (invocation, context) => (await import('./cli/list-command.ts')).list(invocation, context),
};

const drill: VerbSpec = {
  name: 'drill',
  summary: 'prove that the apps start from a backup',
  description:
    'It starts a copy of each app with the data from the backup, without network, published ports or host paths, checks its health, and removes it. The apps keep running.',
  arguments: [
    {
      form: '[target]',
      text: 'the folder or address of a backup (default: a node runs its scheduled backup, and then tests that)',
    },
  ],
  options: [
    { flags: '--app <name>', text: 'with a target: only this app' },
    { ...keyFile, text: 'with a target: also check that this copy of the recovery key opens the backup' },
    credentials,
    bandwidth,
    dryRunOption,
  ],
  examples: [
    ['robonet backup drill', 'check all apps'],
    ['robonet backup drill /mnt/usb/backup --app notes', 'check one, from a disk on this computer'],
  ],
  exits: [[EXIT.partlyFailed, 'an app did not become healthy'], agentSilent],
  run: async (invocation, context) => (await import('./cli/drill-command.ts')).drill(invocation, context),
};

const recoveryKey: VerbSpec = {
  name: 'key',
  summary: 'create, check or replace the recovery key, the file that opens the backups',
  options: [
    { flags: '--key-file <file>', text: 'check this copy of the recovery key' },
    {
      flags: '--new',
      text: 'replace only the part of the recovery key that opens the secrets',
      conflicts: ['keyFile'],
    },
    { flags: '--rotate', text: 'replace the whole key; each backup begins anew', conflicts: ['keyFile', 'new'] },
    dryRunOption,
  ],
  examples: [
    ['robonet backup key', 'show where it is, or create it'],
    ['robonet backup key --key-file /media/usb/recovery.key', 'check a copy'],
    ['robonet backup key --rotate', 'after a node was stolen, or made a remote device'],
  ],
  exits: [[EXIT.failed, 'it is not the key of this mesh'], agentSilent, notApproved],
  run: async (invocation, context) => (await import('./cli/key-command.ts')).recoveryKey(invocation, context),
};

const storeKey: VerbSpec = {
  name: 'key',
  summary: 'print or import the key that encrypts the file store',
  description: 'Keep it away from the nodes and from the backup. For the recovery key, see `robonet backup key`.',
  options: [{ flags: '--import <file>', text: 'give the key to this node, after all nodes that had it were lost' }],
  examples: [['robonet store key', 'print it, to save it in a password manager']],
  exits: [agentSilent],
  run: async (invocation, context) => (await import('./cli/store-key-command.ts')).key(invocation, context),
};

const restoreOptions: readonly OptionSpec[] = [
  {
    flags: '--from <target>',
    text: 'a folder or address that `robonet backup run` wrote (default: the newest backup)',
  },
  {
    flags: '--generation <number>',
    text: 'one that `robonet backup list FOLDER` lists (default: the newest)',
    parse: (text) =>
      /^[1-9]\d{0,8}$/.test(text) ? parsed(Number(text)) : problem(`'${text}' is not the number of a generation`),
    conflicts: ['asOf'],
  },
  { flags: '--missing', text: 'do not replace stored files that have changed since the backup' },
  {
    flags: '--volume <name>',
    text: 'only SERVICE/VOLUME, or the volumes of SERVICE, even if they exist',
    conflicts: ['missing'],
  },
  {
    flags: '--on <node>',
    text: 'the node that gets new volumes and apps (default: those of the same names)',
    complete: nodeNames,
  },
  { flags: '--as <name>', text: 'restore the app under this name, beside the original' },
  keyFile,
  credentials,
  bandwidth,
  { flags: '--yes', text: 'accept the plan and its grants' },
  { flags: '--dismiss', text: 'stop reporting what the last restore of a backup has left out', conflicts: ['from'] },
];

const restoreFor = (features: LoadFeatures): VerbSpec => ({
  name: 'restore',
  summary: 'restore an app from a backup, or everything that the mesh lacks',
  description:
    "It shows the backup's date and the plan, and asks once. A node then runs the restore, also after Ctrl-C or a power cut. An app's present data is kept as a snapshot. For a single file, use `robonet backup get`. To go back to a snapshot that the nodes still have, use `robonet volume restore`.",
  arguments: [{ form: '[app]', text: 'only this app, with its secrets, container images and data' }],
  options: [
    { ...asOf, conflicts: [] },
    ...restoreOptions,
    { flags: '--files <name>', text: 'only this stored file or folder' },
    {
      flags: '--trial',
      text: 'restore only as a test: the mesh that made the backup stays in use, and keeps its backups and names',
    },
    {
      flags: '--resume',
      text: 'follow a restore that is running, or continue one that has stopped',
      conflicts: ['from', 'cancel', 'dismiss'],
    },
    { flags: '--cancel', text: 'end a restore; what it has restored stays', conflicts: ['from'] },
    acceptRisk,
    dryRunOption,
  ],
  examples: [
    ['robonet backup restore notes', 'return an app to its newest backup'],
    ['robonet backup restore notes --as notes-old --as-of 7d', 'run a copy of it as it was a week ago'],
    ['robonet backup restore --from /mnt/usb/backup --key-file recovery.key', 'bring everything back on a new mesh'],
  ],
  exits: [notFound, someFailed, agentSilent, tooFew],
  run: async (typed, context) => {
    const named = typed.argument(0);
    if (named !== undefined && (typed.text('volume') !== undefined || typed.flag('missing')))
      throw new Fault(ERROR_CODE.invalidCommandLine, 'the name of an app excludes --volume and --missing');
    if (typed.text('files') === '')
      throw new Fault(ERROR_CODE.invalidCommandLine, '--files needs the name of a file or folder');
    const invocation = typed.with([typed.text('files')], { app: named });
    if (invocation.flag('dismiss') || invocation.flag('cancel'))
      return (await import('./cli/dismiss-command.ts')).dismiss(invocation, context);
    const { restoreBackup, resume } = await import('./cli/restore-command.ts');
    return invocation.flag('resume') ? resume(invocation, context) : restoreBackup(features, invocation, context);
  },
});

const storeRestore: VerbSpec = {
  name: 'restore',
  summary: 'undelete a stored file or folder, or return it to an earlier version',
  description: 'For backups, see `robonet backup restore`.',
  arguments: [{ form: '[name]', text: 'a stored file or a folder' }],
  options: [
    versionId,
    recursive('restore all deleted files in a folder'),
    asOf,
    { flags: '--mirror', text: 'with --as-of: also delete the files that were added since' },
    acceptRisk,
    dryRunOption,
  ],
  examples: [
    ['robonet store restore docs/report.pdf', 'undo a deletion or overwrite'],
    ['robonet store restore photos --as-of 2d', 'put a folder back as it was two days ago'],
  ],
  exits: [notFound, someFailed, agentSilent, tooFew],
  run: async (invocation, context) =>
    (await import('#agent/features/storage/objects/public/restore.ts')).restore(invocation, context),
};

const browseOptions: readonly OptionSpec[] = [
  { ...asOf, conflicts: [] },
  { flags: '--from <target>', text: 'a folder or address (default: the newest backup that a node can read)' },
  { ...keyFile, text: 'with --from: the recovery key, with which no mesh is needed' },
  credentials,
];

const ls: VerbSpec = {
  name: 'ls',
  summary: "list the files of an app's volume or host path in a backup",
  arguments: [{ form: '[path]', text: 'APP/VOLUME/FOLDER or /HOST/PATH (default: the volumes and host paths)' }],
  options: [...browseOptions, { flags: '--dates', text: 'list the times that --as-of can choose' }],
  examples: [['robonet backup ls photos/library/2025 --as-of 7d', 'a folder as it was a week ago']],
  exits: [notFound, agentSilent],
  run: async (invocation, context) => (await import('./cli/files-command.ts')).listBackedUp(invocation, context),
};

const get: VerbSpec = {
  name: 'get',
  summary: 'copy a file or folder from a backup to this computer',
  description:
    'The copies belong to you. To keep the owners and modes in a folder, give - and unpack it with tar as root.',
  arguments: [
    { form: '<path>', text: 'APP/VOLUME/FILE or /HOST/PATH' },
    { form: '[target]', text: 'a folder, a new name, or - for standard output, where a folder is a tar archive' },
  ],
  options: [...browseOptions, dryRunOption],
  examples: [
    ['robonet backup get photos/library/2025/beach.jpg --as-of 7d', 'a file that was deleted since'],
    ['robonet backup get photos/library --from /media/usb/backup --key-file recovery.key', 'without a mesh'],
  ],
  exits: [notFound, agentSilent],
  run: async (invocation, context) => (await import('./cli/files-command.ts')).getBackedUp(invocation, context),
};

const nodeRestoreFor = (features: LoadFeatures): VerbSpec => ({
  name: 'restore',
  summary: 'give a machine with a new SD card or system its name, labels, vote, apps and data back',
  description:
    'The machine is recognised by its MAC addresses, and may still be waiting to join. Its former identity is permanently closed. Data comes from its own disk, a standby or the backup. Running it again continues with what is left.',
  arguments: [nodeArgument],
  options: [...highRiskOptions, keyFile],
  examples: [['robonet node restore raspberrypi', 'when `robonet status` offers it']],
  exits: [
    agentSilent,
    notApproved,
    [EXIT.badInput, 'the board is unknown'],
    [EXIT.partlyFailed, 'something is not back'],
  ],
  run: async (invocation, context) =>
    (await import('./cli/node-command.ts')).restoreNode(features, invocation, context),
});

export const commands = (features: LoadFeatures): readonly CommandGroup[] => [
  {
    topic: 'Data and configuration',
    commands: [
      {
        name: 'backup',
        summary: 'back up the mesh, and get a file, an app or everything back',
        examples: [
          ['robonet backup run /mnt/usb/backup --on pi-attic --every 1d', 'back up daily to the disk of a node'],
          ['robonet backup restore notes', 'return an app to its newest backup'],
        ],
        verbs: [run, list, ls, get, restoreFor(features), drill, recoveryKey],
      },
    ],
  },
  { parent: 'node', commands: [nodeRestoreFor(features)] },
  {
    parent: 'store',
    commands: [storeKey, storeRestore],
  },
];
