import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { parseSnapshot } from './snapshot-id.ts';

/** Names a snapshot by its time, or by its ID if that holds no valid time. */
export function describeSnapshot(id: string): string {
  const { at } = parseSnapshot(id);
  const isValid = !Number.isNaN(new Date(at).getTime());
  return isValid ? `the snapshot of ${formatTimestamp(at)}` : `the snapshot ${id}`;
}
