/** Starts a worker's program, as the user's own process or in the agent's sandbox. */
import { randomBytes } from 'node:crypto';
import type { Readable, Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { secretMask } from '#agent/features/work/tasks/public/secret-mask.ts';
import { spawnConfined, type Spawned } from '#agent/platform/sandbox/execution.ts';
import { SANDBOX_LIMITS } from '#agent/platform/sandbox/limits.ts';
import { inProcessGroup } from '#agent/platform/sandbox/process-group.ts';
import type { SandboxCommand } from '#agent/platform/sandbox/sandbox.ts';
import type { Launch as LaunchWorkload } from '#agent/platform/workloads/workloads.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Deployment } from './contract.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';

export interface Exit {
  /** The exit code, or null if the process was killed or did not start. */
  readonly code: number | null;
  /** How the process ended, such as "exited with code 1: no such file". */
  readonly reason: string;
  /** The end of the process's standard error. */
  readonly stderr: string;
}

export interface Process {
  readonly stdin: Writable;
  readonly stdout: Readable;
  /** Resolves when the process has exited and its output has ended. */
  readonly exit: Promise<Exit>;
  /** Sends SIGTERM, then SIGKILL, to the process and everything that it started. */
  stop(): void;
}

/** Starts a worker's program. May throw if the system refuses the arguments. */
export type Launch = (
  command: readonly string[],
  variables: Readonly<Record<string, string>>,
  timeoutMs: number,
) => Process;

export function launchLocally(
  env: Readonly<Record<string, string | undefined>>,
  onStderr: (chunk: Buffer) => void,
): Launch {
  return (command, variables) => {
    const child = spawnConfined(
      inProcessGroup({ argv: command, cwd: '.', environment: { ...env, ...variables } }, SANDBOX_LIMITS.graceMs),
      true,
    );
    child.stderr.on('data', onStderr);
    return observe(child);
  };
}

export function launchInSandbox(
  launch: LaunchWorkload,
  pool: string,
  { env, files }: Deployment,
  access: Pick<SandboxCommand, 'grant' | 'secrets'> = {},
): Launch {
  const contents = files.map(({ base64 }) => Buffer.from(base64, 'base64'));
  const announced = files.map(({ name, isExecutable }, index) => ({
    name,
    isExecutable,
    bytes: contents[index]?.length ?? 0,
  }));
  return (command, variables, timeoutMs) => {
    const spec = {
      id: randomBytes(8).toString('hex'),
      command,
      environment: { ...env, ...variables },
      timeoutMs,
      memoryBytes: null,
      files: announced,
    };
    const started = observe(
      masked(
        launch({ ...spec, ...access, kind: 'worker', name: pool, hasInput: true }),
        Object.values(access.secrets ?? {}),
      ),
    );
    for (const content of contents) started.stdin.write(content);
    return started;
  };
}

/** Masks secrets in a process's output, because every member can read a pool's results. */
function masked(child: Spawned, secrets: readonly string[]): Spawned {
  if (secrets.length === 0) return child;
  const stdout = child.stdout.pipe(secretMask(secrets));
  const stderr = child.stderr.pipe(secretMask(secrets));
  const flushed = Promise.allSettled([finished(stdout), finished(stderr)]);
  return { ...child, stdout, stderr, exited: child.exited.then((code) => flushed.then(() => code)) };
}

function observe(child: Spawned): Process {
  let tail = Buffer.alloc(0);
  child.stderr.on('data', (chunk: Buffer) => {
    tail = Buffer.concat([tail, chunk]).subarray(-LIMITS.stderrCharactersMax);
  });
  const exit = child.exited.then(
    (code): Exit => {
      const stderr = tail.toString();
      const lastLine = stderr.trimEnd().split('\n').at(-1) ?? '';
      return { code, reason: lastLine === '' ? child.describeExit() : `${child.describeExit()}: ${lastLine}`, stderr };
    },
    (error: unknown): Exit => ({ code: null, reason: `did not start: ${messageOf(error)}`, stderr: '' }),
  );
  return { stdin: child.stdin as Writable, stdout: child.stdout, exit, stop: () => child.stop() };
}
