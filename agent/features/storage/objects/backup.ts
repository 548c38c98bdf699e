import * as z from 'zod';
import type { StateKind } from '#agent/platform/feature.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import { KEYS } from './approved-records.ts';

/** Backs up the folders' retention rules. The stored files themselves are backed up separately, in generations. */
const retention: StateKind<number> = {
  kind: 'retention rule',
  schema: z.int(),
  list: ({ store }) =>
    store
      .at(KEYS.retention, z.int())
      .local.list('')
      .entries.map(({ key, value }) => ({ name: decodeURIComponent(key), value })),
  plan: ({ name: folder, value: keepMs }, { api, approve }) => ({
    grants: [`old versions deleted after ${formatLimit(keepMs)}`],
    writes: [{ key: `objects/approved/retention/${encodeURIComponent(folder)}`, value: keepMs }],
    apply: () => api.call('objects.set-retention', { folder, keepMs }).then(approve),
  }),
};

export const kinds: readonly StateKind[] = [retention];
