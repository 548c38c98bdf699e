/** What `build-inspect.pl` has found in an image. Pure. */

export interface FileStatus {
  readonly isFolder: boolean;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly modifiedSeconds: number;
  readonly size: number;
  /** The number of a folder's entries. It is known only for folders on the way to an absolute path of the query. */
  readonly entries: number;
}

export interface ImageView {
  /** Each absolute path of the query, with its symbolic links resolved. */
  readonly resolved: readonly string[];
  /** The files that exist among those paths, the folders above them, and the relative paths of the query. */
  readonly files: ReadonlyMap<string, FileStatus>;
  readonly passwd: string;
  readonly group: string;
}

const TYPE_BITS = 0o170000;
const FOLDER_TYPE = 0o040000;

export const queryOf = (paths: readonly string[]): Buffer => Buffer.from(`${paths.join('\0')}\0`);

export function parseView(output: string): ImageView {
  const [passwd = '', group = '', ...fields] = output.split('\0');
  const resolved: string[] = [];
  const files = new Map<string, FileStatus>();
  for (let index = 0; index + 1 < fields.length; index += 2) {
    const [key = '', path = ''] = fields.slice(index, index + 2);
    const [bits = 0, uid = 0, gid = 0, modifiedSeconds = 0, size = 0, entries = 0] = key.split(' ').map(Number);
    const isFolder = (bits & TYPE_BITS) === FOLDER_TYPE;
    if (key === 'resolved') resolved.push(path);
    else files.set(path, { isFolder, mode: bits & 0o7777, uid, gid, modifiedSeconds, size, entries });
  }
  return { resolved, files, passwd, group };
}

/** Returns the view of an image without files. */
export function emptyView(paths: readonly string[]): ImageView {
  const resolved = paths.filter((path) => path.startsWith('/')).map((path) => path.replace(/(?<=.)\/+$/, ''));
  return { resolved, files: new Map(), passwd: '', group: '' };
}

/** Returns the IDs of `USER[:GROUP]`. As in Docker, a name that the image lacks stands for root. */
export function idsOf(owner: string, { passwd, group }: ImageView): { readonly uid: number; readonly gid: number } {
  const [userName = '', groupName = ''] = owner.split(':');
  const rowOf = (name: string, table: string): readonly number[] => {
    if (/^\d+$/.test(name)) return [Number(name), Number(name)];
    const row = table.split('\n').find((line) => name !== '' && line.startsWith(`${name}:`)) ?? '';
    return row.split(':').slice(2).map(Number);
  };
  const [uid, ownGid] = rowOf(userName, passwd);
  const [gid] = groupName === '' ? [ownGid] : rowOf(groupName, group);
  return { uid: uid || 0, gid: gid || 0 };
}

/** Returns the home folder of a user ID, which is / if the image has no such user. */
export function homeOf(uid: string, { passwd }: ImageView): string {
  const rows = passwd.split('\n').map((line) => line.split(':'));
  return rows.find((row) => row[2] === uid)?.[5] || '/';
}

/** Returns the folders that lead to a path, from the top, and then the path. */
export function pathsDownTo(path: string): readonly string[] {
  const parts = path.split('/').filter(Boolean);
  return parts.map((_part, index) => `/${parts.slice(0, index + 1).join('/')}`);
}
