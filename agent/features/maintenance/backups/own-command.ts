/** The agent cannot reach outside its state folder, and a disk that hangs must not block it, so backups and restores are processes. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { SOCKET_NAME } from '#agent/platform/host/paths.ts';
import { selfCommand } from '#agent/platform/host/self-command.ts';
import type { Spawned } from '#agent/platform/sandbox/execution.ts';

/** An upper bound. The sandbox lowers it on a small machine. */
const MEMORY_BYTES = 2 * 1024 ** 3;

interface OwnCommand {
  readonly name: string;
  readonly principal: Pick<Principal, 'kind' | 'name' | 'via'>;
  /** What follows `robonet backup`. */
  readonly words: readonly string[];
  readonly token: string;
  readonly timeoutMs: number;
  readonly input?: string;
}

/** It runs as root. */
export async function startOwnCommand(
  { workloads, runDirectory }: Platform,
  { words, token, input, ...spec }: OwnCommand,
): Promise<Spawned> {
  const run = (await workloads.launcher())({
    ...spec,
    kind: 'backup',
    id: randomUUID(),
    command: [...selfCommand(), '--socket', join(runDirectory, SOCKET_NAME), 'backup', ...words],
    environment: {},
    secrets: { ROBONET_SESSION: token },
    memoryBytes: MEMORY_BYTES,
    grant: { user: 'root' },
    hasInput: input !== undefined,
  });
  run.stderr.resume();
  run.stdin?.on('error', () => undefined).end(input); // its exit tells of the failure
  return run;
}
