/** Reads the table of mounted file systems. */

export interface MountSource {
  text(path: string): string | null;
  exists(path: string): boolean;
}

export interface Mount {
  readonly at: string;
  readonly source: string;
  readonly type: string;
  /** Identifies the file system. It is the same for every place where that file system is mounted. */
  readonly device: string;
  /** False for a bind mount of a subfolder. */
  readonly isWhole: boolean;
  /** The file system itself is read-only, not merely this view of it. */
  readonly readOnly: boolean;
}

/**
 * Mounted file systems in mount order. `mountinfo` distinguishes a read-only file system from a read-only mount of a writable one, as a hardened service
 * has for `/`. Without it, `/proc/mounts` is read.
 */
export function readMounts(root: MountSource): readonly Mount[] {
  const detailed = root.text('/proc/self/mountinfo');
  const mounts: Mount[] = [];
  if (detailed !== null) {
    for (const line of detailed.split('\n')) {
      const [left, right] = line.split(' - ');
      const [, , device = '', top, at] = left?.split(' ') ?? [];
      const [type = '', source, options] = right?.split(' ') ?? [];
      if (at !== undefined && source !== undefined && options !== undefined)
        mounts.push({
          at: unescaped(at),
          source,
          type,
          device,
          isWhole: top === '/',
          readOnly: options.split(',').includes('ro'),
        });
    }
    return mounts;
  }
  for (const line of (root.text('/proc/mounts') ?? '').split('\n')) {
    const [source, at, type = '', options] = line.split(' ');
    if (source !== undefined && at !== undefined && options !== undefined)
      mounts.push({
        at: unescaped(at),
        source,
        type,
        device: source.startsWith('/') ? source : at,
        isWhole: true,
        readOnly: options.split(',').includes('ro'),
      });
  }
  return mounts;
}

/** Decodes a mount path, in which the kernel writes spaces and backslashes as octal escapes. */
function unescaped(path: string): string {
  return path.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}

/**
 * Whether the mount is a single file that a container gets from its host, such as /etc/hosts. The disk behind it is not
 * the node's.
 */
export function isFileMount(root: MountSource, { at }: Mount): boolean {
  return root.exists(at) && !root.exists(`${at}/`);
}

export function mountOf(mounts: readonly Mount[], path: string): Mount | undefined {
  let best: Mount | undefined;
  for (const mount of mounts) {
    const inside = mount.at === '/' || path === mount.at || path.startsWith(`${mount.at}/`);
    if (inside && mount.at.length >= (best?.at.length ?? 0)) best = mount;
  }
  return best;
}
