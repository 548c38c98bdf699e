/** Finds and describes the apps and volumes of a replaced node, and the copies of their data. */
import type { AppBackup } from '../model/schemas.ts';
import { describePrivileges } from '#agent/features/deploy/services/public/containers.ts';
import { dataPathsOf } from '#agent/features/deploy/services/public/host-data.ts';
import type { ServiceSpec } from '#agent/features/deploy/services/public/spec.ts';
import { reachesBeyondItself } from '#agent/features/deploy/services/public/versions.ts';
import { isNodeSet, serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { Board } from './replacement.ts';

/**
 * A copy of an app's data with its time, or undefined if there is none. `from` is a standby's name or a backup's
 * target.
 */
type Copy = { readonly from: string; readonly at: number } | undefined;

export interface App {
  readonly name: string;
  readonly spec: ServiceSpec;
  /**
   * The state of the app's volumes. `lost`: the former identity is their holder. `failed-over`: a standby took them
   * over from it.
   */
  readonly volumes: 'lost' | 'failed-over' | 'other' | 'none';
  /** The newest copy on a standby. Undefined if there is none, or the backup is newer. */
  readonly standby: Copy;
  readonly backup: Copy;
}

/** A backup on the disk of the dead node counts too, because its replacement gets that disk. */
function newestBackupOf(app: string, backups: readonly AppBackup[]): Partial<Pick<AppBackup, 'backedUpAt' | 'target'>> {
  const backup = backups.find(({ name }) => name === app);
  return backup?.departed ?? backup ?? {};
}

export async function appsOf(api: ApiCaller, board: Board): Promise<readonly App[]> {
  const views = await api.call('volumes.list', {});
  const { volumes: inventory } = await api.call('volumes.inventory', {});
  const backups = await api.call('backups.apps', {});
  const apps = (await api.call('services.definitions', {})).map(({ name, spec }): App => {
    const { target, backedUpAt } = newestBackupOf(name, backups);
    const backup = target == null ? undefined : { from: target, at: backedUpAt ?? 0 };
    const own = views.filter(({ service }) => service === name);
    const [view] = own;
    if (view === undefined) return { name, spec, volumes: 'none', standby: undefined, backup };
    const [standby] = (own.every(({ kind }) => kind === 'replicated') ? view.copies : [])
      .filter(({ isOnline, isDamaged }) => isOnline && isDamaged !== true)
      .map(({ node, snapshotAt }) => ({ from: node, at: snapshotAt ?? 0 }))
      .filter(({ at }) => at > (backup?.at ?? 0))
      .sort((a, b) => b.at - a.at);
    if (inventory.some(({ service, holder }) => service === name && holder === board.formerAid))
      return { name, spec, volumes: 'lost', standby, backup };
    const hasFailedOver = view.holder !== board.name && view.loss?.node === board.name;
    return { name, spec, volumes: hasFailedOver ? 'failed-over' : 'other', standby, backup };
  });
  return apps.filter(
    ({ spec, volumes }) => spec.on.includes(board.formerAid) || ['lost', 'failed-over'].includes(volumes),
  );
}

export function describeApp(app: App, board: Board, lostSecrets: readonly string[]): string {
  const getsGrant = app.spec.on.includes(board.formerAid) && reachesBeyondItself(app.name, app.spec);
  const grant = getsGrant ? `, and grant it ${describePrivileges(app.spec, app.name)}` : '';
  const need = Object.values(app.spec.secrets).some((name) => lostSecrets.includes(name))
    ? "; its passwords were only on the old card, so it also needs the backup's recovery key, or you enter them again"
    : '';
  return describeData(app, board) + grant + need;
}

function describeData({ name, spec, volumes, standby, backup }: App, { dataDisk }: Board): string {
  if (volumes === 'failed-over') return `move ${name} back to it, which restarts ${name} once`;
  if (volumes !== 'lost' && dataPathsOf(spec).length === 0) return `let ${name} run on it`;
  const copy = volumes === 'lost' ? (standby ?? backup) : backup;
  if (copy === undefined) return `return ${name} only if its data is on the node's disks, since it has no copy`;
  const source = `${copy === standby ? 'the copy on' : 'the backup in'} ${copy.from} of ${formatTimestamp(copy.at)}`;
  return `return ${name} with the data from ${dataDisk === undefined ? '' : 'its data disk, or else from '}${source}`;
}

export function repinned(spec: ServiceSpec, { aid, formerAid }: Board): ServiceSpec {
  return { ...spec, on: spec.on.map((node) => (node === formerAid ? aid : node)) };
}

export interface NodeSet {
  /** The name of a global app's volumes on one node, as `APP@NODE`. */
  readonly name: string;
  readonly backup: Copy;
  /**
   * The set of volumes that the new system has already created for this app, as it does if it was not recognised as a
   * replacement.
   */
  readonly substitute: string | undefined;
}

export async function nodeSetsOf(api: ApiCaller, { aid, formerAid }: Board): Promise<readonly NodeSet[]> {
  const { volumes } = await api.call('volumes.inventory', {});
  const backups = await api.call('backups.apps', {});
  const heldBy = (node: string): readonly string[] => [
    ...new Set(volumes.flatMap(({ service, holder }) => (holder === node && isNodeSet(service) ? service : []))),
  ];
  return heldBy(formerAid).map((name) => {
    const { target, backedUpAt } = newestBackupOf(serviceOfSet(name), backups);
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
