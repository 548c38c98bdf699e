/** The list of all nodes, with the buttons for a selection of them. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Table } from '#agent/platform/contract/panel.ts';
import { verifyActions } from '../panels/add-node.ts';
import { isOnline } from '../panels/chosen-nodes.ts';
import { powerAction } from '../panels/power-actions.ts';
import { nodeLink } from '../panels/shared.ts';
import { systemUpdateAction } from '../panels/system-update-action.ts';
import { appsCell, type Fleet, labelsOf, lastContactOf, pendingUpdates, stateIn } from './fleet.ts';
import { classAction, labelAction } from './naming-actions.ts';

/** Returns the table of all nodes. Nodes in trouble come first, because the table may have several pages. */
export function nodeList(api: ApiCaller, fleet: Fleet): Table {
  const { nodes } = fleet;
  const entries = nodes.map((node) => {
    const state = stateIn(fleet, node);
    const pending = pendingUpdates(fleet, node);
    const isInTrouble = state.tone === 'critical' || state.tone === 'warning' || pending?.tone === 'warning';
    return { node, state, pending, isInTrouble };
  });
  const behind = entries.filter(({ pending }) => pending !== null).length;
  return {
    kind: 'table',
    title: 'All nodes',
    note: `${nodes.filter(isOnline).length} of ${nodes.length} online${behind > 0 ? `, ${behind} with pending updates` : ''}`,
    columns: ['Node', 'State', 'Last contact', 'Version', 'Apps', 'Pending'],
    rows: entries
      .sort((a, b) => Number(b.isInTrouble) - Number(a.isInTrouble))
      .map(({ node, state, pending }) => ({
        id: node.aid,
        labels: labelsOf(node),
        cells: [
          nodeLink(node.name),
          state,
          lastContactOf(node),
          node.capabilities?.agentVersion ?? null,
          appsCell(fleet, node),
          pending,
        ],
        actions: verifyActions(api, node),
      })),
    actions: [
      systemUpdateAction(api, 'selected', 'Update system'),
      labelAction(api, 'selected'),
      classAction(api, 'selected'),
      powerAction(api, 'reboot', 'selected'),
      powerAction(api, 'shutdown', 'selected'),
    ],
    empty: '',
  };
}
