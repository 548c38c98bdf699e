/** Settings and their history on the web page. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Block, Panel, Values } from '#agent/platform/contract/panel.ts';
import { diffLines, showValue } from './public/diff-lines.ts';
import { changeSettings } from './public/changes.ts';
import type { ChangeInput } from './public/schemas.ts';

const TONES = { applied: 'good', running: 'active', reverted: 'critical', cancelled: 'muted' } as const;

function editAction(api: ApiCaller, key: string): Action {
  const fields = [
    { name: 'text', label: `Value of ${key}`, optional: true, hint: 'For all nodes. Empty is the default.' },
  ];
  const inputOf = ({ text }: Values): ChangeInput => ({ edits: [{ key, ...(text && { text }) }] });
  return changeAction(api, changeSettings, inputOf, { label: 'Change', subject: key, fields });
}

export const panels: readonly Panel[] = [
  {
    id: 'config',
    title: 'Configuration',
    async load({ api, item }) {
      const { nodes, unreachable } = await api.call('config.get', { key: item });
      const settings: Block = {
        kind: 'table',
        title: item === undefined ? `Settings on ${nodes[0]?.node ?? 'this node'}` : 'Value on each node',
        columns: [item === undefined ? 'Setting' : 'Node', 'Value', 'Source'],
        rows: [
          ...nodes.flatMap((node) =>
            node.settings.map(({ key, value, source, conflict }) => ({
              cells: [
                item === undefined ? { text: key, link: { panel: 'config', item: key } } : node.node,
                { text: showValue(value), code: true },
                conflict === null ? source : ({ text: conflict, tone: 'warning' } as const),
              ],
            })),
          ),
          ...unreachable.map((node) => ({ cells: [node, null, { text: 'unreachable', tone: 'critical' } as const] })),
        ],
        empty: 'No settings.',
      };
      const changes = (await api.call('config.history', {})).filter(
        ({ edits }) => item === undefined || edits.some(({ key }) => key === item),
      );
      const history: Block = {
        kind: 'table',
        title: 'Changes',
        columns: ['Version', 'State', 'Change', 'By', 'When', 'Reason'],
        rows: changes.map((change) => {
          const { version, state, by, at, reason } = change;
          return {
            cells: [
              version,
              { text: state, tone: TONES[state] },
              diffLines(change).join('; '),
              by,
              { value: at, unit: 'time' },
              reason || null,
            ],
          };
        }),
        empty: 'No changes yet. Make one with `robonet config set KEY VALUE`.',
      };
      if (item === undefined) return [settings, history];
      return [{ kind: 'toolbar', actions: [editAction(api, item)] }, settings, history];
    },
  },
];
