import { accessSync, constants } from 'node:fs';

/**
 * Returns the result of `call`, or undefined if a system call in it fails, as for a path that is missing or hidden from
 * this process.
 */
export function trySystemCall<Result>(call: () => Result): Result | undefined {
  try {
    return call();
  } catch (error) {
    if (error instanceof Error && 'syscall' in error) return undefined;
    throw error;
  }
}

export function isWritable(path: string): boolean {
  try {
    accessSync(path, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
