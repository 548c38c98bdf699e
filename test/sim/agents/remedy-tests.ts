/** Makes sure that some scenario carries out the first remedy of each problem that any scenario produces. */
import { watchProblems } from './problem-watch.ts';
import type { World } from './world.ts';

export const firstRemedyOf = ({ remedies = [] }) => remedies.find(({ effect }) => effect !== 'reads');

const after = (trouble: string): string => `remedies: the first remedies work when ${trouble}`;

/** By scenario, the codes whose first remedy it must follow with `first-remedy.ts`. */
export const REMEDY_TESTS: Readonly<Record<string, readonly string[]>> = {
  [after('one of two nodes is dead')]: ['NODE_DOWN', 'VOLUME_WAITING'],
  [after('two of three nodes are dead')]: ['QUORUM_UNREACHABLE', 'VOLUME_CHANGES_LOST'],
  [after('a backup fails')]: ['BACKUP_DAMAGED'],
  [after('a backup cannot read an app')]: ['BACKUP_FAILED'],
  [after('an update fails')]: ['SERVICE_STALLED', 'BACKUP_MISSING', 'ALERT_RECEIVER_MISSING'],
  [after('an update fails after it has fetched data')]: ['SERVICE_UPDATE_FAILED'],
  [after('all nodes have lost power')]: ['MESH_BLACKOUT'],
  [after('a node is drained')]: ['DRAINED'],
  [after('a drain cannot finish')]: ['DRAIN_STUCK'],
  [after('new nodes have no apps')]: ['SERVICES_UNEVEN'],
  [after('a hold postpones an update')]: ['CHANGE_POSTPONED'],
  [after('a scheduled command fails')]: ['SCHEDULED_COMMAND_FAILED'],
  [after('power cuts stop a network change')]: ['OPERATION_STOPPED'],
  [after('an app fills its disk')]: ['SERVICE_FILLS_DISK'],
  [after('the data disk is unplugged')]: ['DATA_DISK_MISSING', 'OBJECT_INDEX', 'VOLUME_UNAVAILABLE'],
  [after('a member asks for an approval')]: ['APPROVAL_WANTED'],
  [after('a removed node has left a name and a workflow')]: ['NAME_UNSERVED', 'WORKFLOW_SUSPENDED'],
  [after('a node dies during a network change')]: ['OPERATION_STUCK'],
  [after('a state file is damaged')]: ['STATE_LOST'],
  [after('a restore has left something out')]: ['RESTORE_INCOMPLETE'],
  'backup-contents: backup contents: the first remedy of an incomplete backup completes it': ['BACKUP_INCOMPLETE'],
  'data-remedies: the first remedies work for the problems of apps': [
    'SCHEDULED_COMMAND_MISSED',
    'SERVICE_FAILING',
    'VOLUME_UNPROTECTED',
    'NODE_UNPREPARED',
    'SERVICE_DATA_LEFT',
  ],
  'data-remedies: the first remedies work for the problems of backups': [
    'BACKUP_WITHOUT_RESTIC',
    'BACKUP_DATA_LOST',
    'BACKUP_DISK_FILLING',
    'BACKUP_DRILL_FAILED',
    'BACKUP_SHORT_HISTORY',
    'BACKUP_OVERDUE',
    'BACKUP_UNFINISHED',
  ],
  'data-remedies: the first remedies work for the problems of stored files': [
    'OBJECT_DAMAGED',
    'OBJECT_DISK',
    'STORE_QUOTA_FULL',
  ],
  'data-remedies: the first remedies work for the problems of volumes': [
    'VOLUME_NEAR_LIMIT',
    'VOLUME_DISK_LOW',
    'VOLUME_POOL_OUTDATED',
    'VOLUME_FOUND',
  ],
  'disks: a move that fails leaves the data in place, and can be cancelled or resumed': ['DATA_DISK_MOVING'],
  "disks: a single node's app returns with its image after its disk has died": ['RESTORE_NEEDED'],
  'disks: status leads from the card to a disk and past its loss, and its return changes nothing': ['DISK_UNUSED'],
  'exits: an app that has exited is reported until it is restarted, stopped or accepted': ['SERVICE_EXITED'],
  'homes: an app does not return to a node whose disk has failed, and status fails until the owner moves it': [
    'SERVICE_ADDRESS_CHANGED',
  ],
  'mesh-remedies: the first remedies work after the key of an admin is revoked': [
    'ALERT_RECEIVERS_SUSPENDED',
    'S3_CREDENTIALS_ENDED',
    'POOL_WORKERS_SUSPENDED',
  ],
  'mesh-remedies: the first remedies work for an invited node and a banned one': [
    'PROXY_LIMITED',
    'S3_CREDENTIALS',
    'CERTIFICATE_EXPOSED',
    'CERTIFICATE_EXPIRING',
  ],
  'mesh-remedies: the first remedies work for the problems of a second node': [
    'WORKFLOW_TIED_TO_NODE',
    'CONFIG_ROLLOUT',
    'TRUST_FROZEN',
    'COMMAND_PENDING',
    'NEWCOMER_UNCONFIRMED',
  ],
  'mesh-remedies: the first remedies work for the problems of one node': [
    'ALERT_SILENCE',
    'ALERT_FIRING',
    'BACKEND_UNREACHABLE',
    'WORKFLOW_APPROVAL',
    'SCHEDULE_TELLS',
    'WORKFLOW_NO_AUTHOR',
    'ALERT_RULES_NO_AUTHOR',
    'SERVICE_UNADOPTED',
    'PLUGIN_DISABLED',
    'STRIKER_DOWN',
    'CARD_SILENT',
    'STATE_DEGRADED',
    'PACKAGE_UPDATE_FAILED',
    'AUTOUPDATE_FAILED',
  ],
  'mesh-remedies: the first remedies work when voters return after a quorum repair': [
    'REPAIR_OFFERED',
    'REPAIR_UNFOLLOWED',
  ],
  'mesh-remedies: the first remedy works when a node has missed a change of voters': ['LOG_BEHIND'],
  'mesh-remedies: the first remedy works when one voter is dead and another is damaged': ['QUORUM_STALLED'],
  'mesh-remedies: the first remedy works when Sentinel has restricted a node': ['SENTINEL_RESTRICTED'],
  'mesh-remedies: the first remedy works when the logs of two nodes have diverged': ['LEDGER_FORKED'],
  'node-classes: robots that are often off become edge nodes, and lose their votes and the apps of the house': [
    'VOTER_OFTEN_OFF',
  ],
  'releases: a release is uploaded while a node is off, and cancelling its trial rolls it back': ['UPDATE_STOPPED'],
  'releases: the first remedies work when releases are found, delayed or skipped': [
    'RELEASE_CHECK_FAILING',
    'AGENT_TOO_OLD',
    'RELEASE_AVAILABLE',
    'UPDATE_DELAYED',
    'UPDATE_SKIPPED',
  ],
  'replacement: an app that failed over is offered the old copy, and a lost certificate authority is no failure': [
    'BOARD_REFLASHED',
  ],
  'restore-operation: a stored restore finds a removed app on the disk of another node, and outlasts power cuts': [
    'RESTORE_STOPPED',
  ],
  'robots: the stick of a node that was shut down brings every write to the next node': ['VOLUME_DEVICE_APPEARED'],
  'synced-writes: `status` offers the restart of an app that has no filter': ['VOLUME_RESTART_NEEDED'],
  'system-updates: an update without a failing source exits with 2, and status names the source at once': [
    'PACKAGE_SOURCE_FAILING',
  ],
  'whole-copies: a local volume leaves a failing disk': ['DATA_DISK_LOSS'],
  'whole-copies: a nested subvolume is in backups and exports, is reported, and survives each change of the subvolume around it':
    ['VOLUME_INCOMPLETE'],
  'whole-copies: the first remedy of a damaged volume brings its file back': ['VOLUME_DAMAGED'],
};

