/** What the status commands print with `--json`. */
import * as z from 'zod';
import { barred, closed, mesh } from '#agent/platform/documents/mesh.ts';
import { node } from '#agent/platform/documents/node.ts';
import { count, documentOf, flag, millis, name, text, wall } from '#agent/platform/documents/shared.ts';
import { command, pending, request } from '#agent/platform/documents/waiting.ts';

const finding = z.strictObject({
  check: text,
  subject: text,
  level: z.enum(['ok', 'notice', 'warning', 'critical']),
  text,
  next: text.nullable(),
});

const deed = z.strictObject({
  what: text.describe('kind of the ledger entry (`token`, `admit`, …) or of the command (`invite`, …)'),
  at: wall.describe('clock of whoever did it'),
  index: count.nullable().describe('place in the log'),
});

const nodeDeed = deed.extend({ node: name.describe('where') });

const strangers = z.strictObject({
  mac: text.nullable().describe("hardware address from this node's neighbour table"),
  addresses: z.array(text).describe('network addresses it came from, oldest first'),
  identities: count.describe('strange identities that proved themselves'),
  turnedAway: count.describe('attempts from there that were refused'),
  firstAt: wall,
  lastAt: wall,
});

const raft = z.strictObject({
  role: z.enum(['leader', 'follower', 'learner']).describe('a learner follows the log without a vote'),
  term: count,
  commitIndex: count,
  lease: wall.nullable().describe("end of the leader's lease; null where this node holds none, or is the only voter and needs none"),
});

const sandbox = z.strictObject({
  available: flag,
  walls: z.array(text).describe('what a plugin could be run in here'),
  reason: text.nullable().describe('why there is nothing'),
});

const agent = z.strictObject({
  version: text,
  build: text,
  pid: count,
  uptimeMs: millis,
  port: count,
  stateDirectory: text,
  configuration: text.nullable(),
  interfaces: z.array(z.strictObject({ name: text, used: flag, text })),
  rssBytes: count,
});

const problem = z.strictObject({ code: text, severity: z.enum(['notice', 'warning', 'critical']), text, next: text.describe('what to do') });

/** The fields of a status, as the API gives them. */
const statusFields = {
  state: z.enum(['unjoined', 'joining', 'lobby', 'member', 'contested', 'refused']),
  stateReason: text.nullable().describe('null for a healthy member'),
  self: node,
  startReason: text.describe('why this incarnation began: `first`, `start`, `restore`, `unreadable`, `clock-jump`'),
  degraded: z.array(text).describe('what of the stored state is damaged'),
  mesh: mesh.nullable(),
  nodes: z.array(node).describe('all members, this node too'),
  requests: z.array(request),
  approvals: z.array(command).describe('commands that wait for approval or are being carried out'),
  closed: z.array(closed).describe('identities that are used up, the newest first'),
  strangers: z.array(strangers).describe('machines that came with one strange identity after another'),
  barred: z.array(barred).describe('identities that may never come back'),
  raft: raft.nullable(),
  sandbox,
  agent,
  pending: z.array(pending).describe('boards in sight that want in and have not asked: what they say of themselves'),
  problems: z.array(problem).describe('worst first'),
};

export const documents = {
  status: documentOf('status', {
    ...statusFields,
    overview: z.record(z.string(), z.number()).optional().describe('mesh-wide figures by name; only from `status`'),
  }).describe('`status`, `init`, `join`'),
  nodes: documentOf('nodes', {
    mesh: mesh.nullable(),
    nodes: z.array(node),
    closed: z.array(closed).describe('identities that are used up, the newest first'),
    barred: z.array(barred).describe('identities that may never come back'),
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
            voters: z.strictObject({ reached: count, all: count, quorum: count }).nullable().describe('`reached` below `quorum`: nothing could be decided'),
            decided: z.array(deed),
            refused: z.array(nodeDeed),
            dropped: z.array(deed).describe('entries that were never agreed to'),
          }),
        ),
        silent: z.array(name).describe('members that told nothing'),
      })
      .nullable()
      .describe('null where this node has lived through none'),
    now: z.strictObject({ leader: name.nullable(), term: count, commitIndex: count }).nullable(),
  }).describe('`heal-report`'),
  event: documentOf('event', {
    at: wall,
    code: text.describe('`robonet explain CODE`'),
    severity: z.enum(['info', 'notice', 'warning', 'critical']),
    text,
    aid: text.nullable().describe('identity concerned, when authenticated'),
    source: text.nullable().describe('network address it came from'),
    data: z.record(text, z.union([text, z.number(), flag, z.null()])),
  }).describe('`events`: one a line'),
  doctor: documentOf('doctor', { findings: z.array(finding), tookMs: millis, healthy: flag.describe('nothing critical') }).describe('`doctor`'),
} as const;
