/** A volume whose `driver_opts` name an NFS or CIFS share. The node that runs the app mounts it. */
import { child, type Field, FieldError, textOf } from '#agent/lib/compose/field.ts';
import { forbiddenShareOption } from '#agent/platform/workloads/container-shares.ts';
import type { ContainerMount } from '#agent/platform/workloads/container-spec.ts';
import type { Draft } from './draft.ts';

type Share = Omit<Extract<ContainerMount, { type: 'share' }>, 'target'>;

const FILE_SYSTEMS = new Map<string, Share['fileSystem']>([
  ['nfs', 'nfs'],
  ['nfs4', 'nfs4'],
  ['cifs', 'cifs'],
  ['smb3', 'cifs'],
]);
const ADDRESS_OPTION = /^(?:addr|ip)=/;

/** Returns the share that the `driver_opts` of the volume `name` describe, or undefined if they describe none. */
export function shareOf(draft: Draft, name: string, settings: Field | undefined, subpath = ''): Share | undefined {
  const fileSystem = FILE_SYSTEMS.get(textOf(child(settings, 'type')));
  if (settings === undefined || fileSystem === undefined) return undefined;
  const given = child(settings, 'o') ?? { at: settings.at, value: '' };
  const { addresses = [], others = [] } = Object.groupBy(textOf(given).split(','), (option) =>
    ADDRESS_OPTION.test(option) ? 'addresses' : 'others',
  );
  const device = textOf(child(settings, 'device'));
  const [, host, path] = (fileSystem === 'cifs' ? /^\/\/([^/]+)(\/.+)$/ : /^(.*?):(\/.*)$/).exec(device) ?? [];
  const server = (addresses.at(-1)?.replace(ADDRESS_OPTION, '') ?? host ?? '').replace(/^\[(.*)\]$/, '$1');
  if (path === undefined || server === '') {
    const example = fileSystem === 'cifs' ? 'device: //nas/media' : 'o: addr=nas` and `device: ":/export/media"';
    throw new FieldError(settings.at, `the share needs a server and a path, as in \`${example}\``);
  }
  const options = others.join();
  const forbidden = forbiddenShareOption(options);
  if (forbidden !== undefined) throw new FieldError(given.at, `a share cannot have the option ${forbidden}; remove it`);
  const isPrivate = given.isPrivate === true || /(?:^|,)pass\w*=[^,]/.test(options);
  return {
    type: 'share',
    fileSystem,
    server,
    source: subpath === '' ? path : `${path}/${subpath}`,
    options: draft.valueOf({ ...given, value: options, isPrivate }, `options of ${name}`),
  };
}
