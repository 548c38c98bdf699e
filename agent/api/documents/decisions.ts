/** Documents about what happens, who comes in, and what others have to agree to. */
import * as z from 'zod';
import { aid, count, documentOf, fingerprint, flag, millis, name, text, wall } from '#agent/platform/documents/shared.ts';
import { command, pending, request, risk } from '#agent/platform/documents/waiting.ts';

const heldTask = z.strictObject({ id: text, command: text, by: name.describe('node that asked for it') });
const finding = z.strictObject({
  check: text,
  subject: text,
  level: z.enum(['ok', 'notice', 'warning', 'critical']),
  text,
  next: text.nullable(),
});

const tokenFields = {
  tokenId: text,
  meshId: text,
  meshName: text,
  expiresAt: wall,
  uses: count.describe('what is left of them'),
  role: text,
  standing: z.enum(['open', 'used', 'revoked', 'expired']),
  label: text.nullable().describe('the note it was made with'),
  usedBy: z.array(aid),
};

export const decisionDocuments = {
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
  invitation: documentOf('invitation', { token: text.describe('a secret'), ...tokenFields }).describe('`invite`'),
  invitations: documentOf('invitations', { invitations: z.array(z.strictObject(tokenFields)) }).describe('`invite list`: without secrets'),
  reported: documentOf('reported', { heard: count.describe('nodes that have it as an event, this one among them') }).describe('`invite failed`'),
  revoked: documentOf('revoked', { tokenId: text }).describe('`invite revoke`'),
  requests: documentOf('requests', {
    requests: z.array(request).describe('machines'),
    approvals: z.array(command).describe('commands that wait for approval or are being carried out'),
    pending: z.array(pending).describe('boards in sight that want in and have not asked'),
    cards: z
      .array(z.strictObject({ tokenId: text, name: text.nullable(), text: text.describe('which machine it is for, and what silence may mean') }))
      .describe('cards with an open invitation, whose boards were not heard of'),
  }).describe('`requests`'),
  approved: documentOf('approved', { request }).describe('`approve FINGERPRINT`'),
  denied: documentOf('denied', { request }).describe('`deny FINGERPRINT`'),
  answered: documentOf('answered', { approves: flag, command }).describe('`approve REQUEST`, `deny REQUEST`'),
  drain: documentOf('drain', {
    aid,
    fingerprint,
    name,
    stage: z
      .enum(['in-service', 'tasks', 'vote', 'done', 'cut-short'])
      .describe('what it still has to give away; `done`: safe to unplug; `cut-short`: it went before that, and `account` has what was put at risk'),
    account: z
      .strictObject({
        since: wall,
        vote: z.enum(['none', 'held', 'only']),
        running: z.array(heldTask).describe('tasks that run there'),
        results: z.array(heldTask).describe('tasks whose result no other node has'),
        more: count.describe('tasks that are not named'),
      })
      .nullable()
      .describe('what it holds alone; null where this node was not told'),
  }).describe('`node drain`'),
  drill: documentOf('drill', { command }).describe('`drill`'),
  action: documentOf('action', {
    action: text.describe('`reboot`, `shutdown`, `restart-service`, `update-packages`, `put-file`'),
    command,
    stays: z.array(text).describe('`shutdown`: nodes that said that they go, and are still there'),
  }).describe('`reboot`, `shutdown`, `restart-service`, `update-packages`, `file put`, and `do` where the sentence orders something'),
  file: documentOf('file', { node: text, path: text, to: text, size: count.describe('bytes'), digest: text.describe('SHA-256, hexadecimal') }).describe(
    '`file get`',
  ),
  policy: documentOf('policy', {
    admission: z.enum(['closed', 'approve', 'token', 'open']),
    voters: count.describe('voters that have a say'),
    decisions: count.describe('voters that must agree before anything is decided'),
    commands: z.array(
      z.strictObject({
        name: text,
        risk,
        what: text,
        needed: count.nullable().describe('approvals that it takes; null where the mesh has too few voters for it'),
        set: flag.describe('somebody has set that, for it or for its class'),
        person: flag.describe("a person's is among them"),
      }),
    ),
  }).describe('`policy`'),
  'policy-set': documentOf('policy-set', {
    what: z.enum(['quorum', 'admission']),
    command: text.optional(),
    quorum: count.nullable().optional().describe('null: as many as the mesh asks for by itself'),
    admission: text.optional(),
  }).describe('`policy quorum`, `policy admission`'),
  audit: documentOf('audit', {
    mesh: z.strictObject({ id: text, name: text }),
    entries: count.describe('of the log, all verified'),
    head: text.describe('digest of the last one: who has the same has the same log'),
    commands: z.array(command).describe('in the order in which they were asked'),
  }).describe('`audit`'),
} as const;
