import { formatBytes } from '#core/terminal/size.ts';
import type { Progress } from './public/schemas.ts';

export function describeMove({ to, step, bytes, copiedBytes, failure }: Progress): string {
  if (step === 'cleaning')
    return `the data has moved to ${to}, and its old copy ${failure === null ? 'is being deleted' : `stays: ${failure}`}`;
  if (failure !== null) return `the move to ${to} has stopped: ${failure}`;
  if (step === 'switching') return `apps and files are paused while the last changes move to ${to}`;
  return `copying to ${to}: ${formatBytes(copiedBytes)} of ${formatBytes(bytes)}`;
}
