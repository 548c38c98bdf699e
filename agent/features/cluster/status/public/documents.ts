/** What the status commands print with `--json`, and what the API returns. */
import { remedySchema, terminalPassages } from '#agent/platform/health/remedy-schema.ts';
import { plainSchema } from './plain-schema.ts';
import * as z from 'zod';
import { barred, closed, mesh } from '#agent/platform/documents/mesh.ts';
import { node } from '#agent/platform/documents/node.ts';
import { defineOutputs } from '#agent/platform/documents/outputs.ts';
import { count, documentOf, fieldsOf, flag, name, text, wall } from '#agent/platform/documents/shared.ts';
import { overviewItem, serviceAvailability } from '#agent/platform/documents/status.ts';
import { command, pending, request } from '#agent/platform/documents/waiting.ts';
import { agent, doctorReport, raft, sandbox } from './outputs.ts';
import { OBLIGATION_STATES, expectedAbsences } from './report.ts';

const availability = z.array(serviceAvailability);

const deed = z.strictObject({
  what: text.describe('type of the log entry (`token`, `admit`, …) or command (`invite`, …)'),
  at: wall.describe('by the clock of the node that did it'),
  index: count.nullable().describe('log index'),
});

const nodeDeed = deed.extend({ node: name.describe('where') });

const strangers = z.strictObject({
  mac: text.nullable().describe("hardware address from this node's neighbour table"),
  addresses: z.array(text).describe('its source addresses, oldest first'),
  identities: count.describe('unknown identities that authenticated'),
  turnedAway: count.describe('refused attempts from that machine'),
  firstAt: wall,
  lastAt: wall,
});

const problem = z.strictObject({
  code: text,
  severity: z.enum(['notice', 'warning', 'critical']),
  text,
  next: text.describe('suggested fix'),
  plain: plainSchema.optional().describe("in the owner's words; that of a cause covers its consequences"),
  effects: text.optional().describe('what has stopped because of it, such as `notes is down`'),
  isUnreachable: z
    .boolean()
    .optional()
    .describe('`service`, or else `node`, cannot be reached, but may well be running'),
  isOutage: z.boolean().optional().describe('`service` is down'),
  node: name.nullable().describe('null unless it is on exactly one node'),
  nodes: z.array(name).describe('all nodes that have it; empty for the mesh as a whole'),
  cause: count.optional().describe('for a consequence, the index in `problems` of its root cause'),
  service: text.optional(),
  summary: text.optional().describe('the text without what differs between services'),
  remedies: z
    .array(remedySchema)
    .readonly()
    .optional()
    .describe('the commands in `next`, those that keep the most data first'),
  inTerminal: terminalPassages,
});

const obligation = z.strictObject({
  kind: text.describe('`serving`, `storing`, `copied`, `reachable`, `certified`, `backed-up` or `on-schedule`'),
  subject: text,
  service: text.nullable(),
  state: z.enum(OBLIGATION_STATES),
});

const unchecked = z.strictObject({
  node: name,
  reason: z.enum(['offline', 'asleep', 'drained', 'silent', 'refused', 'not-asked', 'other-site']),
});

export const siteCapability = z
  .strictObject({ cores: count, memoryBytes: count, storageBytes: count, gpus: count, skills: z.array(text) })
  .nullable()
  .describe('total capacity of its nodes; null if it does not share this');

const federated = z
  .array(
    z.strictObject({
      aid: text,
      name: text,
      fingerprint: text,
      online: z.boolean().nullable().describe('null: unknown'),
      rttMs: z.number().nullable(),
      capability: siteCapability,
    }),
  )
  .optional()
  .describe('federated meshes, each as one node; absent if there are none');

/** The fields of a status, as the API gives them. */
const statusFields = {
  state: z.enum(['unjoined', 'joining', 'lobby', 'member', 'contested', 'refused']),
  stateReason: text.nullable().describe('null for a healthy member'),
  self: node,
  startReason: text.describe('why this incarnation began: `first`, `start`, `restore`, `unreadable`, `clock-jump`'),
  degraded: z.array(text).describe('the damaged parts of the stored state'),
  mesh: mesh.nullable(),
  nodes: z.array(node).describe('all members, including this node'),
  federated,
  requests: z.array(request),
  approvals: z.array(command).describe('commands that are awaiting approval or running'),
  closed: z.array(closed).describe('closed identities, newest first'),
  strangers: z.array(strangers).describe('machines that tried to join under many unknown identities'),
  barred: z.array(barred).describe('banned identities'),
  raft: raft.nullable(),
  sandbox,
  agent,
  pending: z
    .array(pending)
    .describe('discovered boards that have not yet requested to join, as they describe themselves'),
  problems: z.array(problem).describe('of the whole mesh, worst first'),
  obligations: z.array(obligation).optional().describe('what must be true, and whether it is confirmed'),
  unchecked: z.array(unchecked).describe('nodes that may have further problems'),
};

export const unrecorded = text.optional().describe('a warning if no voter recorded the departure; only from `leave`');

export const documents = {
  status: documentOf('status', {
    ...statusFields,
    availability: availability.optional().describe('the nodes whose failure each service survives; only from `status`'),
    overview: z.record(z.string(), z.number()).optional().describe('mesh-wide figures by name; only from `status`'),
    unrecorded,
  }).describe('`status`, `init`, `join`, `leave`'),
  'node-away': documentOf('node-away', { absences: expectedAbsences }).describe('`node away`'),
  'status-accept': documentOf('status-accept', { code: text, texts: z.array(text) }).describe('`status accept`'),
  nodes: documentOf('nodes', {
    mesh: mesh.nullable(),
    nodes: z.array(node),
    federated,
    closed: z.array(closed).describe('closed identities, newest first'),
    barred: z.array(barred).describe('banned identities'),
  }).describe('`nodes`'),
  'heal-report': documentOf('heal-report', {
    split: z
      .strictObject({
        from: wall,
        until: wall,
        sides: z.array(
          z.strictObject({
            members: z.array(name),
            term: count.nullable(),
            leader: name.nullable(),
            voters: z
              .strictObject({ reached: count, all: count, quorum: count })
              .nullable()
              .describe('the side was read-only if `reached` is below `quorum`'),
            decided: z.array(deed),
            refused: z.array(nodeDeed),
            dropped: z.array(deed).describe('entries that were never committed'),
          }),
        ),
        silent: z.array(name).describe('members that did not respond'),
      })
      .nullable()
      .describe('null if this node has seen no partition'),
    now: z.strictObject({ leader: name.nullable(), term: count, commitIndex: count }).nullable(),
  }).describe('`heal-report`'),
  event: documentOf('event', {
    at: wall,
    code: text.describe('`robonet explain CODE`'),
    severity: z.enum(['info', 'notice', 'warning', 'critical']),
    text,
    aid: text.nullable().describe('identity concerned, when authenticated'),
    source: text.nullable().describe('source address'),
    data: z.record(text, z.union([text, z.number(), flag, z.null()])),
  }).describe('`events`: one per line'),
  doctor: documentOf('doctor', {
    ...doctorReport.shape,
    healthy: flag.describe('no critical finding'),
  }).describe('`doctor`'),
} as const;

export const statusOutput = z.strictObject(statusFields);

export const outputs = defineOutputs({
  status: statusOutput,
  'status.checked': statusOutput,
  'status.availability': availability,
  'status.overview': z.array(overviewItem),
  events: z.array(fieldsOf(documents.event)),
  'heal-report': z.strictObject({ report: documents['heal-report'].shape.split }),
  'status.public-addresses': doctorReport.shape.findings,
  doctor: doctorReport,
});
