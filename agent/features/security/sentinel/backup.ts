import type * as z from 'zod';
import type { StateKind } from '#agent/platform/feature.ts';
import { contract } from './contract.ts';
import { MODE_KEY } from './runner.ts';

const saved = contract.api['sentinel.mode'].input.shape.mode;

const mode: StateKind<z.infer<typeof saved>> = {
  kind: 'Sentinel setting',
  schema: saved,
  list: ({ store }) =>
    store
      .at(MODE_KEY, saved)
      .local.list('')
      .entries.map(({ value }) => ({ name: 'mode', value })),
  plan: ({ value }, { api, approve }) => ({
    grants: [`the value ${value}`],
    writes: [{ key: `sentinel/${MODE_KEY}`, value }],
    apply: () => api.call('sentinel.mode', { mode: value }).then(approve),
  }),
};

export const kinds: readonly StateKind[] = [mode];
