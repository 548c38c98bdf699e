import * as z from 'zod';
import type { Contract } from '#agent/platform/contract.ts';
import { dependantsMethod } from '#agent/platform/dependants.ts';
import { endpointStatusSchema, listenSchema } from '#agent/platform/http/settings.ts';

export const access = endpointStatusSchema.extend({ region: z.string(), accessKeyId: z.string(), secretAccessKey: z.string() });

export const contract = {
  events: {
    S3_CREDENTIALS_ENDED: 'somebody who was shown the S3 credentials has lost their rights; rotate them',
    S3_CREDENTIALS: 'The S3 credentials derive from a key that a removed node had. They keep working until you rotate them.',
  },
  api: {
    's3.status': { summary: 'The S3 endpoint of this node.', role: 'viewer', risk: 'read', input: z.strictObject({}), output: endpointStatusSchema },
    's3.enable': {
      summary: 'Start or move the S3 endpoint, and return the credentials. Without `listen`, a running endpoint stays as it is.',
      role: 'admin',
      risk: 'write',
      input: z.strictObject({ listen: listenSchema.optional(), rotate: z.boolean().default(false) }),
      output: access,
    },
    's3.dependants': dependantsMethod,
    's3.disable': { summary: 'Stop the S3 endpoint.', role: 'admin', risk: 'write', input: z.strictObject({}), output: endpointStatusSchema },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract.ts' {
  interface Contracts {
    s3: typeof contract;
  }
}
