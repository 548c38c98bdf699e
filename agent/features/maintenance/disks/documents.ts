/** What `store disk` prints with `--json`. */
import { documentOf } from '#agent/platform/documents/shared.ts';
import { nodeDisks } from './public/schemas.ts';

export const documents = { 'store-disk': documentOf('store-disk', nodeDisks.shape).describe('`store disk`') };
