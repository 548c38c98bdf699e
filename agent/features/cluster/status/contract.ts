/** What the status feature offers to clients and other features. */
import * as z from 'zod';
import { EVENTS_MAX } from '#agent/api/limits.ts';
import type { StatusAnswer } from './public/status-answer.ts';
import type { DoctorReport, Finding } from './doctor/report.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import type { OverviewItem } from '#agent/platform/feature.ts';
import { consequenceSchema } from '#agent/platform/health/consequence.ts';
import { address, nothing, nodeReference, skipRemote } from '#agent/platform/contract/inputs.ts';
import type { HealReport } from '#mesh/node/log/heal-report.ts';
import type { EventRecord } from '#mesh/node/state/views.ts';
import type { MaxAge } from './health-checks.ts';
import { type HealthReport, healthReport, expectedAbsences } from './public/report.ts';
import { publicProbes } from './public/public-probes.ts';
import type { Check, ListedObligation, Located } from './public/verdict.ts';
import { DAY } from '#core/time/time.ts';
import { dependantList } from '#agent/platform/authority/dependants.ts';
import type { Availability } from '#agent/platform/inventory/item.ts';
import { nodeEdit } from '#agent/platform/inventory/node-edit.ts';

/** The mesh-wide list of problems, for other features. */
export interface HealthInterface {
  ownReport(): HealthReport;
  /** Returns the IDs of the nodes whose absence is not a problem yet. */
  excused(): ReadonlySet<string>;
  /** Fetches new health reports from the nodes whose last report is too old. */
  refresh(maxAge: MaxAge): Promise<void>;
  /** Returns the mesh's problems from the last health reports. `checks` is keyed by node ID. */
  current(): { readonly checks: ReadonlyMap<string, Check>; readonly problems: readonly Located[] };
  /**
   * Returns the obligations as in the last `status`, if that was recent. Otherwise waits at most half a second for the
   * nodes.
   */
  obligations(): Promise<readonly ListedObligation[]>;
  /** Queries the nodes' clocks, and returns the wall time by their majority, for a date that other nodes will check. */
  agreedWall(): Promise<number>;
}

const change = nodeEdit.shape.change.unwrap();
const consequences = z.array(consequenceSchema).readonly();

