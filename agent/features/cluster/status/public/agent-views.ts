/** The part of this node in the mesh's log. */
export interface RaftView {
  /** This node's Raft role. A `learner` follows the mesh log without a vote. */
  readonly role: 'leader' | 'follower' | 'learner';
  readonly term: number;
  readonly commitIndex: number;
  /** When the leader's lease ends, by this node's wall clock; null where this node holds none. A mesh with one voter needs none. */
  readonly lease: number | null;
}

/** The sandbox for plugins. */
export interface SandboxView {
  readonly available: boolean;
  /** The sandbox mechanisms that are available, such as `systemd`. */
  readonly walls: readonly string[];
  /** Why no sandbox is available, or null if there is a sandbox. */
  readonly reason: string | null;
}
