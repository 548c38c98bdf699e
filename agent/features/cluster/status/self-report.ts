/** This node's role in consensus, and the sandboxes that it offers. Pure. */
import { type Millis, NEVER } from '#core/time/time.ts';
import type { RaftView, SandboxView } from './public/agent-views.ts';
import type { StatusView } from '#mesh/node/state/views.ts';

/** This release runs no plugins, and says so rather than leave the question open. */
export const SANDBOX: SandboxView = { available: false, walls: [], reason: 'this release runs no plugins' };

/** Null for a node that belongs to no mesh. */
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
