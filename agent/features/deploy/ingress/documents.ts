import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { nameView } from './contract.ts';
import { httpsView, keyKind } from './https-records.ts';

export const documents = {
  'name-list': documentOf('name-list', { names: z.array(nameView) }).describe('`name list`'),
  'name-add': documentOf('name-add', { name: z.string(), link: z.string(), nodes: z.array(z.string()) }).describe(
    '`name add`',
  ),
  'name-remove': documentOf('name-remove', { name: z.string() }).describe('`name remove`'),
  'name-certificate': documentOf('name-certificate', { name: z.string(), certificate: z.string() }).describe(
    '`name certificate`',
  ),
  'https-status': documentOf('https-status', {
    ...httpsView.shape,
    resolution: z.enum(['ok', 'missing', 'blocked', 'elsewhere']).nullable().describe('of *.DOMAIN on this computer'),
  }).describe('`https status`, `https domain`, `https renew`'),
  'https-local': documentOf('https-local', {
    certificate: z.string(),
    fingerprint: z.string(),
    link: z.string(),
  }).describe('`https local`'),
  'https-off': documentOf('https-off', { kind: keyKind }).describe('`https off`'),
} as const;
