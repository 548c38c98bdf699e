/** Health checks. They connect only to this machine's loopback address. */
import { once } from 'node:events';
import { get } from 'node:http';
import { connect } from 'node:net';
import { messageOf } from '#core/node/command-line/report.ts';
import type { ServiceSpec } from './contract.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';

/** Why the check failed, or null if it passed. */
export async function probe({ port, health }: Pick<ServiceSpec, 'port' | 'health'>): Promise<string | null> {
  if (port === undefined) return null;
  const target = { host: '127.0.0.1', port, signal: AbortSignal.timeout(LIMITS.responseMsMax) };
  try {
    if (health === undefined) {
      const socket = connect(target);
      await once(socket, 'connect').finally(() => socket.destroy());
      return null;
    }
    const status = await new Promise<number>((resolve, reject) => {
      get({ ...target, path: health, agent: false }, (response) => resolve(response.resume().statusCode ?? 0)).on('error', reject);
    });
    return status >= 200 && status < 400 ? null : `GET ${health} returned ${String(status)}`;
  } catch (error) {
    return `port ${String(port)} does not respond (${target.signal.aborted ? 'timeout' : messageOf(error)})`;
  }
}
