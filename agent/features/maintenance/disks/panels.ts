/** Disks on the web page. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Block, Cell, Panel, Row } from '#agent/platform/contract/panel.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { NodeDisks } from './public/schemas.ts';
import { describeLossFully, describeMove } from './describe.ts';
import { controlMoveAction, disksOfMesh, useDiskAction } from './public/actions.ts';
import { describeContents, requestFor, roleOf, usableOn } from './public/use-disk.ts';

export const panels: readonly Panel[] = [
  {
    id: 'disks',
    title: 'Disks',
    summary: 'The drives and cards in your nodes. Volumes and files are kept on them.',
    async checklist({ api }) {
      const reports = await disksOfMesh(api);
      const actions = reports
        .filter(({ path, move }) => path === null && move === null)
        .flatMap((report) =>
          report.disks
            .filter((disk) => roleOf(report, disk) === 'unused' && disk.isForBackups !== true)
            .map((disk) => ({
              ...useDiskAction(api, report.node, requestFor(disk, false)),
              label: `Keep the data of ${report.node} on the disk ${disk.name}`,
            })),
        );
      return [
        { kind: 'details', title: 'Data disk', entries: reports.map((each) => [each.node, stateOf(each)]), actions },
      ];
    },
    async load({ api }) {
      const load = (node: string): Promise<readonly Block[]> =>
        api.call('disks.list', { node }).then(
          (report) => blocksOf(api, report),
          (error: unknown) => [{ kind: 'details', title: node, entries: [['Unknown', messageOf(error)]] }],
        );
      const { nodes } = await api.call('status', {});
      return (await Promise.all(nodes.map(({ name }) => load(name)))).flat();
    },
  },
];

function stateOf({ path, place, problem, move }: NodeDisks): Cell {
  if (move !== null) return { text: describeMove(move), tone: move.failure === null ? 'active' : 'warning' };
  if (problem !== null) return { text: problem, tone: 'critical' };
  if (path !== null) return { text: `On ${place}`, tone: 'good' };
  return { text: 'On the system disk. If that is a card, plug in a USB disk.', tone: 'muted' };
}

function blocksOf(api: ApiCaller, report: NodeDisks): readonly Block[] {
  const { node, move, problem, losses = [] } = report;
  const rows = report.disks.map((disk): Row => {
    const role = roleOf(report, disk);
    const canBeUsed = role === 'unused' || (role === 'mounted' && usableOn(disk) !== undefined);
    const isForBackups = disk.isForBackups === true && role !== 'data' && role !== 'system';
    const isOffered = canBeUsed && !isForBackups && move?.failure !== null;
    return {
      cells: [disk.device, disk.name, describeContents(disk), isForBackups ? 'backups' : role],
      actions: isOffered ? [useDiskAction(api, node, requestFor(disk, problem !== null))] : [],
    };
  });
  const controls = move?.failure === null ? (['cancel'] as const) : (['resume', 'cancel'] as const);
  return [
    {
      kind: 'details',
      title: node,
      entries: [['Data', stateOf(report)], ...losses.map((loss) => ['Lost', describeLossFully(loss)] as const)],
      actions:
        move === null || move.step === 'cleaning' ? [] : controls.map((each) => controlMoveAction(api, node, each)),
    },
    {
      kind: 'table',
      title: `Disks of ${node}`,
      columns: ['Device', 'Disk', 'Contents', 'Use'],
      rows,
      empty: 'A disk that you plug in appears here.',
    },
  ];
}
