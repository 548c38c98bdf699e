/** What the name commands print with `--json`. */
import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { nameView } from './contract.ts';

export const documents = {
  'name-list': documentOf('name-list', { names: z.array(nameView) }).describe('`name list`'),
  'name-add': documentOf('name-add', { name: z.string(), link: z.string(), nodes: z.array(z.string()) }).describe(
    '`name add`',
  ),
  'name-remove': documentOf('name-remove', { name: z.string() }).describe('`name remove`'),
  'name-certificate': documentOf('name-certificate', { name: z.string(), certificate: z.string() }).describe(
    '`name certificate`',
  ),
} as const;
