import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { includeUnverified, keepData, revertReportSchema } from '#agent/platform/contract/revert.ts';
import type { Ordered } from '#mesh/node/state/views.ts';
import {
  activityEntrySchema,
  findingSchema,
  historySchema,
  type Mode,
  modeSchema,
  reportSchema,
  type Stage,
  stageSchema,
  summarySchema,
} from './model.ts';

export const peerViewSchema = z.strictObject({
  aid: z.string(),
  name: z.string(),
  stage: stageSchema.describe('in force on this node'),
  withheld: z
    .enum(['observe', 'console', 'quorum', 'voters'])
    .nullable()
    .describe('the safeguard that prevents a quarantine'),
  finding: findingSchema.nullable(),
  messages: z
    .strictObject({ seen: z.number(), usualMax: z.number(), learningMinutesLeft: z.number() })
    .describe('control messages in the last 5 s'),
  reports: z.array(
    z.strictObject({
      observer: z.string(),
      stage: stageSchema,
      finding: findingSchema.nullable(),
      signed: z
        .strictObject({ body: z.string(), signature: z.string() })
        .nullable()
        .describe("in hexadecimal; null for this node's own report, and in a drill"),
    }),
  ),
  quorum: z.strictObject({ needed: z.number(), observers: z.array(z.string()) }),
  weight: z.number().describe('of its own reports about others, from 0 to 1; starts at 0.5'),
  next: z.string(),
  undo: z.string().nullable(),
  history: historySchema,
  notices: z.array(z.string()).describe('what it did in the last day that is new for it'),
  activity: z
    .array(activityEntrySchema.extend({ on: z.array(z.string()).describe('the nodes that saw it') }))
    .describe('oldest first; `sentinel explain` asks all nodes, `sentinel status` only this one'),
  unanswered: z.array(z.string()).optional().describe('the nodes whose part of `activity` is missing'),
});
export type PeerView = z.infer<typeof peerViewSchema>;

export const statusSchema = z.strictObject({
  mode: modeSchema,
  doubt: z.string().nullable().describe('why this node distrusts its own findings'),
  peers: z.array(peerViewSchema),
});
export type SentinelStatus = z.infer<typeof statusSchema>;

export const undoSchema = z.strictObject({
  aid: z.string(),
  name: z.string(),
  until: z.number().describe('the time from which the span was counted back'),
  connectedMs: z
    .number()
    .nullable()
    .describe('how long the answering node has been connected to the mesh, if that is less than the span'),
  reports: z.array(revertReportSchema),
  failures: z.array(
    z.strictObject({
      feature: z.string(),
      name: z.string().optional().describe('absent if the whole feature failed'),
      error: z.string(),
    }),
  ),
});
export type UndoResult = z.infer<typeof undoSchema>;

const target = z.strictObject({ node: nodeReference });
const ordered = z.custom<Ordered<null>>();

export const contract = {
  api: {
    'sentinel.status': {
      summary: "This node's judgement of every peer.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: statusSchema,
    },
    'sentinel.explain': {
      summary: 'The evidence about one peer.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: target,
      output: peerViewSchema,
    },
    'sentinel.release': {
      summary: 'Release a member on all nodes.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'release {node}',
      input: target,
      output: ordered,
    },
    'sentinel.release-local': {
      summary: 'Release a peer on this node only.',
      role: 'admin',
      risk: 'write',
      touches: { ownNode: 'release a peer' },
      safeguard: 'own-node',
      timeline: 'release {node} on this node',
      input: target,
      output: ordered,
    },
    'sentinel.undo': {
      summary: "Revert a node's changes from `sinceMs` before `until` (default: now) on.",
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'undo the changes of {node}',
      input: z.strictObject({
        node: nodeReference,
        sinceMs: z.number().positive(),
        until: z.number().optional(),
        dryRun: z.boolean().default(false),
        includeUnverified,
        keepData,
      }),
      output: undoSchema,
    },
    'sentinel.dependants': dependantsMethod,
    'sentinel.mode': {
      summary: 'Enforce, or only observe.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'set the mode of Sentinel to {mode}',
      input: z.strictObject({ mode: modeSchema }),
      output: ordered,
    },
  },
  rpc: {
    'sentinel.report': {
      summary: "The caller's signed report about a third member.",
      access: 'member',
      touches: 'unprotected',
      input: z.object({
        body: z.custom<Uint8Array>((value) => value instanceof Uint8Array),
        sig: z.custom<Uint8Array>((value) => value instanceof Uint8Array),
      }),
      output: z.null(),
    },
    'sentinel.drill-ready': {
      summary: 'Succeeds if this node tells the calls of a drill from an attack.',
      access: 'member',
      touches: 'unprotected',
      input: z.object({}),
      output: z.null(),
    },
    'sentinel.drill-report': {
      summary: "The caller's report about a member that runs a drill.",
      access: 'member',
      touches: 'unprotected',
      input: reportSchema,
      output: z.null(),
    },
    'sentinel.summary': {
      summary: "The caller's open notices and restrictions.",
      access: 'member',
      touches: 'unprotected',
      input: summarySchema,
      output: z.null(),
    },
    'sentinel.activity': {
      summary: 'What a member has asked of this node.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({ node: z.string() }),
      output: z.array(activityEntrySchema),
    },
  },
  events: {
    SENTINEL_NOTICE: 'a member did something that is new for it; it keeps its rights',
    SENTINEL_RESTRICTED: 'other members have quarantined or disconnected this node',
    SENTINEL_ALERT: 'a member behaves unusually; it keeps its rights',
    SENTINEL_QUARANTINE: 'a member gets no work, starts none and approves nothing; the operator can still reach it',
    SENTINEL_DISCONNECT: "a quorum of observers agreed to close a member's links for a time",
    SENTINEL_NORMAL: 'an alert or restriction has ended',
    SENTINEL_DRILL: 'a member has reached another stage in `robonet drill sentinel`; its record does not change',
    SENTINEL_UNDO: "`robonet sentinel undo` reverted a member's changes",
    SENTINEL_WITHHELD: 'a safeguard or the observe-only mode prevented a quarantine',
    SENTINEL_DOUBT: 'the network or this node is the likely cause, so no alert escalates',
    SENTINEL_REFUTED: "no quorum confirmed a member's accusation, and its reports lose weight",
  },
} as const satisfies Contract;

/** The facts that decide how far Sentinel would go against a node. */
export interface Conditions {
  readonly mode: Mode;
  /** The identity of the node that created the mesh; null if it is no longer a member. */
  readonly console: string | null;
  /** The names of the peers that this node restricts. */
  readonly restricted: readonly string[];
  /** The identities of the nodes whose reports count. `needed` of them must agree on a disconnect. */
  readonly observers: readonly string[];
  readonly needed: number;
}

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    sentinel: typeof contract;
  }
  interface Provided {
    sentinel: {
      conditions(): Conditions;
      /** The stage at which this node holds a peer because of a drill. */
      drillStageOf(node: string): Stage;
      /** Throws unless this node can be a drill's target. Returns the function that makes the drill's calls. */
      prepareDrill(): Promise<() => Promise<void>>;
    };
  }
}
