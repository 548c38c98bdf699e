/** The texts that the terminal and the page show with the recovery key. */

export const ROTATION_EFFECT =
  'Each backup begins anew in a subfolder, and needs room for a second full copy. Its earlier generations stay until you delete them, and only the old recovery key opens them, so keep that too.';

/** The instructions for restoring with restic alone, which are printed with the recovery key. */
export const PLAIN_RESTIC: readonly string[] = [
  "To get your apps' files on any computer, without a mesh, install restic 0.14 or later and run:",
  '  restic --no-lock -r BACKUP_FOLDER/restic/volumes snapshots',
  '  restic --no-lock -r BACKUP_FOLDER/restic/volumes restore ID --target NEW_FOLDER',
  'The password is the first 64 digits of this key, in lower case, with or without the dashes.',
  'Host paths are in restic/host-paths. For a remote target, BACKUP_FOLDER is its address as restic writes it,',
  'such as s3:https://HOST/BUCKET/FOLDER, sftp:USER@HOST:FOLDER or rclone:REMOTE:FOLDER.',
];
