/** Model servers on lab hosts. */
import { resolve } from 'node:path';
import type { ModelOptions } from '#test/kit/model-server.ts';
import type { RunningCommand } from '../lab/command.ts';
import type { Host } from '../lab/host/host.ts';
import { waitFor } from '../lab/wait-for.ts';

/** Starts the paced stand-in on the host's loopback. */
export async function startPacedModel(
  host: Host,
  port: number,
  options: ModelOptions,
  timeoutMs = 900_000,
): Promise<RunningCommand> {
  const program = resolve(import.meta.dirname, '../../kit/model-server.ts');
  const server = host.startOnNetwork([process.execPath, program, String(port), JSON.stringify(options)], { timeoutMs });
  await waitFor('the model server listens', { withinMs: 60_000, evidence: () => server.stderr() }, () =>
    server.stdout().includes('listening'),
  );
  return server;
}
