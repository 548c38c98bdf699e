/** What the files commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { defineOutputs } from '#agent/platform/documents/outputs.ts';
import { count, documentOf, text } from '#agent/platform/documents/shared.ts';

export const documents = {
  files: documentOf('files', {
    node: text,
    path: text,
    files: z.array(z.strictObject({ to: text, size: count, digest: text })),
    skipped: z.array(text),
  }).describe('`file get` with -r or a wildcard'),
  file: documentOf('file', {
    node: text,
    path: text,
    to: text,
    size: count.describe('bytes'),
    digest: text.describe('SHA-256, hexadecimal'),
  }).describe('`file get`'),
} as const;

const version = text.describe('changes when the file does');

export const outputs = defineOutputs({
  'files.stat': z.strictObject({ size: count, version }),
  'files.upload': z.strictObject({ length: count }),
  'file-read': z.strictObject({ size: count, version, data: text.describe('base64') }),
  'file-digest': z.strictObject({ digest: text, version }),
  'file-bring': z.strictObject({ there: count.describe('bytes that the node has so far') }),
});
