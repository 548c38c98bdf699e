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
  'disks: a move that fails leaves the data in place, and can be cancelled or resumed': ['DATA_DISK_MOVING'],
  "disks: a single node's app returns with its image after its disk has died": ['RESTORE_NEEDED'],
  'disks: status leads from the card to a disk and past its loss, and its return changes nothing': ['DISK_UNUSED'],
  'exits: an app that has exited is reported until it is restarted, stopped or accepted': ['SERVICE_EXITED'],
  'replacement: an app that failed over is offered the old copy, and a lost certificate authority is no failure': [
    'BOARD_REFLASHED',
  ],
  'restore-operation: a stored restore finds a removed app on the disk of another node, and outlasts power cuts': [
    'RESTORE_STOPPED',
  ],
  'robots: the stick of a node that was shut down brings every write to the next node': ['VOLUME_DEVICE_APPEARED'],
  'whole-copies: a local volume leaves a failing disk': ['DATA_DISK_LOSS'],
  'whole-copies: a nested subvolume is in backups and exports, is reported, and survives each change of the subvolume around it':
    ['VOLUME_INCOMPLETE'],
  'whole-copies: the first remedy of a damaged volume brings its file back': ['VOLUME_DAMAGED'],
};

/** A backup may lack the lost files, so the report stays after a restore until the owner dismisses it. */
export const ENDS_BY_DISMISSAL = ['DATA_DISK_LOSS'];

/** The codes whose first remedy only a terminal offers, or a page with buttons of its own. */
export const WITHOUT_BUTTON = [
  'APPROVAL_WANTED',
  'BACKUP_INCOMPLETE',
  'OBJECT_INDEX',
  'RESTORE_NEEDED',
  'RESTORE_STOPPED',
];

/** The codes that a scenario may produce although none follows their remedy. Do not add to this list. */
const UNTESTED = `
  AGENT_TOO_OLD ALERT_FIRING ALERT_RECEIVERS_SUSPENDED ALERT_RULES_NO_AUTHOR ALERT_SILENCE ALERT_UNDELIVERED
  AUTOUPDATE_FAILED BACKEND_UNREACHABLE BACKGROUND_FAILING BACKUP_DATA_LOST BACKUP_DISK_FILLING
  BACKUP_DRILL_FAILED BACKUP_OVERDUE BACKUP_SHORT_HISTORY BACKUP_UNFINISHED BACKUP_WITHOUT_RESTIC CARD_SILENT
  CERTIFICATE_EXPIRING CERTIFICATE_EXPOSED COMMAND_PENDING CONFIG_REVERTED CONFIG_ROLLOUT ISOLATED LEDGER_FORKED
  LOG_BEHIND NAME_CONFLICT NEWCOMER_UNCONFIRMED NODE_UNPREPARED OBJECT_DAMAGED OBJECT_DISK OBJECT_REDUNDANCY
  OBLIGATION_OVERDUE OBLIGATION_PENDING PACKAGE_UPDATE_FAILED POOL_WORKERS_SUSPENDED PROXY_LIMITED QUORUM_STALLED
  RELEASE_AVAILABLE RELEASE_CHECK_FAILING REPAIR_OFFERED REPAIR_UNFOLLOWED S3_CREDENTIALS S3_CREDENTIALS_ENDED
  SCHEDULED_COMMAND_MISSED SCHEDULE_TELLS SENTINEL_ALERT SENTINEL_RESTRICTED SENTINEL_WITHHELD
  SERVICE_ADDRESS_CHANGED SERVICE_DATA_LEFT SERVICE_DEGRADED SERVICE_FAILING SERVICE_MOVING_IN SERVICE_UNADOPTED
  STATE_DEGRADED STORE_QUOTA_FULL STRIKER_DOWN TRUST_FROZEN UNPLUGGED_EARLY UPDATE_CHECK_FAILING UPDATE_DELAYED
  UPDATE_SKIPPED UPDATE_STOPPED VOLUME_DISK_LOW VOLUME_LAGGING VOLUME_NEAR_LIMIT VOLUME_POOL_OUTDATED
  VOLUME_RESTART_NEEDED VOLUME_UNPROTECTED VOTER_OFTEN_OFF WORKFLOW_APPROVAL WORKFLOW_FAILED WORKFLOW_NO_AUTHOR
  WORKFLOW_TIED_TO_NODE
  VOLUME_FOUND PACKAGE_SOURCE_FAILING PLUGIN_DISABLED
`.match(/\w+/g);

const KNOWN = new Set([...Object.values(REMEDY_TESTS).flat(), ...UNTESTED]);

/** Watches a scenario. Call the result when it has ended. */
export function checkRemedyTests({ history, followedCodes }: World, scenario: string | undefined): () => void {
  watchProblems((problem) => {
    const remedy = firstRemedyOf(problem);
    if (scenario !== undefined && remedy !== undefined && !KNOWN.has(problem.code))
      history.fail('remedy-is-tested', `no scenario in remedy-tests.ts follows ${problem.code}: ${remedy.command}`);
  });
  return () => {
    for (const code of REMEDY_TESTS[scenario ?? ''] ?? [])
      if (!followedCodes.has(code)) history.fail('remedy-is-tested', `it has followed no remedy of ${code}`);
  };
}
