/** The port to the locks with which programs on this machine ask not to be interrupted. */
import { join } from 'node:path';
import type { Port } from '#agent/platform/machine/machine.ts';
import { CONTAINER_LOCKS, CONTAINER_TMP, MOUNT_POINT } from '#agent/platform/workloads/container-locks.ts';
import { rootShells } from '#agent/platform/workloads/root-shell.ts';
import { MINUTE } from '#core/time/time.ts';
import type { Hold } from './hold.ts';
import { readInhibitors } from './inhibitors.ts';
import { LockFiles } from './lock-files.ts';

/** Creates the link $2 in a mounted /tmp. Meanwhile the container may have ended, or have created that path itself. */
const LINK = '! mountpoint -q "${2%/*}" || ln -sT "$1" "$2" || [ -e "$2" ]';

export interface Locks {
  /** Returns the holds from balena-style lock files in the apps' containers. Starts no process. */
  ofContainers(): readonly Hold[];
  /** Creates the links to the lock folder again in each container whose /tmp was emptied. */
  restoreLinks(): Promise<void>;
  /** The inhibitor locks of systemd-logind that block a shutdown. */
  ofHost(): Promise<readonly Hold[]>;
}

export const LOCKS: Port<Locks> = {
  name: "the machine's locks",
  deadlines: { ofHost: MINUTE, restoreLinks: MINUTE },
  linux: ({ runDirectory }) => {
    const memory = join(runDirectory, 'kernel-locks.json');
    const files = new LockFiles({ locks: CONTAINER_LOCKS, tmp: CONTAINER_TMP, memory });
    return {
      ofContainers: () => files.read(),
      async restoreLinks() {
        for (const path of files.missingLinks()) await rootShells.run(['sh', '-c', LINK, 'sh', MOUNT_POINT, path]);
      },
      ofHost: readInhibitors,
    };
  },
};
