/** Tells the address of another machine from a folder. The file system would take `s3://bucket` for a relative path. */
import { Fault } from '#core/errors/fault.ts';

/** As for `scp` and `rclone`, an address has a colon before its first separator. A drive of Windows is no address. */
export function isRemoteAddress(text: string, mayHaveDrive: boolean): boolean {
  const hasDrive = mayHaveDrive && /^[a-z]:/i.test(text);
  return !hasDrive && /^[^/\\]*:/.test(text);
}

export function refuseRemoteAddress(typed: string): void {
  if (!isRemoteAddress(typed, process.platform === 'win32')) return;
  throw new Fault('RN-CLI-001', `${typed} is a remote address, and a backup must be in a folder`, {
    next: `Mount the remote storage and name its folder, or use the disk of a node with --on NODE. For a local folder of this name, such as an earlier backup, put ./ before it.`,
  });
}
