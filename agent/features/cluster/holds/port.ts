/** The port to the locks with which programs on this machine ask not to be interrupted. */
import type { Port } from '#agent/platform/machine/machine.ts';
import { CONTAINER_LOCKS } from '#agent/platform/workloads/container-locks.ts';
import { MINUTE } from '#core/time/time.ts';
import type { Hold } from './hold.ts';
import { readInhibitors } from './inhibitors.ts';
import { LockFiles } from './lock-files.ts';

export interface Locks {
  /** Returns the holds from balena-style lock files in the apps' containers. Starts no process. */
  ofContainers(): readonly Hold[];
  /** The inhibitor locks of systemd-logind that block a shutdown. */
  ofHost(): Promise<readonly Hold[]>;
}

export const LOCKS: Port<Locks> = {
  name: "the machine's locks",
  deadlines: { ofHost: MINUTE },
  linux: () => {
    const files = new LockFiles(CONTAINER_LOCKS);
    return { ofContainers: () => files.read(), ofHost: readInhibitors };
  },
};
