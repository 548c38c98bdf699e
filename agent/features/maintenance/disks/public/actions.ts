/** The page's buttons for disks. */
import * as z from 'zod';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action } from '#agent/platform/contract/panel.ts';
import { controlRequest, type NodeDisks, type UseRequest, useRequest } from './schemas.ts';
import { describePreparation, describeUse, requestFor, roleOf, usableOn } from './use-disk.ts';

const nodes = z.tuple([z.string()]);
const operation = z.discriminatedUnion('name', [
  z.object({ name: z.literal('disks.use'), input: useRequest, nodes }),
  z.object({ name: z.literal('disks.control'), input: controlRequest, nodes }),
]);

/** For a remedy that requests one of this feature's operations. */
export function diskActionFor(api: ApiCaller, request: unknown): Action | undefined {
  const { data } = operation.safeParse(request);
  if (data === undefined) return undefined;
  const [node] = data.nodes;
  return data.name === 'disks.use' ? useDiskAction(api, node, data.input) : controlMoveAction(node, data.input.action);
}

export function useDiskAction(api: ApiCaller, node: string, input: UseRequest): Action {
  const place = input.disk === 'system' ? 'the system disk' : input.disk;
  return {
    label: `${input.erase === undefined ? 'Use' : 'Erase and use'} ${place}`,
    submit: input.erase === undefined ? 'Use it' : 'Erase',
    method: 'approvals.request',
    input: { name: 'disks.use', input, nodes: [node] },
    danger: input.erase !== undefined || input.replace,
    preview: async () => ({ steps: [`This will ${describeUse(await api.call('disks.list', { node }), input)}.`] }),
    done: 'The move has begun. Its progress is under Disks.',
  };
}

/** Of the nodes that answer. */
export async function disksOfMesh(api: ApiCaller): Promise<readonly NodeDisks[]> {
  const online = (await api.call('status', {})).nodes.filter(({ self, liveness }) => self || liveness === 'up');
  return (await Promise.all(online.map(({ aid }) => api.call('disks.list', { node: aid }).catch(() => [])))).flat();
}

/** One for each unused disk. None erases a disk if `isForRestore`. */
export async function backupDiskActions(api: ApiCaller, isForRestore: boolean): Promise<readonly Action[]> {
  return (await disksOfMesh(api)).flatMap((report) =>
    report.disks.flatMap((disk): Action | [] => {
      const erases = usableOn(disk) === undefined;
      if (roleOf(report, disk) !== 'unused' || (erases && isForRestore)) return [];
      const input = requestFor(disk, false);
      const title = `the disk ${disk.name} on ${report.node}`;
      return {
        label: isForRestore ? `Open ${title}` : `${erases ? 'Erase' : 'Use'} ${title} for backups`,
        submit: erases ? 'Erase' : 'Use it',
        method: 'approvals.request',
        input: { name: 'disks.mount', input, nodes: [report.node] },
        danger: erases,
        confirm: `This will ${describePreparation(report, disk.device, input.erase)}.`,
        done: `The disk is ready. Now choose “${isForRestore ? 'Restore a mesh' : 'Set up a backup'}”.`,
      };
    }),
  );
}

export function controlMoveAction(node: string, action: 'resume' | 'cancel'): Action {
  const label = action === 'resume' ? 'Resume the move' : 'Cancel the move';
  return {
    label,
    method: 'approvals.request',
    input: { name: 'disks.control', input: { action }, nodes: [node] },
    confirm: `${label} of ${node}'s data?`,
  };
}
