/** What the status feature offers to clients and other features. */
import * as z from 'zod';
import { EVENTS_MAX } from '#agent/api/limits.ts';
import type { PendingBoard } from '#agent/features/discovery/contract.ts';
import type { DoctorReport } from '#agent/features/status/doctor/report.ts';
import type { Contract } from '#agent/platform/contract.ts';
import type { OverviewItem, Problem } from '#agent/platform/feature.ts';
import { address, nothing } from '#agent/platform/inputs.ts';
import type { HealReport } from '#mesh/node/log/heal-report.ts';
import type { EventRecord, StatusView } from '#mesh/node/state/views.ts';
import type { RaftView, SandboxView } from './self-report.ts';

/** What is true of the agent process itself. */
export interface AgentView {
  readonly version: string;
  readonly build: string;
  readonly pid: number;
  readonly uptimeMs: number;
  readonly port: number;
  readonly stateDirectory: string;
  readonly configuration: string | null;
  readonly interfaces: readonly { readonly name: string; readonly used: boolean; readonly text: string }[];
  readonly rssBytes: number;
}

/** What `robonet status --json` shows. */
export type StatusAnswer = StatusView & {
  /** Null without a mesh. */
  readonly raft: RaftView | null;
  readonly sandbox: SandboxView;
  readonly agent: AgentView;
  /** Of members only. */
  readonly pending: readonly PendingBoard[];
  readonly problems: readonly Problem[];
};

export const contract = {
  api: {
    status: {
      summary: 'This node, its mesh and current problems.',
      role: 'viewer',
      risk: 'read',
      input: nothing,
      output: z.custom<StatusAnswer>(),
    },
    'status.overview': {
      summary: 'Mesh-wide figures, such as running tasks and firing alerts.',
      role: 'viewer',
      risk: 'read',
      input: nothing,
      output: z.custom<readonly OverviewItem[]>(),
    },
    events: {
      summary: 'The latest events, newest first.',
      role: 'viewer',
      risk: 'read',
      input: z.strictObject({ limit: z.int().min(1).max(EVENTS_MAX) }),
      output: z.custom<readonly EventRecord[]>(),
    },
    'heal-report': {
      summary: 'What each side did during the last network partition.',
      role: 'viewer',
      risk: 'read',
      input: nothing,
      output: z.custom<{ readonly report: HealReport | null }>(),
    },
    doctor: {
      summary: 'Diagnose network, discovery and disk problems.',
      role: 'viewer',
      risk: 'read',
      input: z.strictObject({ peers: z.array(address).max(64) }),
      output: z.custom<DoctorReport>(),
    },
  },
  events: {
    DRAINING: 'a node is being taken out of service and still holds something that others need: do not unplug it yet',
    DRAINED: 'a node is out of service and safe to unplug',
    UNPLUGGED_EARLY: 'a node went off before it was safe to unplug; the event names the tasks that were put at risk',
    JOINING: 'this node looks for a member of the mesh it was told to join',
    RIGHTS_SUSPENDED: 'a member has lost its rights from admission until the owner confirms or settles it',
    TRUST_FROZEN: 'a member used an incarnation twice; it earns nothing until the owner settles it with `robonet identity settle NAME --restored`',
    SKILLS_UNTOLD: 'this node has more skills, folders and labels than it can tell the others; `robonet status` names those that are left out',
    NODE_DOWN: 'a member does not answer any more',
    NODE_UNSTABLE: 'a member comes and goes: a bad cable, poor reception, too little power',
    NODE_NOT_REACHED: 'a member is there, but this node cannot open a connection to it; `robonet doctor` names what is blocked',
    NODE_SUSPECT: 'a member has fallen silent and is being asked',
    ISOLATED: 'none of the other members can be reached from here',
    UNJOINED: 'this node belongs to no mesh',
    WAITING_FOR_APPROVAL: 'this node stands in the lobby of a mesh until a person approves it',
    REQUESTS_WAITING: 'machines wait for a person to compare their fingerprint and approve them',
    REFUSED: 'the mesh has turned this node away',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract.ts' {
  interface Contracts {
    status: typeof contract;
  }
}
