import * as z from 'zod';
import { defineOutputs, namedIdentity, requested } from '#agent/platform/documents/outputs.ts';
import { aid, documentOf, fingerprint, name } from '#agent/platform/documents/shared.ts';
import { GRANTS, RIGHTS_POLICIES } from '#mesh/wire/access-names.ts';

const node = z.strictObject({ aid, fingerprint, name });

export const documents = {
  'node-verified': documentOf('node-verified', { node }).describe('`node verify`'),
  'node-allowed': documentOf('node-allowed', { node, grants: z.array(z.enum(GRANTS)) }).describe('`node allow`'),
  'rights-policy': documentOf('rights-policy', { rights: z.enum(RIGHTS_POLICIES) }).describe('`policy rights`'),
} as const;

export const outputs = defineOutputs({
  'access.verify': namedIdentity,
  'access.allow': requested(z.null()),
  'access.policy': requested(z.null()),
});
