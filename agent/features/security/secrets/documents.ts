import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { secretView } from './contract.ts';

export const documents = {
  secrets: documentOf('secrets', { secrets: z.array(secretView) }).describe('`secret list`'),
  'secret-set': documentOf('secret-set', { secret: secretView }).describe('`secret set`'),
  'secret-revoked': documentOf('secret-revoked', { secret: secretView }).describe('`secret revoke`'),
} as const;