export const contract = {
  rpc: {
    'status.own-consequences': {
      summary: 'What this node knows to depend on itself.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({ change, alsoOff: z.array(z.string()).readonly().optional() }),
      output: consequences,
    },
    'status.probe-public': {
      summary: "What answers at the mesh's public addresses, from this node's network.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: publicProbes,
    },
    'status.report': {
      summary: "This node's problems and clock.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({
        bytesMax: z.int().min(0),
        meshUptimeMs: z.number(),
        knownCodes: z.array(z.string()).optional(),
      }),
      output: healthReport,
    },
  },
  api: {
    status: {
      summary: 'This node, its mesh and the problems known here. It asks no other node.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.custom<StatusAnswer>(),
    },
    'status.checked': {
      summary: 'The same as `status`, after asking every member for its problems. Takes up to three seconds.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ skipRemote }),
      output: z.custom<StatusAnswer>(),
    },
    'status.accept': {
      summary: 'Stop reporting the risks that the problems with this code name now, or report them again.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'change whether the risk {code} is accepted',
      input: z.strictObject({
        code: z.string().regex(/^[\w-]{1,64}$/, { error: 'expected a code such as BACKUP_MISSING' }),
        undo: z.boolean().default(false),
        dryRun: z.boolean().default(false),
      }),
      output: z.object({
        code: z.string(),
        texts: z.array(z.string()).describe('of the accepted problems'),
        request: z.string().nullable(),
      }),
    },
    'status.allow-absence': {
      summary: 'Report a node as offline only after this time. 0 reports it at once again.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'change how long {node} may be away',
      input: z.strictObject({
        node: nodeReference,
        forMs: z
          .int()
          .min(0)
          .max(366 * DAY, { error: 'expected at most 366 days' }),
        dryRun: z.boolean().default(false),
      }),
      output: z.object({ node: z.string(), request: z.string().nullable() }),
    },
    'status.absences': {
      summary: 'The nodes that may be away, and for how long they have been.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: expectedAbsences,
    },
    'status.difference': {
      summary: 'What a change of nodes would do to where apps run, who votes, what fails over and what is backed up.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        nodes: z.array(nodeEdit).max(1_000).readonly(),
        adopts: z.boolean().default(false).describe("you take over what would end with a node's rights"),
      }),
      output: z.object({
        consequences: consequences.describe('worst first'),
        dependants: dependantList.describe("what else ends with a node's rights, and the keys to replace"),
        adopted: dependantList.describe('what you can take over, with `adopts`'),
      }),
    },
    'status.consequences': {
      summary: 'What depends on a node, and what happens to it after a change to that node. Worst first.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        node: nodeReference,
        change,
        alsoOff: z.array(nodeReference).optional().describe('the nodes that go off with it'),
      }),
      output: consequences,
    },
    'status.features': {
      summary: 'The features that run on this node or have data in the replicated store.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.array(z.string()).readonly(),
    },
    'status.overview': {
      summary: 'Mesh-wide figures, such as running tasks and firing alerts.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.custom<readonly OverviewItem[]>(),
    },
    'status.availability': {
      summary: 'For each service, the nodes whose failure it would survive now.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.custom<readonly Availability[]>(),
    },
    events: {
      summary: 'The latest events, newest first.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ limit: z.int().min(1).max(EVENTS_MAX).default(50) }),
      output: z.custom<readonly EventRecord[]>(),
    },
    'heal-report': {
      summary: 'What each side did during the last network partition.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.custom<{ readonly report: HealReport | null }>(),
    },
    'status.public-addresses': {
      summary: "Check the mesh's public addresses, as `doctor` does. Takes up to 15 seconds.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.custom<readonly Finding[]>(),
    },
    doctor: {
      summary: 'Diagnose network, discovery and disk problems.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ peers: z.array(address).max(64).default([]) }),
      output: z.custom<DoctorReport>(),
    },
  },
  events: {
    FEATURE_FAILED:
      'a feature did not start on a node; it is retried, and the node takes no work of that kind meanwhile',
    BACKGROUND_FAILING: 'background work on a node keeps failing; the problem clears when it works again',
    BACKGROUND_STUCK: 'a round of background work on a node has not returned; the problem clears when it does',
    OBLIGATION_PENDING: 'something that you asked for, such as a running app, is not true yet and still has time',
    OBLIGATION_OVERDUE: 'something that you asked for has not become true by its deadline',
    OBLIGATION_UNKNOWN: 'the responsible node has not recently confirmed something that you asked for',
    SECRET_REVEALED: 'a call returned a key or a secret',
    METHOD_CALLED: 'somebody asked for a change or an export; the request may have failed',
    CHECK_FAILED: 'a feature could not check its own health',
    AGENT_TOO_OLD: 'a member runs a release that is too old to work beside this one',
    HEALTH_UNKNOWN: 'a member is online, but did not report its problems: it is frozen or unreachable from here',
    PROBLEMS_OMITTED: 'a member has more problems than fit in its report; `robonet status` on it lists all',
    CLOCK_WRONG: "a node's clock is not set, or is more than two minutes from the clocks of the other nodes",
    DRAINING: 'a node is draining and still holds work or data; do not unplug it yet',
    DRAINED: 'a node is drained',
    UNPLUGGED_EARLY: 'a node went offline before it was drained; the event lists the affected tasks',
    JOINING: 'this node is looking for a member of the mesh it is joining',
    RIGHTS_SUSPENDED:
      "a member's rights from admission are suspended until the owner confirms it or resolves its conflict",
    TRUST_FROZEN:
      'a member reused an incarnation number; its trust is frozen until you run `robonet identity settle NAME --restored`',
    SKILLS_UNTOLD:
      'this node has more skills, folders and labels than it can advertise; `robonet status` lists the omitted ones',
    NODE_DOWN: 'a member is offline',
    NODE_UNSTABLE: 'a member is flapping; check its cable, Wi-Fi signal and power supply',
    VOTER_OFTEN_OFF: 'a voter is often offline; the class edge moves its vote to a node that stays on',
    NODE_NOT_REACHED: 'a member is online, but this node cannot connect to it; `robonet doctor` shows what is blocked',
    NODE_SUSPECT: 'a member has stopped responding and is being probed',
    LOG_BEHIND: 'voters left while a node was offline, so it receives no changes until you run `robonet voters follow`',
    ISOLATED:
      'no other member is reachable from this node; only if they are lost for good, run `robonet node take-over NODE` for one that ran apps, or else `robonet voters repair`',
    UNJOINED: 'this node belongs to no mesh',
    WAITING_FOR_APPROVAL: 'this node is waiting for approval to join a mesh',
    REQUESTS_WAITING: 'machines are waiting for you to compare their fingerprints and approve them',
    REFUSED: 'the mesh refuses this node: it was denied, removed or banned, or its key or identity is no longer valid',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    status: typeof contract;
  }
  interface Provided {
    status: HealthInterface;
  }
}
