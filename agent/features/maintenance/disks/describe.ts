import { formatBytes } from '#core/terminal/size.ts';
import type { Device, NodeDisks, Progress } from './public/schemas.ts';
import { isMounted, isSystemDisk } from './public/use-disk.ts';

export function describeMove({ to, step, bytes, copiedBytes, failure }: Progress): string {
  if (step === 'cleaning')
    return `the data has moved to ${to}, and its old copy ${failure === null ? 'is being deleted' : `stays: ${failure}`}`;
  if (failure !== null) return `the move to ${to} has stopped: ${failure}`;
  if (step === 'switching') return `apps and files are paused while the last changes move to ${to}`;
  return `copying to ${to}: ${formatBytes(copiedBytes)} of ${formatBytes(bytes)}`;
}

export function roleOf(report: NodeDisks, disk: Device): 'data' | 'system' | 'mounted' | 'unused' {
  const isData = disk.contents.some(
    ({ uuid, mountedAt }) =>
      (uuid !== null && uuid === report.uuid) || (mountedAt !== null && mountedAt === report.path),
  );
  if (isData) return 'data';
  if (isSystemDisk(disk)) return 'system';
  return isMounted(disk) ? 'mounted' : 'unused';
}
