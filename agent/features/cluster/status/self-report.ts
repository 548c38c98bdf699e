/** This node's role in consensus, and the sandboxes that it offers. Pure. */
import type { Mechanism, MissingMechanism } from '#agent/platform/sandbox/strict/mechanism.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import type { RaftView, SandboxView } from './public/agent-views.ts';
import type { StatusView } from '#mesh/node/state/views.ts';

export function sandboxOf(mechanism: Mechanism | MissingMechanism): SandboxView {
  if (mechanism.kind === 'none') return { available: false, walls: [], reason: mechanism.why };
  return { available: true, walls: [mechanism.kind], reason: null };
}

/** Returns this node's Raft role, term and lease, or null if it belongs to no mesh. */
export function raftOf(
  { mesh, self }: Pick<StatusView, 'mesh' | 'self'>,
  lease: { readonly leftMs: Millis; readonly wall: Millis } | null = null,
): RaftView | null {
  if (mesh === null) return null;
  const role = self.leader ? 'leader' : self.voter ? 'follower' : 'learner';
  const ends = lease !== null && lease.leftMs > 0 && lease.leftMs < NEVER;
  return {
    role,
    term: mesh.term,
    commitIndex: mesh.commitIndex,
    lease: ends ? Math.floor(lease.wall + lease.leftMs) : null,
  };
}
