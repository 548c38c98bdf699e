/** What `node time` prints with `--json`. */
import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { nodeTime } from './schemas.ts';

const texts = z.array(z.string());

export const documents = {
  'node-time': documentOf('node-time', { nodes: z.array(nodeTime) }).describe('`node time`'),
  'time-set': documentOf('time-set', { nodes: texts, skipped: texts }).describe('`node time set`'),
};
