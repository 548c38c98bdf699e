/** The problems of the file systems that hold data. Pure. */
import { type Filesystem, percentUsed } from '#agent/lib/facts/filesystems.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { type Advice, adviceOf, inTerminal } from '#core/errors/advice.ts';
import { formatBytes } from '#core/terminal/size.ts';

const FULL_PERCENT = 95;
const CRITICAL_PERCENT = 99;

/**
 * Returns the problems of one file system. For the file system with the agent's state, free space and writability are
 * left out, because they are reported as conditions of the node.
 */
export function diskProblems({ mount, holdsState, turnedReadOnly, usage }: Filesystem): readonly Problem[] {
  const problem = (code: string, severity: Problem['severity'], text: string, next: Advice | string): Problem[] => [
    { code, severity, subject: mount, text, ...adviceOf(next) },
  ];
  if (turnedReadOnly && !holdsState)
    return problem(
      'DISK_READ_ONLY',
      'critical',
      `${mount} has turned read-only`,
      'Read `dmesg`, check the cable, then unmount it and run `fsck`.',
    );
  if (usage === 'pending') return [];
  if (usage === 'denied') {
    const next = inTerminal(
      'Mount it under /mnt or /srv, or let others pass through the folders above it with `sudo chmod o+x FOLDER`.',
    );
    return problem(
      'DISK_UNWATCHED',
      'notice',
      `the free space of ${mount} is unknown: the agent may not enter a folder above it`,
      next,
    );
  }
  if (typeof usage === 'string') {
    const text = usage === 'hung' ? `the mount ${mount} does not respond` : `the mount ${mount} cannot be read`;
    return problem(
      'DISK_UNAVAILABLE',
      'warning',
      text,
      inTerminal('Check its server or cable, or detach it with `sudo umount -l`.'),
    );
  }
  const { space, inodes } = percentUsed(usage);
  if (space >= FULL_PERCENT && !holdsState)
    return problem(
      'DISK_FULL',
      'warning',
      `${mount} is ${String(Math.floor(space))} % full (${formatBytes(usage.freeBytes)} free)`,
      'Delete or move files.',
    );
  if (inodes < FULL_PERCENT) return [];
  const text = `${mount} has used ${String(Math.floor(inodes))} % of its inodes; without one, no file can be created`;
  return problem(
    'DISK_FULL',
    holdsState && inodes >= CRITICAL_PERCENT ? 'critical' : 'warning',
    text,
    inTerminal('Delete small files; `sudo du --inodes -x` finds them.'),
  );
}
