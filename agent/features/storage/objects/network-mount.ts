/** Finds out whether a path is on a network or FUSE file system without touching that file system, which may hang. */
import { existsSync, readFileSync } from 'node:fs';
import { readlink, stat } from 'node:fs/promises';
import { isAbsolute, join } from 'node:path';
import { type Mount, mountOf, readMounts } from '#agent/lib/facts/mounts.ts';

/** Matches the types of network and FUSE file systems. `fuseblk`, as for NTFS, is a local disk. */
const NETWORK_TYPES = /^(?:nfs4?|cifs|smb3|smbfs|9p|afs|ceph|coda|lustre|orangefs|pvfs2|fuse|fuse\..+)$/;
const LINKS_MAX = 40;

/**
 * Returns the network mount that contains a path without links. The root file system does not count: the agent depends
 * on it anyway.
 */
function networkMountAt(path: string): Mount | undefined {
  const mount = mountOf(
    readMounts({ exists: existsSync, text: (file) => (existsSync(file) ? readFileSync(file, 'utf8') : null) }),
    path,
  );
  return mount !== undefined && mount.at !== '/' && NETWORK_TYPES.test(mount.type) ? mount : undefined;
}

/** Returns the first network mount that resolving the path would enter, following links one component at a time. */
export async function networkMountOnTheWay(path: string): Promise<Mount | undefined> {
  let at = '/';
  let links = 0;
  for (const parts = path.split('/'); parts.length > 0 && links <= LINKS_MAX;) {
    const next = join(at, parts.shift() ?? '');
    const mount = networkMountAt(next);
    if (mount !== undefined) return mount;
    const target = await readlink(next).catch(() => undefined); // not a link
    if (target === undefined) at = next;
    else {
      parts.unshift(...target.split('/'));
      at = isAbsolute(target) ? '/' : at;
      links = links + 1;
    }
  }
  // The final dot triggers an automount. The caller reports a path that is missing.
  await stat(`${at}/.`).catch(() => undefined);
  return networkMountAt(at);
}
