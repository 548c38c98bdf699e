/** Phrases that commands, sentences and the panel share. */
import { counted } from '#agent/platform/contract/answers.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { ObjectInfo } from './object-info.ts';

export type StoreStatus = OutputOf<Api['objects.status']>;
type NodeStatus = StoreStatus['nodes'][number];

export const STATE_WORDS: Readonly<Record<NodeStatus['state'], string>> = {
  ok: 'ok',
  full: 'full',
  overfull: 'full, moving data away',
  budget: 'daily write budget used',
  'read-only': 'read-only',
  draining: 'draining',
  offline: 'offline',
};

export function redundancy({ copies, copiesWanted }: Pick<ObjectInfo, 'copies' | 'copiesWanted'>): string {
  if (copies === 0) return 'unavailable';
  if (copies === 1) return '1 copy – at risk';
  return copies < copiesWanted ? `${copies} of ${copiesWanted} copies` : `${copies} copies`;
}

export function guarantee(copies: number): string {
  if (copies === 0) return 'a part has no reachable copy';
  return copies === 1
    ? 'it is lost if one disk fails'
    : `it survives the loss of ${copies === 2 ? 'one node' : `any ${copies - 1} nodes`}`;
}

export function summary({
  objects,
  bytes,
  copiesWanted,
  degraded,
  unavailable,
  complete,
}: Omit<StoreStatus, 'oldVersions' | 'purged' | 'uploads'>): string {
  const size = `${counted(objects, 'object')}, ${formatBytes(bytes)}`;
  if (!complete) return `at least ${size}; the index is being rebuilt`;
  if (unavailable > 0) return `${size}; ${counted(unavailable, 'version')} cannot be read`;
  if (degraded > 0) return `${size}; some files have fewer than ${copiesWanted} copies`;
  return `${size}, ${redundancy({ copies: copiesWanted, copiesWanted })}`;
}

export function refusalOfWrites({ copiesNow, copiesWanted, complete }: StoreStatus): string | undefined {
  if (!complete) return 'refused: this node is rebuilding its index';
  return copiesNow < Math.min(2, copiesWanted) ? `refused: ${counted(copiesNow, 'node')} can take them` : undefined;
}

export function repairState({ settled, pendingBytes, waitingFor }: StoreStatus): string {
  if (settled) return 'idle';
  const left = pendingBytes > 0 ? `${formatBytes(pendingBytes)} left to copy` : 'checking';
  return waitingFor.length > 0 ? `${left}; waiting for ${waitingFor.join(', ')} to return first` : left;
}
