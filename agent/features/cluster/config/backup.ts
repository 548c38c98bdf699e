import * as z from 'zod';
import type { ExpectedWrite } from '#agent/platform/contract/backup.ts';
import type { StateKind } from '#agent/platform/feature.ts';
import { entriesAt } from './history.ts';
import { CHANGES, HistoryStore } from './history-store.ts';

const saved = z.object({
  key: z.string(),
  value: z.unknown(),
  node: z.string().optional(),
  label: z.string().optional(),
});

/**
 * The fields that the mesh adds to a change when it plans it, which the signature of a restore does not cover. A
 * rollout's `check` runs a command, so it is not among them.
 */
const PLANNED_FIELDS = [
  'version',
  'id',
  'at',
  'by',
  'reason',
  'edits.*.previous',
  'edits.*.overrides',
  'rollout.stages',
  'rollout.soakMs',
];

function changeWrite({ key, value, label }: z.infer<typeof saved>, aid: string | undefined): ExpectedWrite {
  const shared = label === undefined ? 'mesh' : `label:${label}`;
  const scope = aid === undefined ? shared : `node:${aid}`;
  return { key: `config/${CHANGES}*`, value: { edits: [{ scope, key, value }] }, except: PLANNED_FIELDS };
}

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
    const aid = nodes.find(({ name }) => name === node)?.aid;
    return {
      writes: [changeWrite(edit, aid)],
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
