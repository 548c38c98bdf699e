/** What `store s3` prints with `--json`. */
import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { access, keyView } from './contract.ts';

export const documents = {
  'store-s3': documentOf(
    'store-s3',
    access.partial({ region: true, accessKeyId: true, secretAccessKey: true }).shape,
  ).describe('`store s3`'),
  'store-s3-key': documentOf('store-s3-key', { ...keyView.shape, secretAccessKey: z.string().optional() }).describe(
    '`store s3-key add` and `remove`',
  ),
  'store-s3-keys': documentOf('store-s3-keys', { keys: z.array(keyView) }).describe('`store s3-key list`'),
} as const;
