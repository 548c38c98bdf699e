import type { PendingBoard } from '#agent/features/cluster/discovery/public/pending-board.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import type { AgentView, RaftView, SandboxView } from './agent-views.ts';
import type { FederatedMesh } from './federated.ts';
import type { Verdict } from './verdict.ts';

/** What `robonet status --json` shows. */
export type StatusAnswer = StatusView &
  Verdict & {
    /** This node's Raft state, or null if it has no mesh. */
    readonly raft: RaftView | null;
    readonly sandbox: SandboxView;
    readonly agent: AgentView;
    readonly federated?: readonly FederatedMesh[];
    /** The discovered machines that have not asked to join. Empty unless this node is a member. */
    readonly pending: readonly PendingBoard[];
  };
