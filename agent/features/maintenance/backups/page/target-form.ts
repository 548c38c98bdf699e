/** The fields with which the page asks for a backup's target. */
import { posix } from 'node:path';
import { disksOfMesh } from '#agent/features/maintenance/disks/public/actions.ts';
import { roleOf, usableOn } from '#agent/features/maintenance/disks/public/use-disk.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Field, Values } from '#agent/platform/contract/panel.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { parseAddress } from '../storage/address.ts';
import { type Credentials, OWN_REMOTE } from '../storage/credentials.ts';

/**
 * Returns the form fields that select a backup's target. A choice is `remote`, `disk NODE MOUNT_POINT` or `known -
 * TARGET`. The data disk is not offered for a new backup.
 */
export async function targetFields(api: ApiCaller, isRestore: boolean): Promise<Field[]> {
  const known = isRestore ? await api.call('backups.list', {}) : [];
  const disks = (await disksOfMesh(api)).flatMap((report) =>
    report.disks.flatMap((disk) => {
      const folder = usableOn(disk)?.mountedAt;
      const role = roleOf(report, disk);
      if (folder == null || role === 'system' || (role === 'data' && !isRestore)) return [];
      return { value: `disk ${report.node} ${folder}`, label: `Disk ${disk.name} on ${report.node}` };
    }),
  );
  const choices = [
    ...known.map(({ path, disk }) => ({
      value: `known - ${path}`,
      label: disk === undefined ? path : `${disk}, folder ${posix.basename(path)}`,
    })),
    ...disks,
    { value: 'remote', label: 'S3 storage' },
  ];
  const hint = 'A disk is listed once you have chosen it for backups, under Set-up.';
  return [
    { name: 'target', label: 'Where', choices, hint },
    { name: 'folder', label: 'Folder', value: 'backup', shownFor: 'disk' },
    { name: 'address', label: 'Address', hint: 'Such as s3://bucket/home.', shownFor: 'remote' },
    { name: 'endpoint', label: 'Endpoint', optional: true, hint: 'Empty for Amazon.', shownFor: 'remote' },
    { name: 'id', label: 'Access key ID', optional: isRestore, shownFor: 'remote' },
    { name: 'secret', label: 'Secret key', kind: 'secret', optional: isRestore, shownFor: 'remote' },
  ];
}

export function targetOf(values: Values): { path: string; node?: string; credentials?: Credentials } {
  const typed = (name: string): string => values[name]?.trim() ?? '';
  const [, kind, node = '', path = ''] = /^(\w+) (\S+) (.+)$/.exec(typed('target')) ?? [];
  if (kind === 'known') return { path };
  if (kind === 'disk') return { node, path: posix.resolve(path + posix.resolve('/', typed('folder'))) };
  const address = parseAddress(typed('address'));
  // A recovery key may hold the credentials, for any kind of target.
  if (address !== undefined && typed('id') === '') return { path: address.text };
  if (address?.kind !== 's3')
    throw new Fault(ERROR_CODE.invalidCommandLine, 'That is not the address of a bucket.', {
      next: 'Write s3://BUCKET/FOLDER.',
    });
  const endpoint = typed('endpoint');
  const options = { access_key_id: typed('id'), secret_access_key: typed('secret'), ...(endpoint && { endpoint }) };
  return { path: address.text, credentials: { remotes: { [OWN_REMOTE]: options } } };
}
