/** Machines that advertise themselves but have not joined. */
import type { AdmissionRequest } from '#mesh/node/state/views.ts';
import type { PendingBoard } from './public/pending-board.ts';
import type { AgentSighting } from './public/discovery.ts';

const MEBIBYTE = 1024 ** 2;

/**
 * Returns the discovered machines that advertise that they cannot join, except those that have an admission request at
 * this node.
 */
export function boardsThatWait(
  agents: readonly AgentSighting[],
  requests: readonly AdmissionRequest[],
): readonly PendingBoard[] {
  return agents.flatMap(({ properties, address }) => {
    const { fingerprint, name, pending } = properties;
    if (pending === null || requests.some((request) => request.fingerprint === fingerprint)) return [];
    const { reason, model, memoryMebibytes, mac } = pending;
    return [
      {
        fingerprint,
        name,
        address,
        reason,
        model,
        memoryBytes: memoryMebibytes === null ? null : memoryMebibytes * MEBIBYTE,
        mac,
      },
    ];
  });
}
