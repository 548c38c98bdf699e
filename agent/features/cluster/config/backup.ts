import * as z from 'zod';
import type { StateKind } from '#agent/platform/feature.ts';
import { entriesAt } from './history.ts';
import { HistoryStore } from './history-store.ts';

const saved = z.object({
  key: z.string(),
  value: z.unknown(),
  node: z.string().optional(),
  label: z.string().optional(),
});

const settings: StateKind<z.infer<typeof saved>> = {
  kind: 'setting',
  schema: saved,
  isFirst: true,
  list: ({ store, members }) =>
    entriesAt(new HistoryStore(store).local()).flatMap(({ scope, key, value }) => {
      const label = /^label:(.*)/s.exec(scope)?.[1];
      const node = members.list().find(({ aid }) => scope === `node:${aid}`)?.name;
      const isOfFormerNode = scope.startsWith('node:') && node === undefined;
      if (key === 'name' || isOfFormerNode) return [];
      const where = node ?? label;
      return [{ name: where === undefined ? key : `${key} of ${where}`, value: { key, value, node, label } }];
    }),
  plan: ({ value: edit }, { api, approve, nodes, nodeFor }) => {
    const isAbsent = edit.node !== undefined && !nodes.some(({ name }) => name === edit.node);
    const text = JSON.stringify(edit.value);
    // Labels follow the apps that they place. Other settings of a node describe its hardware or network.
    if (isAbsent && !edit.key.startsWith('labels.')) return `no node has that name; its value was ${text}`;
    const node = isAbsent ? nodeFor(edit.node ?? '') : edit.node;
    return {
      // A setting can allow access to folders and programs.
      grants: [`the value ${text}`],
      notes: isAbsent ? [`on ${node ?? ''}`] : [],
      apply: async () => {
        const response = await api.call('config.change', { edits: [{ ...edit, node }], by: 'a restore' });
        await approve(response);
        if (response.change !== null) await api.call('config.await', { version: response.change.version });
      },
    };
  },
};

export const kinds: readonly StateKind[] = [settings];
