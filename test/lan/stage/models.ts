/** Model servers on lab hosts. */
import { execFileSync } from 'node:child_process';
import { copyFileSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { condaProgram, LLAMA_CPP } from '#scripts/toolchain/conda.ts';
import type { ModelOptions } from '#test/kit/model-server.ts';
import type { RunningCommand } from '../lab/command.ts';
import type { Host } from '../lab/host/host.ts';
import { waitFor } from '../lab/wait-for.ts';

/** What llama-server needs for `tinyModel` on a host, which lacks the library for large batches. */
export const TINY_MODEL_OPTIONS = '--threads 1 --ubatch-size 16 --chat-template chatml';

/** Copies the real llama-server and its libraries to the host. */
export function installLlamaServer(host: Host, path = '/usr/local/bin/llama-server'): void {
  const program = condaProgram(LLAMA_CPP, 'llama-server');
  const libraries = execFileSync('ldd', [program], { encoding: 'utf8' }).match(/(?<==> )\S+/g) ?? [];
  for (const library of libraries.filter((each) => each.startsWith(dirname(program))))
    copyFileSync(library, host.path(`/usr/local/lib/${basename(library)}`));
  copyFileSync(program, host.path(path));
}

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
