/** The strict sandbox adds to the task sandbox: no network, no view of the machine's files but the system's programs, and a CPU quota. */
import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { grantedGroups } from '../accounts.ts';
import { refusalOf } from '../group-places.ts';
import { type Confined, PATH } from '../sandbox.ts';

/** The system paths that are mounted read-only in the strict sandbox, if they exist. */
export const SYSTEM_PATHS = [
  '/usr',
  '/bin',
  '/sbin',
  '/lib',
  '/lib64',
  '/etc/alternatives',
  '/etc/ld.so.cache',
  '/etc/localtime',
] as const;
export const SCRATCH = '/scratch';
export const ENVIRONMENT = { PATH, LANG: 'C.UTF-8', HOME: SCRATCH, TMPDIR: SCRATCH } as const;
export const UNIT_PREFIX = 'robonet-plugin';

export interface Mount {
  readonly from: string;
  readonly to: string;
  readonly isWritable?: boolean;
}

export interface StrictCommand {
  /** Commands with the same owner get the same user, so that they can share a writable mount. */
  readonly owner: string;
  readonly command: readonly string[];
  readonly workdir: string;
  readonly mounts: readonly Mount[];
  /** The paths of this machine that the command may read. Missing ones are skipped. */
  readonly read: readonly string[];
  readonly devices: readonly string[];
  readonly mayWriteDevices: boolean;
  /** Size of the private tmpfs; 0 for none. */
  readonly scratchBytes: number;
  readonly memoryBytes: number;
  /**
   * True if the command sets RLIMIT_DATA itself. Otherwise `memoryBytes` becomes that limit on a machine without a
   * memory controller.
   */
  readonly limitsOwnData: boolean;
  readonly fileBytes: number;
  /** The CPU quota in percent of one core. Null means no quota until `limitCpu` is called. */
  readonly cpuPercent: number | null;
  /** The most processes and threads that the command may have. */
  readonly tasks: number;
  /** Time between SIGTERM and SIGKILL. */
  readonly graceMs: number;
}

export interface StrictlyConfined extends Confined {
  limitCpu(percent: number): Promise<void>;
}

export type StrictSandbox = (command: StrictCommand) => StrictlyConfined;

export function ownerDigest({ owner }: StrictCommand): Buffer {
  return createHash('sha256').update(owner).digest();
}

/** The groups that open the granted devices and files, such as `dialout` and `adm`. Never root's group. */
export function groupsOf({ devices, read }: StrictCommand): readonly number[] {
  const groups = new Set(grantedGroups({ devices }));
  for (const path of read)
    refusalOf(() => {
      const { gid, mode } = statSync(path);
      if (gid !== 0 && (mode & 0o044) === 0o040) groups.add(gid);
    });
  return [...groups];
}
