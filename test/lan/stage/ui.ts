/** `robonet ui` on a host of the lab. */
import { UI_PORT } from '#agent/features/interfaces/ui/limits.ts';
import type { RunningCommand } from '../lab/command.ts';
import type { Host } from '../lab/host/host.ts';
import { exposePort } from '../lab/port-forward.ts';
import { waitFor } from '../lab/wait-for.ts';

/** Runs it with default options, reachable through the UNIX socket at `socket`. Returns the address that it printed. */
export async function serveUi(
  host: Host,
  user: string,
  socket: string,
): Promise<{ readonly url: URL; readonly command: RunningCommand }> {
  const command = await host.start(['robonet', 'ui'], { user, timeoutMs: 2 ** 31 - 1 });
  const patience = { withinMs: 60_000, evidence: command.stderr };
  const { value } = await waitFor(
    'robonet ui prints its address',
    patience,
    () => /^http\S+(?=\n)/.exec(command.stdout())?.[0],
  );
  await exposePort(host, UI_PORT, socket);
  return { url: new URL(value), command };
}
