/** What `store s3` prints with `--json`. */
import { documentOf } from '#agent/platform/documents/shared.ts';
import { access } from './contract.ts';

export const documents = {
  'store-s3': documentOf('store-s3', access.partial({ region: true, accessKeyId: true, secretAccessKey: true }).shape).describe('`store s3`'),
} as const;
