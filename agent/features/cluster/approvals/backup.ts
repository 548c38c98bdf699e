import * as z from 'zod';
import type { StateKind } from '#agent/platform/feature.ts';
import { OPERATOR_ROLES } from '#mesh/approvals/operators.ts';

const saved = z.object({ role: z.enum(OPERATOR_ROLES), key: z.string() });

const operators: StateKind<z.infer<typeof saved>> = {
  kind: 'operator',
  schema: saved,
  list: async ({ api }) =>
    (await api.call('approvals.operators', {})).map(({ name, role, key }) => ({ name, value: { role, key } })),
  plan: async ({ name, value: { role, key } }, { api, approve }) => {
    const holder = (await api.call('approvals.operators', {})).find((each) => each.key === key);
    if (holder !== undefined) return `${holder.name} has that key now`;
    return {
      grants: [`the role ${role} for the key ${key}`],
      apply: () => api.call('approvals.add-operator', { name, role, key }).then(approve),
    };
  },
};

export const kinds: readonly StateKind[] = [operators];
