/** The page's buttons for disks. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { controlMove, useDisk } from './changes.ts';
import * as z from 'zod';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action } from '#agent/platform/contract/panel.ts';
import { controlRequest, type NodeDisks, type UseRequest, useRequest } from './schemas.ts';
import { describePreparation, requestFor, roleOf, usableOn } from './use-disk.ts';

const nodes = z.tuple([z.string()]);
const operation = z.discriminatedUnion('name', [
  z.object({ name: z.literal('disks.use'), input: useRequest, nodes }),
  z.object({ name: z.literal('disks.control'), input: controlRequest, nodes }),
]);

/** Returns the button for a remedy that requests `disks.use` or `disks.control`. Undefined for any other request. */
export function diskActionFor(api: ApiCaller, request: unknown): Action | undefined {
  const { data } = operation.safeParse(request);
  if (data === undefined) return undefined;
  const [node] = data.nodes;
  return data.name === 'disks.use'
    ? useDiskAction(api, node, data.input)
    : controlMoveAction(api, node, data.input.action);
}

export function useDiskAction(api: ApiCaller, node: string, input: UseRequest): Action {
  const place = input.disk === 'system' ? 'the system disk' : input.disk;
  return changeAction(
    api,
    useDisk,
    { ...input, node },
    {
      label: `${input.erase === undefined ? 'Use' : 'Erase and use'} ${place}`,
      submit: input.erase === undefined ? 'Use it' : 'Erase',
      danger: input.erase !== undefined || input.replace,
    },
  );
}

/** The reading that each client has under way. Three steps of the set-up checklist need it at once. */
const readings = new WeakMap<ApiCaller, Promise<readonly NodeDisks[]>>();

/** Returns the disk reports of all online nodes that respond. */
export function disksOfMesh(api: ApiCaller): Promise<readonly NodeDisks[]> {
  const reading = readings.get(api) ?? readDisks(api).finally(() => readings.delete(api));
  readings.set(api, reading);
  return reading;
}

async function readDisks(api: ApiCaller): Promise<readonly NodeDisks[]> {
  const online = (await api.call('status', {})).nodes.filter(({ self, liveness }) => self || liveness === 'up');
  return (await Promise.all(online.map(({ aid }) => api.call('disks.list', { node: aid }).catch(() => [])))).flat();
}

/**
 * Returns a button for each unused disk, which mounts it for backups. With `isForRestore`, disks that would need
 * erasing are left out.
 */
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

export function controlMoveAction(api: ApiCaller, node: string, action: 'resume' | 'cancel'): Action {
  return changeAction(
    api,
    controlMove,
    { node, action },
    { label: action === 'resume' ? 'Resume the move' : 'Cancel the move' },
  );
}
