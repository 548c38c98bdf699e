import type * as z from 'zod';
import type { StateKind } from '#agent/platform/feature.ts';
import { contract } from './contract.ts';

const saved = contract.api['voice.configure'].input.shape.changes;

const users: StateKind<z.infer<typeof saved>> = {
  kind: 'voice profile',
  schema: saved,
  list: ({ store }) =>
    store
      .at('users/', saved)
      .local.list('')
      .entries.map(({ key, value }) => ({ name: key, value })),
  plan: ({ name: user, value: changes }, { api }) => ({ apply: () => api.call('voice.configure', { user, changes }) }),
};

export const kinds: readonly StateKind[] = [users];
