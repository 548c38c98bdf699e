/** This node's role in consensus, and the sandboxes that it offers. Pure. */
import { type Millis, NEVER } from '#core/time/time.ts';
import type { StatusView } from '#mesh/node/state/views.ts';

/** The part of this node in the mesh's log. */
export interface RaftView {
  /** `learner`: follows the log without a vote. */
  readonly role: 'leader' | 'follower' | 'learner';
  readonly term: number;
  readonly commitIndex: number;
  /** When the leader's lease ends, by this node's wall clock; null where this node holds none. A mesh with one voter needs none. */
  readonly lease: number | null;
}

/** Walls between a plugin and this machine. */
export interface SandboxView {
  readonly available: boolean;
  /** Names of the walls that work here. */
  readonly walls: readonly string[];
  /** Why there is none; null where there is one. */
  readonly reason: string | null;
}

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
