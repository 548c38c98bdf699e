/** The nodes of a global app, with what can be done on each. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { setOnNode } from '#agent/features/deploy/services/public/replica-changes.ts';
import { toneCell } from '#agent/features/deploy/services/public/panel-parts.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { versionWord } from '#agent/features/deploy/services/public/state-words.ts';
import type { Action, Block, PanelRequest, Row } from '#agent/platform/contract/panel.ts';
import { nodeLink } from '../panels/shared.ts';
import { restartAction } from './changes.ts';

export function nodesTable(api: PanelRequest['api'], app: ServiceView): Block {
  const { replicas, stoppedOn = [] } = app;
  const running = replicas.map((replica): Row => {
    const { node, state, isAway } = replica;
    return {
      cells: [nodeLink(node), isAway === true ? 'away' : toneCell(state), versionWord(app, replica)],
      actions: actionsOnNode(api, app, node),
    };
  });
  const stopped = stoppedOn.map((node): Row => ({
    cells: [nodeLink(node), 'stopped', null],
    actions: actionsOnNode(api, app, node),
  }));
  const rows = [...running, ...stopped];
  return { kind: 'table', title: 'Nodes', columns: ['Node', 'State', 'Version'], rows, empty: 'It runs on no node.' };
}

export function actionsOnNode(api: PanelRequest['api'], app: ServiceView, node: string): readonly Action[] {
  const { name, stoppedOn = [] } = app;
  const action = (label: string, change: { isPinned: boolean } | { isStopped: boolean }): Action =>
    changeAction(api, setOnNode, { name, node, ...change }, { label });
  const replica = app.replicas.find((each) => each.node === node);
  if (replica === undefined || stoppedOn.includes(node)) return [action('Start here', { isStopped: false })];
  const canRestart = replica.containers?.some(({ state }) => state !== 'completed') === true;
  return [
    ...(canRestart ? [restartAction(api, { ...app, replicas: [replica] }, node)] : []),
    replica.isPinned === true ? action('Unpin', { isPinned: false }) : action('Pin version', { isPinned: true }),
    action('Stop here', { isStopped: true }),
  ];
}
