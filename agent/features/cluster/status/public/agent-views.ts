import type { JsonOf } from '#agent/platform/documents/shared.ts';
import type { agent, raft, sandbox } from './outputs.ts';

/** The part of this node in the mesh's log. */
export type RaftView = JsonOf<typeof raft>;

/** The sandbox for plugins. */
export type SandboxView = JsonOf<typeof sandbox>;

/** What is true of the agent process itself. */
export type AgentView = JsonOf<typeof agent>;
