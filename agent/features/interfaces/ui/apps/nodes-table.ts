/** The nodes of a global app, with what can be done on each. */
import { toneCell } from '#agent/features/deploy/services/public/panel-parts.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { versionWord } from '#agent/features/deploy/services/public/state-words.ts';
import type { Action, Block, PanelRequest, Row } from '#agent/platform/contract/panel.ts';
import { nodeLink } from '../panels/shared.ts';
import { restartAction } from './changes.ts';

export function nodesTable(api: PanelRequest['api'], app: ServiceView): Block {
  const { name, replicas, stoppedOn = [] } = app;
  const action = (label: string, node: string, change: object, confirm: string): Action => ({
    label,
    method: 'services.set-on-node',
    input: { name, node, ...change },
    confirm,
  });
  const running = replicas.map((replica): Row => {
    const { node, state, isPinned, isAway, containers = [] } = replica;
    const pin =
      isPinned === true
        ? action('Unpin', node, { isPinned: false }, `Update ${name} on ${node} again?`)
        : action('Pin version', node, { isPinned: true }, `Leave ${node} out of the updates of ${name}?`);
    const canRestart = containers.some((container) => container.state !== 'completed');
    return {
      cells: [nodeLink(node), isAway === true ? 'away' : toneCell(state), versionWord(app, replica)],
      actions: [
        ...(canRestart ? [restartAction(api, { ...app, replicas: [replica] }, node)] : []),
        pin,
        action('Stop here', node, { isStopped: true }, `Stop ${name} on ${node}? Its data stays.`),
      ],
    };
  });
  const stopped = stoppedOn.map((node): Row => ({
    cells: [nodeLink(node), 'stopped', null],
    actions: [action('Start here', node, { isStopped: false }, `Start ${name} on ${node}?`)],
  }));
  const rows = [...running, ...stopped];
  return { kind: 'table', title: 'Nodes', columns: ['Node', 'State', 'Version'], rows, empty: 'It runs on no node.' };
}
