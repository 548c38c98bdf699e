import * as z from 'zod';
import { defineChange, methodChange } from '#agent/platform/changes/change.ts';
import { listenSchema, withoutPrivateKey } from '#agent/platform/http/settings.ts';
import { formatHostPort } from '#core/terminal/address.ts';
import { LOOPBACK } from '#agent/platform/http/loopback.ts';
import { S3_PORT } from './limits.ts';

interface KeyRights {
  readonly buckets?: readonly string[] | undefined;
  readonly readOnly?: boolean | undefined;
}

export const accessOf = ({ buckets = [], readOnly = false }: KeyRights): string =>
  `${readOnly ? 'read' : 'read and write'} ${buckets.join(', ') || 'all buckets'}`;

export const enableEndpoint = defineChange({
  name: 's3.enable',
  summary: 'Start or move the S3 endpoint of this node.',
  method: 's3.enable',
  input: z.strictObject({ listen: listenSchema.optional(), rotate: z.boolean().default(false) }),
  isDirect: true,
  withoutSecrets: (given) => ({ ...given, listen: given.listen && withoutPrivateKey(given.listen) }),
  async plan({ listen, rotate }, { api }) {
    const { enabled, ended } = await api.call('s3.status', {});
    const { host, port } = listen ?? { host: LOOPBACK, port: S3_PORT };
    const staysAsItIs = enabled && listen === undefined;
    const replacesCredentials = rotate || ended !== undefined;
    const steps = [
      staysAsItIs ? 'leave the S3 endpoint as it is' : `serve S3 on ${formatHostPort(host, port)}`,
      ...(replacesCredentials ? ['replace the credentials on all nodes'] : []),
    ];
    return { steps, resolved: null };
  },
  async run(_, { api, input }) {
    return { message: '', result: await api.call('s3.enable', input) };
  },
});

export const disableEndpoint = defineChange({
  name: 's3.disable',
  summary: 'Stop the S3 endpoint of this node.',
  method: 's3.disable',
  input: z.strictObject({}),
  isDirect: true,
  plan: () => ({ steps: ['stop the S3 endpoint'], resolved: null }),
  async run(_, { api }) {
    return { message: 'the S3 endpoint is off', result: await api.call('s3.disable', {}) };
  },
});

export const addKey = methodChange({
  method: 's3.add-key',
  summary: 'Add an S3 key.',
  steps: (_, wanted) => [`add the S3 key ${wanted.name}, which may ${accessOf(wanted)}`],
  outcome: () => ({ message: '' }),
});

export const removeKey = methodChange({
  method: 's3.remove-key',
  summary: 'Remove an S3 key.',
  steps: ({ name }) => [`remove the S3 key ${name}`],
  outcome: ({ name }) => ({ message: `removed the S3 key ${name}` }),
});

export const changes = [enableEndpoint, disableEndpoint, addKey, removeKey];
