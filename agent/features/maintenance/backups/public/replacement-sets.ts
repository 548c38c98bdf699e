/** Returns the volumes that global apps had on a replaced node. */
import { refused } from '#agent/features/deploy/volumes/public/errors.ts';
import { isNodeSet, serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { recover } from './replacement-apps.ts';
import type { Board, Caller, Performer } from './replacement-parts.ts';

export interface NodeSet {
  /** `APP@NODE`. */
  readonly name: string;
  readonly backup: { readonly from: string; readonly at: number } | undefined;
  /** The set that the new system has begun, as it does if nothing showed it to be a replacement. */
  readonly substitute: string | undefined;
}

export async function nodeSetsOf(api: Caller, { aid, formerAid }: Board): Promise<readonly NodeSet[]> {
  const { volumes } = await api.call('volumes.inventory', {});
  const backups = await api.call('backups.apps', {});
  const heldBy = (node: string): readonly string[] => [
    ...new Set(volumes.flatMap(({ service, holder }) => (holder === node && isNodeSet(service) ? service : []))),
  ];
  return heldBy(formerAid).map((name) => {
    const { target, backedUpAt } = backups.find((each) => each.name === serviceOfSet(name)) ?? {};
    return {
      name,
      backup: target == null ? undefined : { from: target, at: backedUpAt ?? 0 },
      substitute: heldBy(aid).find((set) => serviceOfSet(set) === serviceOfSet(name)),
    };
  });
}

export function describeNodeSet({ name, backup, substitute }: NodeSet, { dataDisk }: Board): string {
  const into =
    substitute === undefined ? '' : `, into ${substitute}, whose contents are set aside, and then remove ${name}`;
  if (backup === undefined)
    return `return the volumes ${name} only if they are on the node's disks, since they have no backup${into}`;
  const disk = dataDisk === undefined ? '' : 'its data disk, or else from ';
  return `return the volumes ${name} from ${disk}the backup in ${backup.from} of ${formatTimestamp(backup.at)}${into}`;
}

export async function returnNodeSet(performer: Performer, board: Board, { name, backup }: NodeSet): Promise<void> {
  if (await recover(performer.api, board, name)) return;
  if (backup === undefined)
    throw refused(
      'no disk or backup has them',
      `If the old card can be read, connect it. To start ${serviceOfSet(name)} there without them, run \`robonet volume remove ${name}\`.`,
    );
  await performer.restore({ volume: name, from: backup.from });
}
