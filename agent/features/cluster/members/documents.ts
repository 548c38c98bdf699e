/** What the members commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { statusOutput, unrecorded } from '#agent/features/cluster/status/public/documents.ts';
import { closed } from '#agent/platform/documents/mesh.ts';
import { node, trust } from '#agent/platform/documents/node.ts';
import { defineOutputs, requested, requestId } from '#agent/platform/documents/outputs.ts';
import {
  aid,
  count,
  documentOf,
  fieldsOf,
  fingerprint,
  level,
  millis,
  name,
  text,
  wall,
} from '#agent/platform/documents/shared.ts';
import { holdingSchema } from '#agent/platform/workloads/holdings.ts';
import { request } from '#agent/platform/documents/waiting.ts';
import { diskWrites } from '#agent/features/cluster/hardware/contract.ts';

const tokenFields = {
  tokenId: text,
  meshId: text,
  meshName: text,
  expiresAt: wall,
  uses: count.describe('remaining uses'),
  role: text,
  standing: z.enum(['open', 'used', 'revoked', 'expired']),
  label: text.nullable().describe('the note given with --label'),
  usedBy: z.array(aid),
};

const step = z.strictObject({
  kind: z.enum(['credited', 'connected', 'absent', 'break', 'settled']),
  fromMs: millis.describe("start, in the observer's running time since first contact"),
  untilMs: millis.describe('end, on the same clock'),
  at: wall.nullable().describe('milliseconds since 1970; for trust violations and their resolutions'),
  class: text.nullable().describe('violation class: `B1`, `PV`, …'),
  text,
  before: z.number().describe('score before'),
  after: z.number().describe('score after'),
  levelBefore: level,
  levelAfter: level,
  next: text.nullable().describe('suggested fix'),
});

const ping = z.strictObject({ count, minMs: z.number(), medianMs: z.number(), maxMs: z.number() });

export const documents = {
  node: documentOf('node', {
    ...node.shape,
    diskWrites: z.array(diskWrites).optional().describe('`node NAME`, if the node responds'),
    ping: ping.optional().describe('with `--ping`'),
    leftBehind: z.array(holdingSchema).optional().describe('`node forget`: folders with data that stay on the node'),
  }).describe('`node NAME`, `node forget`'),
  trust: z
    .union([
      documentOf('trust', {
        peers: z
          .array(z.strictObject({ aid, fingerprint, name, trust: trust.nullable() }))
          .describe('all peers, when none is named'),
      }),
      documentOf('trust', {
        peer: node,
        beginning: text.describe('the starting point of the events'),
        steps: z.array(step).describe('one per event, oldest first'),
        result: z.array(text).describe('the components of the score, the score, and what it permits'),
        lines: z.array(text).describe('the full explanation as text'),
        evidence: z
          .array(
            z.strictObject({
              name: text.describe('file in `evidence/` beside the state'),
              class: text,
              why: text,
              objects: z
                .array(z.strictObject({ body: text, sig: text }))
                .describe('signed objects of both sides, hexadecimal'),
            }),
          )
          .describe('evidence of its violations; proofs of equivocation are in the export'),
        exported: z
          .record(text, z.unknown())
          .nullable()
          .optional()
          .describe('the signed export (protocols/trust.md), without `--export`'),
        file: text.optional().describe('with `--export`'),
      }),
    ])
    .describe('`trust [PEER]`'),
  'trust-verification': documentOf('trust-verification', {
    file: text,
    valid: z.literal(true).describe('a failed check prints an `error` document and exits 65'),
    score: z.number(),
    level,
    observer: aid,
    peer: aid,
    verified: z.strictObject({
      rotations: count,
      boots: count,
      statements: count,
      checkpoints: count,
      proofs: count.describe('proofs that the peer signed conflicting statements'),
    }),
    lines: z.array(text),
  }).describe('`trust --verify FILE`'),
  'closed-node': documentOf('closed-node', closed.shape).describe('`node close`, `node NAME` of a closed identity'),
  invitation: documentOf('invitation', { token: text.describe('a secret'), ...tokenFields }).describe('`invite`'),
  invitations: documentOf('invitations', { invitations: z.array(z.strictObject(tokenFields)) }).describe(
    '`invite list`: without secrets',
  ),
  revoked: documentOf('revoked', { tokenId: text }).describe('`invite revoke`'),
  approved: documentOf('approved', { request }).describe('`approve FINGERPRINT`'),
  denied: documentOf('denied', { request }).describe('`deny FINGERPRINT`'),
} as const;

export const outputs = defineOutputs({
  init: statusOutput,
  join: statusOutput,
  leave: statusOutput.extend({ unrecorded }),
  invite: fieldsOf(documents.invitation).extend({ request: requestId }),
  invitations: documents.invitations.shape.invitations,
  approve: request,
  deny: request,
  forget: requested(node),
  close: requested(closed),
  trust: fieldsOf(documents.trust.options[1]).omit({ file: true }),
});
