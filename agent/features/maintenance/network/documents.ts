/** What `node network` prints with `--json`. */
import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { nodeNetwork, outcomes } from './model/schemas.ts';

export const documents = {
  'node-network': documentOf('node-network', { nodes: z.array(nodeNetwork) }).describe('`node network`'),
  'network-changed': documentOf('network-changed', { nodes: outcomes, skipped: z.array(z.string()) }).describe(
    '`node network address`, `add-wifi` and `remove-wifi`',
  ),
};
