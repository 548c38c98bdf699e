import { describePaths } from '#agent/features/deploy/volumes/public/describe-paths.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { DiskMoveLoss, Progress } from './public/schemas.ts';

export function describeMove({ to, step, bytes, copiedBytes, failure }: Progress): string {
  if (step === 'cleaning')
    return `the data has moved to ${to}, and its old copy ${failure === null ? 'is being deleted' : `stays: ${failure}`}`;
  if (failure !== null) return `the move to ${to} has stopped: ${failure}`;
  if (step === 'switching') return `apps and files are paused while the last changes move to ${to}`;
  return `copying to ${to}: ${formatBytes(copiedBytes)} of ${formatBytes(bytes)}`;
}

/**
 * Describes what a move could not read from the old disk. `list` is the text for the affected names; by default it has
 * the first few.
 */
export function describeLoss(
  { kind, service = '', names, count }: DiskMoveLoss,
  list = describePaths(names, count),
): string {
  const outcomes: Record<DiskMoveLoss['kind'], string> = {
    file: `no other copy had these files of ${service}, in which zeros now stand for the unreadable parts: ${list}`,
    salvaged: `these snapshots of ${service} lack a file, and have an empty NAME.unreadable in its place: ${list}`,
    'left-out': `these snapshots of ${service} are gone from this node: ${list}`,
    object: `no reachable node has an intact copy of these stored files, or of their old versions: ${list}`,
    images: 'its container images were left behind, and are fetched again',
  };
  return `the old disk had bad blocks: ${outcomes[kind]}`;
}

/** Describes a loss like `describeLoss`, but with all the recorded names. */
export function describeLossFully(loss: DiskMoveLoss): string {
  const others = loss.count - loss.names.length;
  return describeLoss(loss, loss.names.join(', ') + (others > 0 ? ` and ${String(others)} more` : ''));
}
