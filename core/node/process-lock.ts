import { once } from 'node:events';
import { createServer } from 'node:net';

/**
 * Returns the function that releases the lock, or undefined if it is held. The lock is a socket name, so it needs no space and ends with its
 * process. Only Linux and Windows have such names; elsewhere every caller gets the lock.
 */
export async function tryLock(name: string): Promise<(() => void) | undefined> {
  const prefix = ({ linux: '\0', win32: '\\\\.\\pipe\\' } as Partial<Record<string, string>>)[process.platform];
  if (prefix === undefined) return () => undefined;
  const server = createServer((socket) => socket.destroy()).unref();
  try {
    await once(server.listen(`${prefix}robonet-${name}`), 'listening');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return undefined;
    throw error;
  }
  return () => void server.close();
}
