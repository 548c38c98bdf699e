/** Trust scores and Sentinel's findings, as the node that serves the page sees them. */
import { inTerminal } from '#core/errors/advice.ts';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { releaseNode } from '#agent/features/security/sentinel/public/release-changes.ts';
import { trustWords } from '#agent/cli/node-text.ts';
import type { PeerView } from '#agent/features/security/sentinel/contract.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Cell, Table } from '#agent/platform/contract/panel.ts';
import { type Blocks, type CorePanel, time } from './shared.ts';

const STAGE_TONES = { normal: 'good', alert: 'warning', quarantine: 'critical', disconnect: 'critical' } as const;

export const trustPanel: CorePanel = {
  id: 'trust',
  title: 'Trust',
  async load({ api, item, status }) {
    const { peers, mode, doubt } = await api.call('sentinel.status', {});
    if (item !== undefined) return peerPage(api, item, peers);
    const byAid = new Map(peers.map((peer) => [peer.aid, peer]));
    const rows = status.nodes
      .filter(({ self }) => !self)
      .map((node) => ({
        cells: [
          { text: node.name, link: { panel: 'trust', item: node.name } },
          trustWords(node),
          node.access?.admission ?? null,
          stageOf(byAid.get(node.aid)),
        ],
        actions: actionsOf(api, byAid.get(node.aid)),
      }));
    const observing = {
      text: 'Sentinel only observes: it raises alerts but quarantines nobody.',
      ...inTerminal('Run `robonet sentinel mode enforce`.'),
    };
    const notices = [
      ...(mode === 'observe' ? [observing] : []),
      ...(doubt === null ? [] : [{ text: doubt, next: '' }]),
    ];
    return [
      { kind: 'notices', notices: notices.map((notice) => ({ ...notice, tone: 'active' })) },
      {
        kind: 'table',
        title: `Peers of ${status.self.name}`,
        columns: ['Node', 'Trust', 'Admission', 'Sentinel'],
        rows,
        empty: 'This node has no peers yet. Add a node under Nodes.',
      },
      sentinelHistory(peers),
    ];
  },
};

async function peerPage(api: ApiCaller, name: string, peers: readonly PeerView[]): Promise<Blocks> {
  const { peer: node, steps, result } = await api.call('trust', { node: name });
  const peer = peers.find(({ aid }) => aid === node.aid);
  return [
    {
      kind: 'details',
      title: 'Standing',
      entries: [
        ['Trust', trustWords(node)],
        ['Admission', node.access?.admission ?? null],
        ['Sentinel', stageOf(peer)],
        ['Next step', node.access?.remedy ?? (peer === undefined || peer.stage === 'normal' ? null : peer.next)],
      ],
      actions: actionsOf(api, peer),
    },
    {
      kind: 'table',
      title: 'Trust history',
      columns: ['Event', 'After first contact', 'Score before', 'Score after', 'Level'],
      rows: steps.toReversed().map(({ text, next, fromMs, before, after, levelAfter }) => ({
        cells: [
          next === null ? text : `${text}. ${next}`,
          { value: fromMs, unit: 'ms' },
          before.toFixed(2),
          after.toFixed(2),
          `T${levelAfter}`,
        ],
      })),
      empty: 'Nothing has changed its score yet.',
    },
    { kind: 'text', title: 'How the score is computed', text: result.join('\n') },
    sentinelHistory(peer === undefined ? [] : [peer]),
  ];
}

function sentinelHistory(peers: readonly PeerView[]): Table {
  const entries = peers
    .flatMap(({ name, history }) => history.map((entry) => ({ name, ...entry })))
    .sort((a, b) => b.at - a.at);
  const rows = entries.map(({ name, at, text }) => ({ cells: [name, time(at), text] }));
  return {
    kind: 'table',
    title: 'Sentinel history',
    columns: ['Node', 'When', 'Finding'],
    rows,
    empty: 'Sentinel has seen nothing unusual.',
  };
}

function stageOf(peer: PeerView | undefined): Cell {
  return peer === undefined ? null : { text: peer.stage, tone: STAGE_TONES[peer.stage] };
}

function actionsOf(api: ApiCaller, peer: PeerView | undefined): readonly Action[] {
  if (peer === undefined || peer.stage === 'normal') return [];
  return [changeAction(api, releaseNode, { node: peer.aid }, { label: 'Release' })];
}
