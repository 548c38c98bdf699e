/** Documents of the verbs that show what is there. */
import * as z from 'zod';
import { barred, closed, mesh } from '#agent/platform/documents/mesh.ts';
import { node, trust } from '#agent/platform/documents/node.ts';
import { aid, count, documentOf, fingerprint, flag, level, millis, name, text, wall } from '#agent/platform/documents/shared.ts';
import { command, pending, request } from '#agent/platform/documents/waiting.ts';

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

const step = z.strictObject({
  kind: z.enum(['credited', 'connected', 'absent', 'break', 'settled']),
  fromMs: millis.describe("the observer's running time since first contact when it began"),
  untilMs: millis.describe('… and ended'),
  at: wall.nullable().describe('milliseconds since 1970, of breaks and settlements'),
  class: text.nullable().describe('`B1`, `PV`, … of breaks'),
  text,
  before: z.number().describe('score before'),
  after: z.number().describe('score after'),
  levelBefore: level,
  levelAfter: level,
  next: text.nullable().describe('what to do about it'),
});

const ping = z.strictObject({ count, minMs: z.number(), medianMs: z.number(), maxMs: z.number() });
export const lookDocuments = {
  status: documentOf('status', statusFields).describe('`status`, `init`, `join`'),
  nodes: documentOf('nodes', {
    mesh: mesh.nullable(),
    nodes: z.array(node),
    closed: z.array(closed).describe('identities that are used up, the newest first'),
    barred: z.array(barred).describe('identities that may never come back'),
  }).describe('`nodes`'),
  node: documentOf('node', { ...node.shape, ping: ping.optional().describe('with `--ping`') }).describe('`node NAME`, `node forget`'),
  trust: z
    .union([
      documentOf('trust', { peers: z.array(z.strictObject({ aid, fingerprint, name, trust: trust.nullable() })).describe('without a peer: all of them') }),
      documentOf('trust', {
        peer: node,
        beginning: text.describe('where the events begin'),
        steps: z.array(step).describe('one per event, oldest first'),
        result: z.array(text).describe('what the number consists of, the number, what it permits'),
        lines: z.array(text).describe('all of it in sentences'),
        evidence: z
          .array(
            z.strictObject({
              name: text.describe('file in `evidence/` beside the state'),
              class: text,
              why: text,
              objects: z.array(z.strictObject({ body: text, sig: text })).describe('signed objects of both sides, hexadecimal'),
            }),
          )
          .describe('kept about its breaks; what convicts it is in the export'),
        exported: z.record(text, z.unknown()).nullable().optional().describe('the signed export (protocols/trust.md), without `--export`'),
        file: text.optional().describe('with `--export`'),
      }),
    ])
    .describe('`trust [PEER]`'),
  barred: documentOf('barred', { node: z.strictObject({ aid, fingerprint, name }), reason: text }).describe('`node bar`'),
  voters: documentOf('voters', {
    quorum: count,
    term: count,
    leader: name.nullable(),
    margin: z.int().describe('how many more voters may fall silent; negative where nothing can be decided'),
    voters: z.array(z.strictObject({ aid, fingerprint, name, leader: z.boolean(), witness: z.boolean(), liveness: z.string() })),
  }).describe('`voters`'),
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
  'quorum-repair': documentOf('quorum-repair', {
    id: text.describe('of the plan, for `--confirm`'),
    why: text,
    heir: name.describe('this node: the only voter afterwards'),
    lost: z.array(name).describe('voters that cannot be reached'),
    survivors: z.array(z.strictObject({ name, voter: z.boolean(), entries: count, term: count })).describe('the newest log first'),
    silent: z.array(name).describe('other members that did not answer'),
    entries: count.describe('of the log, which stay'),
    undecided: count.describe('of those, not known to be decided'),
    stopped: z.array(text).describe('commands that wait or run'),
    repair: text.nullable().describe('its number in `audit`; null with `--dry-run`'),
  }).describe('`voters repair`'),
  'log-followed': documentOf('log-followed', {
    id: text.describe('of the plan, for `--confirm`'),
    from: name,
    repair: z.strictObject({ id: text, heir: text, at: wall, reason: text }).nullable().describe('the newest one in that log'),
    voters: z.array(text),
    entries: count,
    differences: z.array(text),
    hasQuorum: z.boolean().describe('the voters of before can still be reached'),
    done: z.boolean().describe('false with `--dry-run`'),
  }).describe('`voters follow`'),
  'voter-added': documentOf('voter-added', { node: z.strictObject({ aid, fingerprint, name }) }).describe('`voters add`'),
  'voter-removed': documentOf('voter-removed', { node: z.strictObject({ aid, fingerprint, name }) }).describe('`voters remove`'),
  unbarred: documentOf('unbarred', { node: z.strictObject({ aid, fingerprint, name }) }).describe('`node unbar`'),
  settled: documentOf('settled', {
    node: z.strictObject({ aid, fingerprint, name }),
    copy: text.nullable().describe('as typed; null with `--restored`'),
  }).describe('`identity settle`'),
  'trust-verification': documentOf('trust-verification', {
    file: text,
    valid: z.literal(true).describe('else the document is an `error` with exit 65'),
    score: z.number(),
    level,
    observer: aid,
    peer: aid,
    verified: z.strictObject({
      rotations: count,
      boots: count,
      statements: count,
      checkpoints: count,
      proofs: count.describe('that the peer contradicted itself'),
    }),
    lines: z.array(text),
  }).describe('`trust --verify FILE`'),
} as const;
