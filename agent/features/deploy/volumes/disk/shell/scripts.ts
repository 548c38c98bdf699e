import { shellScript } from '#core/node/shell-script.ts';
import { BTRFS_FUNCTIONS } from '#core/node/shell/scripts.ts';

const script = (...files: readonly string[]): string => shellScript(import.meta.url, 'functions.sh', ...files);

export const CHANGE_WATCH = shellScript(import.meta.url, 'journal-functions.pl', 'change-watch.pl');
export const SNAPSHOT_TOGETHER = shellScript(import.meta.url, 'snapshot-together.pl');
export const COPY_JOURNALS = shellScript(import.meta.url, 'journal-functions.pl', 'copy-journals.pl');
export const WITHDRAW_JOURNALS = shellScript(import.meta.url, 'journal-functions.pl', 'withdraw-journals.pl');

export const LOAD = script('copy-functions.sh', 'load.sh');
export const CLONE_LIVE = script('copy-functions.sh', 'clone-live.sh');
export const RESTORE_VOLUMES = script('restore-volumes.sh');
export const SNAPSHOT = script('copy-functions.sh', 'snapshot.sh');
export const DROP = script('copy-functions.sh', 'drop.sh');
export const BEGIN_RECEIVE = script('copy-functions.sh', 'begin-receive.sh');
export const COMMIT_RECEIVE = script('copy-functions.sh', 'commit-receive.sh');
export const PREPARE_CHECK = script('copy-functions.sh', 'prepare-check.sh');
export const UNREADABLE = script('copy-functions.sh', 'unreadable-functions.sh', 'unreadable.sh');
export const FLATTEN = script('copy-functions.sh', 'flatten.sh');
export const TRIM = script('copy-functions.sh', 'trim.sh');
export const REMOVE_COPY = script('copy-functions.sh', 'remove-copy.sh');

export const MOUNT = BTRFS_FUNCTIONS + script('image-functions.sh', 'mount.sh');
export const COPY_POOL =
  BTRFS_FUNCTIONS +
  script('image-functions.sh', 'copy-functions.sh', 'unreadable-functions.sh', 'mount.sh', 'copy-pool.sh');
export const END_COPY_POOL = script('copy-functions.sh', 'end-copy-pool.sh');
export const CONVERT = BTRFS_FUNCTIONS + script('image-functions.sh', 'convert.sh');
export const MOUNT_EARLIER = script('image-functions.sh', 'mount-earlier.sh');

export const CREATE_LIVE = script('create-live.sh');
export const RECEIVER = script('receiver.sh');
export const SEND = script('send.sh');
export const DIFFERENCE = script('difference.sh');
export const DELETE_FILE = script('delete-file.sh');
export const USAGE = script('usage.sh');
export const UNMOUNT = script('unmount.sh');
export const LIST_EARLIER = script('list-earlier.sh');
export const FIND_DATA = script('find-data.sh');
export const HAS_VOLUME = script('has-volume.sh');
export const CREATE_VOLUME = script('create-volume.sh');
export const SET_ASIDE = script('set-aside.sh');
export const DELETE_FOLDER = script('delete-folder.sh');
export const EMPTY_FOLDER = script('empty-folder.sh');
export const UNPACK = script('unpack.sh');
export const HAS_ENTRY = script('has-entry.sh');
export const LIST_FILES = script('file-functions.sh', 'list-files.sh');
export const READ_FILE = script('file-functions.sh', 'read-file.sh');
export const READ_FILES = script('file-functions.sh', 'read-files.sh');
export const DELETE_COPIED = script('file-functions.sh', 'delete-copied.sh');
export const STAGE_FILE = script('file-functions.sh', 'stage-file.sh');
export const PLACE_FILE = script('file-functions.sh', 'place-file.sh');
export const DISCARD_FILE = script('file-functions.sh', 'discard-file.sh');
export const PACK = script('pack.sh');
export const FINGERPRINT = script('fingerprint.sh');
export const NESTED = script('nested.sh');
export const UNREADABLE_IN = script('unreadable-functions.sh', 'unreadable-in.sh');
export const MEND = script('mend.sh');
export const SIZE = script('size.sh');
