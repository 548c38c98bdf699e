/** The paths of the agent's files on a node. The systemd units and the documentation must match them. */

export const STATE_DIRECTORY = '/var/lib/robonet';
export const RUN_DIRECTORY = '/run/robonet';
export const CONFIG_DIRECTORY = '/etc/robonet';
/** The records of live folders, and the script that blocks them at boot and returns their files at an uninstall. */
export const LIVE_FOLDERS_DIRECTORY = '/var/lib/robonet-folders';

export const SOCKET_NAME = 'agent.sock';
export const UNIT_NAME = 'robonet.service';
export const UNIT_PATH = '/etc/systemd/system/robonet.service';
/**
 * The path of the seed file. The system image mounts its FAT partition, which any computer can read, at /boot/firmware.
 */
export const SEED_PATH = '/boot/firmware/robonet.yaml';
