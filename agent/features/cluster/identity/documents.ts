/** What the identity commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { closed } from '#agent/platform/documents/mesh.ts';
import { defineOutputs, namedIdentity, requested } from '#agent/platform/documents/outputs.ts';
import {
  aid,
  count,
  documentOf,
  fieldsOf,
  fingerprint,
  flag,
  name,
  text,
  wall,
} from '#agent/platform/documents/shared.ts';
import { contract } from './contract.ts';

export const documents = {
  barred: documentOf('barred', { node: z.strictObject({ aid, fingerprint, name }), reason: text }).describe(
    '`node bar`',
  ),
  unbarred: documentOf('unbarred', { node: z.strictObject({ aid, fingerprint, name }) }).describe('`node unbar`'),
  settled: documentOf('settled', {
    node: z.strictObject({ aid, fingerprint, name }),
    copy: text.nullable().describe('as typed; null with `--restored`'),
  }).describe('`identity settle`'),
  identity: documentOf('identity', {
    aid,
    fingerprint,
    name: text,
    binding: z.strictObject({
      kind: text.describe('`none`, `soft`, `otp`, `tpm`'),
      reason: text,
      facts: z.record(text, text),
    }),
    incarnation: count.nullable(),
    rotation: count.describe('number of key rotations'),
    nextKey: z
      .strictObject({
        where: z.enum(['device', 'away']),
        rotation: count.describe('the rotation that it is for'),
        digest: text.describe('SHA-256 of the public key, 64 hexadecimal digits'),
        place: z
          .strictObject({ how: z.enum(['escrowed', 'exported']), place: text, at: wall })
          .nullable()
          .optional()
          .describe('where the key was moved, if known'),
      })
      .describe('the only key that can replace the current one'),
    replaces: z.array(closed).describe('closed identities that this node replaced'),
  }).describe('`identity show`'),
  rotation: documentOf('rotation', {
    ...contract.api.rotate.output.shape,
    recovered: z.literal(true).optional().describe('signed with the next key only'),
  }).describe('`identity rotate`, `identity recover`'),
  'robonet-identity': documentOf('robonet-identity', {
    aid,
    fingerprint,
    name,
    mesh: z.strictObject({ id: text, name: text }).nullable(),
    rotation: count.describe('rotations so far'),
    establishment: z.array(z.strictObject({ body: text, sig: text })).describe('the establishment log, base64url'),
    membership: text.nullable().describe('genesis and membership record, base64url'),
    peers: z.array(text).describe('`host:port` where members were last reached'),
    nextKey: text.optional().describe('`rnk1.…`, a secret: only from `export-next -`'),
    takenAt: wall,
  }).describe('`identity document`, `identity export-next -`; what `identity recover --identity` takes'),
  'next-key': z
    .union([
      documentOf('next-key', {
        file: text,
        fingerprint,
        rotation: count.describe('the rotation that it is for'),
        kept: flag.describe('also on the machine'),
      }),
      documentOf('next-key', { digest: text, how: z.enum(['escrowed', 'exported']), place: text }),
    ])
    .describe('`identity export-next FILE`, `identity forget-next`'),
} as const;

export const outputs = defineOutputs({
  identity: fieldsOf(documents.identity),
  'identity-document': documents['robonet-identity'],
  'export-next-key': documents['robonet-identity'],
  bar: requested(namedIdentity),
  unbar: requested(namedIdentity),
  settle: requested(z.unknown()),
});
