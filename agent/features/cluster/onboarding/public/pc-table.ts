/** The PCs that have started from the network, on the web page. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Table } from '#agent/platform/contract/panel.ts';
import { installPc } from './install-change.ts';
import { describeChoice, fitDisks, isEmpty } from './pc-disks.ts';
import { describeState, pcTitle, type PcView } from './pcs.ts';

export function pcTable(api: ApiCaller, pcs: readonly PcView[]): Table {
  return {
    kind: 'table',
    title: 'PCs that have started from the network',
    columns: ['PC', 'State', 'Known as', 'Disks'],
    rows: pcs.map((pc) => ({
      cells: [pcTitle(pc), describeState(pc), pc.member, pc.disks.map(describeChoice).join('; ') || 'none found'],
      actions: actionsOf(api, pc),
    })),
    empty: 'Connect a PC by cable, switch it on, and choose the network (PXE, IPv4) in its boot menu.',
  };
}

function actionsOf(api: ApiCaller, { mac, state, disks }: PcView): readonly Action[] {
  if (state === 'installing') return [];
  if (state === 'confirmed') return [changeAction(api, installPc, { mac, cancel: true }, { label: 'Do not install' })];
  return fitDisks(disks).map((disk) => {
    const label = isEmpty(disk) ? `Install on ${disk.name}` : `Erase ${disk.name} and install`;
    return changeAction(api, installPc, { mac, erase: disk.name }, { label, danger: !isEmpty(disk) });
  });
}
