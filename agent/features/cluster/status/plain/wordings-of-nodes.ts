/** Membership, hardware, the agent and its updates. */
import { CANNOT_SAVE, MAY_BE_DAMAGED, MAY_BE_EXPOSED, RESTART, UNAFFECTED, UNKNOWN, type Wordings } from './wording.ts';

const OUT_OF_REACH = 'Any data that only {nodes} {has|have} is out of reach.';
const MAY_DIVERGE = 'Changes made on one side may be missing on the other.';
const DATA_IS_KEPT = "Updating the system, or undoing that, leaves your apps' data as it is.";
const CHECK_NETWORK = 'Check the cable or Wi-Fi of {nodes}.';
const REPLACE_CARD = 'Restart {nodes}. If this returns, replace {its|their} card or disk.';
const FREE_SPACE = 'Delete files or remove an app there, or plug in a larger disk.';
const BRING_BACK = 'Switch the other nodes on, and check their network.';

export const NODE_WORDINGS: Wordings = {
  NODE_DOWN: ['{nodes} {is|are} offline', OUT_OF_REACH, 'Check the power and network of {nodes}.'],
  NODE_SUSPECT: ['{nodes} {is|are} not responding', UNKNOWN, 'Wait a few seconds.'],
  NODE_UNSTABLE: ['{text}', 'Copies of data may fall behind.', 'Check its cable, Wi-Fi signal and power supply.'],
  NODE_NOT_REACHED: ['{text}', 'Copies of data may fall behind.', CHECK_NETWORK],
  VOTER_OFTEN_OFF: ['{text}', UNAFFECTED, 'If it is a robot or kiosk, give it the class edge.'],
  NODE_UNPREPARED: ['{text}', UNAFFECTED],
  NO_INTERFACE: ['{nodes} {has|have} no network', 'No data is copied from or to {nodes}.', CHECK_NETWORK],
  FIXED_ADDRESS_DROPPED: ['{text}', UNAFFECTED],
  NETWORK_RECOVERED: ['{nodes} lost {its|their} network for a while, and reconnected', UNAFFECTED],
  NETWORK_PROFILE_RESTORED: ['{nodes} repaired {its|their} damaged network settings', UNAFFECTED],
  ISOLATED: ['{self} reaches no other node', UNKNOWN, 'Check the network of {self}, and the power of the others.'],
  DRAINING: [
    '{nodes} {is|are} handing over {its|their} work',
    'Some data may still be only there.',
    'Do not unplug it yet.',
  ],
  DRAINED: [
    '{nodes} {is|are} out of service',
    'Data that could not move is still there.',
    'Return it to service, or remove it.',
  ],
  UNPLUGGED_EARLY: ['{text}', OUT_OF_REACH, 'Switch it on again.'],
  BOARD_REFLASHED: [
    'A node is back with a new system, and without its apps',
    'Its data returns only from its data disk, a copy or a backup.',
  ],
  REMOTE_UNENCRYPTED: ['{text}', 'Whoever steals a remote device can read them too.'],
  REMOTE_UNRESTRICTED: ['{text}', MAY_BE_EXPOSED],

  QUORUM_UNREACHABLE: ['Too few nodes are online to change or move anything', UNKNOWN, BRING_BACK],
  QUORUM_STALLED: [
    'The nodes cannot agree, and nothing can be changed',
    UNKNOWN,
    'Check their network, and restart them.',
  ],
  REPAIR_OFFERED: [
    'Another node says that it has taken over the mesh',
    MAY_DIVERGE,
    'If you did that, let {self} rejoin. Otherwise switch that node off.',
  ],
  REPAIR_UNFOLLOWED: [
    'A node has not rejoined since the takeover',
    'It gets no copies of your data.',
    'Switch it on, and let it rejoin.',
  ],
  LEDGER_FORKED: [
    'The mesh has split into two parts that disagree',
    MAY_DIVERGE,
    'Choose the part to keep, and let the other nodes rejoin it.',
  ],
  LOG_BEHIND: [
    '{nodes} no longer {gets|get} the changes of the mesh',
    'The data there may be out of date.',
    'Switch all nodes on, or let {nodes} rejoin.',
  ],

  UNJOINED: ['{text}', UNAFFECTED, 'Start a new mesh, or join one.'],
  JOINING: ['{text}', UNAFFECTED, 'Wait a moment.'],
  WAITING_FOR_APPROVAL: [
    '{nodes} {is|are} waiting to join',
    UNAFFECTED,
    'Compare its fingerprint on a member, and approve it there.',
  ],
  REQUESTS_WAITING: ['{text}', UNAFFECTED, 'Approve only a machine that is yours.'],
  COMMAND_PENDING: ['A requested change has not finished', UNKNOWN, 'Wait, or see what it needs among the approvals.'],
  APPROVAL_WANTED: ['{text}', 'Nothing changes unless it is approved.', 'Read the request, then approve or deny it.'],
  REFUSED: [
    'The mesh no longer accepts {nodes}',
    'The data there is no longer copied or backed up.',
    'Copy what you need from it, then add it as a new node.',
  ],
  COLONIZE_FAILED: ['{text}', UNAFFECTED],
  KEY_LINE_EXPOSED: ['{text}', UNAFFECTED],
  NEWCOMER_UNCONFIRMED: ['{text}', 'It gets your data only if you confirm it.', 'Is it yours? If so, confirm it.'],
  PC_INSTALL_FAILED: ['{text}', UNAFFECTED],
  CARD_SILENT: ['{text}', UNAFFECTED],

  IDENTITY_CONTESTED: [
    'Two machines seem to claim to be {nodes}',
    MAY_DIVERGE,
    'If you copied its card, switch the copy off, then say which one it was.',
  ],
  TRUST_FROZEN: [
    '{nodes} started from an older copy of {its|their} card, and {is|are} not trusted',
    'The data there may be out of date.',
    'Confirm it if you restored that card. Otherwise look for a copy of it.',
  ],
  RIGHTS_SUSPENDED: ['{text}', UNKNOWN],
  EQUIVOCATION: [
    '{nodes} {was|were} copied or broken into, and {is|are} shut out',
    MAY_BE_EXPOSED,
    'Keep its disks, and add it again with a new card.',
  ],
  SYBIL_SUSPECTED: ['An unknown machine keeps asking to join', 'It has no access unless you approve it.'],
  SENTINEL_ALERT: ['{title} behaves unusually', UNKNOWN, 'See what it did. If that was not you, switch it off.'],
  SENTINEL_WITHHELD: [
    '{title} behaves unusually, and is not restricted',
    UNKNOWN,
    'See what it did. If that was not you, switch it off.',
  ],
  SENTINEL_NOTICE: ['{text}', UNKNOWN],
  SENTINEL_RESTRICTED: [
    '{nodes} behaved unusually, and {is|are} restricted',
    UNKNOWN,
    'See what it did, before you end the restriction.',
  ],
  SECRET_EXPOSED: ['{text}', MAY_BE_EXPOSED],
  SECURITY_FINDING: ['{text}', MAY_BE_EXPOSED],

  UNDER_VOLTAGE: [
    '{nodes} {gets|get} too little power',
    'That can damage data on cards and disks.',
    "Use the board's own power supply, and a powered hub for disks.",
  ],
  THROTTLED: ['{nodes} {is|are} slowed down by heat or weak power', UNKNOWN, 'Check the cooling and the power supply.'],
  HOT: ['{nodes} {is|are} too hot', 'A crash would lose unsaved changes.', 'Give {nodes} more air, or a fan.'],
  MEMORY_LOW: [
    '{nodes} {is|are} short of memory',
    'An app that runs out loses unsaved changes.',
    'Stop or move an app.',
  ],
  OUT_OF_MEMORY: [
    '{title} ran out of memory on {nodes}',
    'Its unsaved changes may be lost.',
    'Raise its memory limit, or stop another app.',
  ],
  HARDWARE_CHANGED: ['{text}', UNKNOWN, 'If you did not change it, check that machine.'],
  UNEXPECTED_RESTART: ['{text}', 'Changes from just before that may be lost.'],
  INTERFACE_NEEDS_REBOOT: ['{text}', UNAFFECTED],
  BOOT_LOADER_REFUSED: ['The boot loader of {nodes} could not be updated', UNAFFECTED],
  PACKAGE_SOURCE_FAILING: ['Some system packages of {nodes} get no updates', UNAFFECTED],
  PAGE_SIZE_UNSUPPORTED: ['{text}', DATA_IS_KEPT],
  STATE_IN_MEMORY: ['The card of {nodes} is write-protected', 'New data is lost at the next restart.'],
  SYSTEM_SUPPORT_ENDING: ['{text}', UNAFFECTED],
  USB_BRIDGE_UNRELIABLE: ['A USB disk of {nodes} has an unreliable adapter', 'That can damage data on the disk.'],
  SKILLS_UNTOLD: [
    '{nodes} {has|have} too many labels and devices to offer them all',
    UNAFFECTED,
    'Remove a label, or unplug a device.',
  ],
  CLOCK_WRONG: [
    '{text}',
    'Backups may run at the wrong time, and new data may get wrong dates.',
    'Set the time, or connect {nodes} to the internet.',
  ],
  CLOCK_UNSYNCHRONISED: [
    '{nodes} {gets|get} no time from the network',
    'New data may get wrong dates.',
    'Check the time, and the internet connection.',
  ],

  STORAGE_READ_ONLY: ['The system disk of {nodes} takes no more writes', MAY_BE_DAMAGED, REPLACE_CARD],
  STORAGE_WORN: [
    'The system disk of {nodes} is wearing out',
    'Data that is only there is lost when it fails.',
    'Make a backup, then replace that card or disk.',
  ],
  STORAGE_FILLING: ['The system disk of {nodes} is nearly full', CANNOT_SAVE, FREE_SPACE],
  STATE_DISK_FULL: ['The system disk of {nodes} is full', CANNOT_SAVE, FREE_SPACE],
  STATE_DISK_READ_ONLY: ['The system disk of {nodes} takes no more writes', MAY_BE_DAMAGED, REPLACE_CARD],
  STATE_DEGRADED: ["roboNet's own files on {nodes} are damaged", MAY_BE_DAMAGED, REPLACE_CARD],
  STATE_REBUILDING: ["One of roboNet's files on {nodes} is being rebuilt", MAY_BE_DAMAGED],
  STATE_LOST: ["One of roboNet's files on {nodes} was missing or damaged", 'What only that file held is lost.'],
  ROLLED_BACK: ['{nodes} started from an older state', 'Recent data that was only there may be lost.'],
  STORE_KEY_MISSING: [
    "A node cannot read some of the mesh's apps and settings",
    "The apps' data is kept, but backups are incomplete.",
  ],
  STORE_QUOTA_FULL: ["The space for the mesh's settings is full", 'A change was not saved.'],
  HISTORY_NOT_STORED: ['{nodes} cannot save {its|their} charts', UNKNOWN, FREE_SPACE],

  FEATURE_FAILED: ['A part of roboNet ({title}) did not start on {nodes}', UNKNOWN, RESTART],
  BACKGROUND_FAILING: ['A task of roboNet keeps failing on {nodes} ({title})', UNKNOWN, `Read the log. ${RESTART}`],
  BACKGROUND_STUCK: ['A task of roboNet hangs on {nodes} ({title})', UNKNOWN, `Check the disks. ${RESTART}`],
  CHECK_FAILED: ['{nodes} cannot check a part of roboNet ({title})', UNKNOWN, RESTART],
  HEALTH_UNKNOWN: ['{nodes} {does|do} not report {its|their} health', UNKNOWN, RESTART],
  PROBLEMS_OMITTED: ['{text}', UNKNOWN, 'Solve the listed problems first.'],
  CONFIG_CONFLICT: ['{text}', UNAFFECTED],
  CONFIG_ROLLOUT: ['{text}', UNAFFECTED],
  CONFIG_REVERTED: ['{text}', UNAFFECTED],
  CHANGE_POSTPONED: ['{text}', UNAFFECTED],
  OPERATION_RUNNING: ['{text}', UNKNOWN, 'Leave the nodes on until it has finished.'],
  OPERATION_STOPPED: ['{text}', UNKNOWN],
  OPERATION_STUCK: ['{text}', UNKNOWN],

  AGENT_TOO_OLD: ['roboNet on {nodes} is too old for the other nodes', UNKNOWN, 'Update roboNet.'],
  UPGRADE_REQUIRED: [
    'roboNet on {nodes} is too old for this mesh',
    'The data there may be out of date.',
    'Update roboNet.',
  ],
  RELEASE_AVAILABLE: ['{text}', UNAFFECTED],
  RELEASE_CHECK_FAILING: ['roboNet cannot look for updates', UNAFFECTED],
  UPDATE_STOPPED: ['{text}', UNKNOWN],
  UPDATE_RESTARTING: ['{text}', UNKNOWN],
  UPDATE_DELAYED: ['{text}', UNKNOWN],
  UPDATE_SKIPPED: ['{text}', UNAFFECTED],
  AUTOUPDATE_FAILED: ['The automatic system update of {nodes} failed', DATA_IS_KEPT],
  PACKAGE_UPDATE_FAILED: ['The system update of {nodes} failed', DATA_IS_KEPT],
  UPDATE_CHECK_FAILING: ['A system update may have broken {nodes}', DATA_IS_KEPT, 'Wait five minutes for its result.'],
};
