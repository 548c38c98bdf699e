import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';

export const documents = {
  apply: documentOf('apply', {
    changes: z.array(z.string()).describe('the lines of the difference; empty if the mesh matched the file'),
    configVersion: z.int().nullable().describe('null if no setting changed'),
    services: z.array(z.object({ name: z.string(), change: z.enum(['created', 'updated', 'removed']) })),
    workflows: z.array(z.object({ name: z.string(), change: z.enum(['created', 'updated', 'removed']) })),
    unchecked: z.array(z.string()).describe('nodes whose packages and files could not be compared, with the reason'),
  }).describe('`apply`'),
} as const;
