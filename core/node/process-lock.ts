import { once } from 'node:events';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const PREFIX = ({ linux: '\0', win32: '\\\\.\\pipe\\' } as Partial<Record<string, string>>)[process.platform];
const RETRY_MS = 50;

export const HAS_LOCKS = PREFIX !== undefined;

/**
 * Tries to take a lock that is shared between processes. Returns the function that releases it, or undefined if it is
 * already held. The lock is a socket name, so it needs no disk space and ends with its process. Only Linux and Windows
 * have such names; elsewhere every caller gets the lock.
 */
export async function tryLock(name: string): Promise<(() => void) | undefined> {
  if (PREFIX === undefined) return () => undefined;
  const server = createServer((socket) => socket.destroy()).unref();
  try {
    await once(server.listen(`${PREFIX}robonet-${name}`), 'listening');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return undefined;
    throw error;
  }
  return () => void server.close();
}

/** Takes a lock like `tryLock`, but waits while another process holds it. */
export async function waitForLock(name: string, signal: AbortSignal): Promise<() => void> {
  for (;;) {
    const release = await tryLock(name);
    if (release !== undefined) return release;
    await sleep(RETRY_MS, undefined, { signal });
  }
}
