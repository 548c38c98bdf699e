/** What the files commands print with `--json`. */
import { count, documentOf, text } from '#agent/platform/documents/shared.ts';

export const documents = {
  file: documentOf('file', { node: text, path: text, to: text, size: count.describe('bytes'), digest: text.describe('SHA-256, hexadecimal') }).describe(
    '`file get`',
  ),
} as const;
