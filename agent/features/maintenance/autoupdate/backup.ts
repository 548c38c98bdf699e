/** Backs up and restores the approvals of unattended updates. Their workflows are restored like any other workflow. */
import * as z from 'zod';
import { delegationWrite } from '#agent/features/deploy/services/public/restored-writes.ts';
import type { StateKind } from '#agent/platform/feature.ts';
import { cron, timezone } from './public/schemas.ts';
import { nodePolicy, type NodePolicy, nodePolicyOf, NODES_KEY, recordsOf } from './records.ts';
import { describePolicy } from './request-text.ts';

const savedApp = z.object({ cron: cron.optional(), timezone: timezone.optional(), minAgeMs: z.int() });

const apps: StateKind<z.infer<typeof savedApp>> = {
  kind: 'update approval',
  schema: savedApp,
  isLast: true,
  list: async ({ store, api }) => {
    const { entries } = recordsOf(store).apps.local.list('');
    const approved = entries.length === 0 ? [] : await api.call('services.delegated', {});
    return entries
      .filter(({ key }) => approved.includes(key))
      .map(({ key, value }) => ({
        name: key,
        label: `of ${key}`,
        value: savedApp.parse(value),
        needs: [`service ${key}`],
      }));
  },
  plan: async ({ name, value }, { api, approve }) => {
    const status = await api.call('status', {});
    const voters = status.nodes.filter(({ voter }) => voter).map(({ aid }) => aid);
    return {
      writes: [delegationWrite(name, status.self.aid, voters)],
      grants: ['newer images without further approval'],
      apply: () => api.call('autoupdate.schedule-app', { name, ...value }).then(approve),
    };
  },
};

const savedNodes = nodePolicy.omit({ setAt: true });

const nodes: StateKind<Omit<NodePolicy, 'setAt'>> = {
  kind: 'update policy',
  schema: savedNodes,
  list: ({ store, members, node }) => {
    const policy = nodePolicyOf({ node }, recordsOf(store));
    if (policy === undefined) return [];
    const on = policy.on.map((aid) => members.get(aid)?.name ?? aid);
    return [{ name: 'of the nodes', value: savedNodes.parse({ ...policy, on }) }];
  },
  plan: ({ value }, { api, approve, nodes: online, nodeFor }) => {
    const policy = { ...value, on: [...new Set(value.on.map(nodeFor))] };
    const on = policy.on.map((name) => online.find((node) => node.name === name)?.aid);
    return {
      writes: [{ key: `autoupdate/${NODES_KEY}`, value: { ...policy, on }, except: ['setAt'] }],
      grants: [`the right to ${describePolicy({ ...policy, setAt: 0 }, (name) => name)}`],
      apply: () => api.call('autoupdate.schedule-nodes', policy).then(approve),
    };
  },
};

export const kinds: readonly StateKind[] = [apps, nodes];
