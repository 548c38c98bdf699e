/** The outer end of the forwarded web page: a port on this computer's loopback interface. */
import { mkdtempSync, rmSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { UI_PORT } from '#agent/features/interfaces/ui/limits.ts';
import { relay } from '#test/lan/lab/port-forward.ts';

/**
 * Forwards a loopback port to a UNIX socket on which the demonstration serves its web page. It takes any free port if
 * the usual port is busy. `flags` pass the socket and the port to the demonstration.
 */
export async function forwardPage(): Promise<{ readonly flags: readonly string[]; close(): void }> {
  const folder = mkdtempSync(join(tmpdir(), 'robonet-page-'));
  const path = join(folder, 'socket');
  const server = await relay({ host: '127.0.0.1', port: UI_PORT }, { path }).catch(() =>
    relay({ host: '127.0.0.1', port: 0 }, { path }),
  );
  return {
    flags: ['--socket', path, '--port', String((server.address() as AddressInfo).port)],
    close: () => {
      server.close();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
