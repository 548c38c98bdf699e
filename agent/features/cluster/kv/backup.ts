import * as z from 'zod';
import type { StateKind } from '#agent/platform/feature.ts';

const values: StateKind<string> = {
  kind: 'shared value',
  schema: z.base64(),
  // A value with a time to live would have expired before a restore.
  list: async ({ api }) =>
    (await api.call('kv.list', { local: true })).entries
      .filter(({ expires }) => !expires)
      .map(({ key, value, encoding }) => ({ name: key, value: Buffer.from(value, encoding).toString('base64') })),
  plan: ({ name: key, value }, { api }) => ({
    apply: () => api.call('kv.put', { key, value, encoding: 'base64', ifRevision: 0 }),
  }),
};

export const kinds: readonly StateKind[] = [values];
