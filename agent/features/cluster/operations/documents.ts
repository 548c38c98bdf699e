import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { operationView } from '#agent/platform/operations/view.ts';

export const documents = {
  operations: documentOf('operations', { operations: z.array(operationView) }).describe('`operations`'),
  operation: documentOf('operation', { operation: operationView }).describe('`operations follow`, `resume`, `cancel`'),
} as const;
