/** What the members commands print with `--json`. */
import * as z from 'zod';
import { closed } from '#agent/platform/documents/mesh.ts';
import { node, trust } from '#agent/platform/documents/node.ts';
import { aid, count, documentOf, fingerprint, level, millis, name, text, wall } from '#agent/platform/documents/shared.ts';
import { command, pending, request } from '#agent/platform/documents/waiting.ts';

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

export const documents = {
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
  'closed-node': documentOf('closed-node', closed.shape).describe('`node close`, `node NAME` of a closed identity'),
  invitation: documentOf('invitation', { token: text.describe('a secret'), ...tokenFields }).describe('`invite`'),
  invitations: documentOf('invitations', { invitations: z.array(z.strictObject(tokenFields)) }).describe('`invite list`: without secrets'),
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
} as const;
