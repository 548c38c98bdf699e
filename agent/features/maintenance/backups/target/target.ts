/** Opens the folder or remote address that a command names. */
import { hostname } from 'node:os';
import { join, posix, resolve } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import type { RecoveryFile } from '#agent/features/storage/objects/public/recovery-file.ts';
import { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { isFault } from '#core/errors/fault.ts';
import { BackupFolder } from '../format/backup-folder.ts';
import { type Address, addressOf } from '../storage/address.ts';
import { badCredentials, type Credentials, credentialsSchema } from '../storage/credentials.ts';
import { credentialsInEnvironment, credentialsInFile, personalSshKey } from '../storage/find-credentials.ts';
import { LocalStorage } from '../storage/local-storage.ts';
import { nodeStorage } from '../storage/node-storage.ts';
import type { Storage } from '../storage/storage.ts';
import type { Environment } from '#mesh/driver/operator/user-folder.ts';
import type { Place } from '../model/schemas.ts';

export interface Target {
  readonly folder: BackupFolder;
  readonly found: Awaited<ReturnType<BackupFolder['identify']>>;
  /** True if the target has the backup of another mesh, so that this mesh's backup is in a subfolder. */
  readonly isNested: boolean;
  /** The credentials that a restore needs, for the recovery file. */
  readonly toKeep: RecoveryFile['targets'];
}

/** How a process reaches a target. */
export interface TargetAccess {
  readonly client: AgentClient;
  readonly env: Environment;
  readonly signal: AbortSignal;
  /** True if the process is a node's worker, which may install rclone and needs its agent. */
  readonly isWorker: boolean;
  readonly credentialsFile?: string | undefined;
  readonly bytesPerSecond?: number | undefined;
}

/**
 * Returns the place that a typed target names: a remote address, or a folder of this computer, which is either the
 * agent's node or an operator's computer.
 */
export async function placeOf(client: AgentClient, typed: string): Promise<Place> {
  const address = addressOf(typed);
  if (address !== undefined) return { path: address.text };
  return { path: resolve(typed), ...((await client.remote()) === undefined ? {} : { computer: hostname() }) };
}

/**
 * Opens the backup in a folder or at an address. The key selects the backup, so the same address also serves a mesh
 * that was restored from it. The caller closes the storage.
 */
export async function openTarget(
  typed: string,
  keys: RecoveryFile,
  access: TargetAccess,
  limited: 'uploads' | 'both' = 'both',
): Promise<Target> {
  const address = addressOf(typed);
  if (address !== undefined && access.isWorker)
    await (await import('../storage/remote-storage.ts')).RemoteStorage.install();
  const own = address && (await credentialsOf(address, keys, access));
  const toKeep = address === undefined || own === undefined ? {} : { [address.text]: JSON.stringify(own) };
  return identify(keys, toKeep, async (subfolder) => {
    if (address === undefined) return new LocalStorage(subfolder === undefined ? typed : join(typed, subfolder));
    const { RemoteStorage } = await import('../storage/remote-storage.ts');
    return RemoteStorage.open({
      address: subfolder === undefined ? address : { ...address, path: `${address.path}/${subfolder}` },
      credentials: own ?? (await personalSshKey(address, access.env)),
      bytesPerSecond: access.bytesPerSecond,
      limited,
      env: { PATH: process.env['PATH'], ...access.env },
      signal: access.signal,
    });
  });
}

/** Opens a backup in a node's folder through the mesh, for reading only. */
export function openOnNode(
  node: string,
  path: string,
  keys: RecoveryFile,
  { client, signal }: TargetAccess,
): Promise<Target> {
  return identify(keys, {}, (subfolder) => {
    const prefix = subfolder === undefined ? '' : `${subfolder}/`;
    return nodeStorage(posix.join(path, subfolder ?? ''), (file) =>
      client.stream('backups.read', { node, path, ...file, folder: prefix + file.folder }, { signal }),
    );
  });
}

export async function identify(
  keys: RecoveryFile,
  toKeep: Target['toKeep'],
  openStorage: (subfolder: string | undefined) => Promise<Storage> | Storage,
): Promise<Target> {
  const key = new StoreKey(Buffer.from(keys.storeKey, 'hex'));
  const subfolder = `mesh-${key.id.slice(0, 8)}`;
  const open = async (isNested: boolean): Promise<Target> => {
    const folder = new BackupFolder(await openStorage(isNested ? subfolder : undefined), key);
    try {
      return { folder, found: await folder.identify(), isNested, toKeep };
    } catch (error) {
      await folder.storage.close();
      throw error;
    }
  };

  const top = await open(false);
  if (top.found === 'ours' || top.found === 'empty') return top;
  await top.folder.storage.close();
  const nested = await open(true);
  // The owner may have deleted the earlier backup around it.
  return nested.found === 'ours' || top.found === 'other-key' ? nested : { ...nested, found: 'other-files' };
}

/**
 * Returns a target's credentials from `--credentials`, the recovery file, the mesh's secret or the environment, in this
 * order. Undefined for SFTP without any.
 */
export async function credentialsOf(
  address: Address,
  keys: RecoveryFile,
  access: TargetAccess,
): Promise<Credentials | undefined> {
  const env = { PATH: process.env['PATH'], ...access.env };
  const file = access.credentialsFile;
  if (file !== undefined) return credentialsInFile(address, file, env);
  const stored = keys.targets[address.text] ?? (await secretOfMesh(address, access));
  if (stored === null) return address.kind === 'sftp' ? undefined : credentialsInEnvironment(address, env);
  try {
    return credentialsSchema.parse(JSON.parse(stored));
  } catch {
    throw badCredentials(
      `the stored credentials of ${address.text} are damaged`,
      inTerminal('Add --credentials FILE.'),
    );
  }
}

/**
 * Returns the target's credentials from the mesh's secret, or null. Outside a worker a failure is ignored, because a
 * backup can be listed with its key and without an agent.
 */
function secretOfMesh({ text: path }: Address, { client, isWorker }: TargetAccess): Promise<string | null> {
  return client
    .call('backups.credentials', { path })
    .catch((error: unknown) => (isFault(error) && !isWorker ? null : Promise.reject(error)));
}
