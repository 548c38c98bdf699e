/** What the files commands print with `--json`. */
import * as z from 'zod';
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
