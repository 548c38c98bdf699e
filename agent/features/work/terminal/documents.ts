/** What `forward` prints with `--json`. */
import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';

export const documents = {
  forward: documentOf('forward', { localPort: z.int(), target: z.string(), port: z.int() }).describe(
    '`forward`, once it listens',
  ),
} as const;