/** These report damage that no remedy can rule out, so they stay until the owner dismisses them. */
export const ENDS_BY_DISMISSAL = ['DATA_DISK_LOSS', 'OBJECT_DAMAGED'];

/** The codes whose first remedy only a terminal offers, or a page with buttons of its own. */
export const WITHOUT_BUTTON = [
  'APPROVAL_WANTED',
  'BACKUP_DRILL_FAILED',
  'BACKUP_SHORT_HISTORY',
  'BACKUP_UNFINISHED',
  'CERTIFICATE_EXPIRING',
  'CERTIFICATE_EXPOSED',
  'LEDGER_FORKED',
  'QUORUM_STALLED',
  'S3_CREDENTIALS',
  'S3_CREDENTIALS_ENDED',
  'WORKFLOW_APPROVAL',
];

const TESTED = new Set(Object.values(REMEDY_TESTS).flat());

/** Watches a scenario. Call the result when it has ended. */
export function checkRemedyTests({ history, followedCodes }: World, scenario: string | undefined): () => void {
  watchProblems((problem) => {
    const remedy = firstRemedyOf(problem);
    if (scenario !== undefined && remedy !== undefined && !TESTED.has(problem.code))
      history.fail('remedy-is-tested', `no scenario in remedy-tests.ts follows ${problem.code}: ${remedy.command}`);
  });
  return () => {
    for (const code of REMEDY_TESTS[scenario ?? ''] ?? [])
      if (!followedCodes.has(code)) history.fail('remedy-is-tested', `it has followed no remedy of ${code}`);
  };
}
