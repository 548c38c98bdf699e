/** Starts a worker's program, as the user's own process or in the agent's sandbox. */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import type { Readable, Writable } from 'node:stream';
import { signalGroup } from '#agent/platform/sandbox/become.ts';
import { SANDBOX_LIMITS } from '#agent/platform/sandbox/limits.ts';
import type { Sandbox } from '#agent/platform/sandbox/sandbox.ts';
import { withWatchdog } from '#agent/platform/watchdog.ts';
import type { Deployment } from './contract.ts';
import { POOL_LIMITS as LIMITS } from './limits.ts';

export interface Exit {
  /** Null if it was killed, or did not start. */
  readonly code: number | null;
  /** Such as "exited with code 1: no such file". */
  readonly reason: string;
  /** The end of its standard error. */
  readonly stderr: string;
}

export interface Process {
  readonly stdin: Writable;
  readonly stdout: Readable;
  /** Resolves when its output has ended. */
  readonly exit: Promise<Exit>;
  /** SIGTERM, then SIGKILL, to everything that it started. */
  stop(): void;
}

/** May throw if the system refuses the arguments. */
export type Launch = (command: readonly string[], variables: Readonly<Record<string, string>>, timeoutMs: number) => Process;

export function launchLocally(env: Readonly<Record<string, string | undefined>>, onStderr: (chunk: Buffer) => void): Launch {
  return (command, variables) => {
    const child = spawn('/bin/sh', withWatchdog(command), { env: { ...env, ...variables }, detached: true, stdio: ['pipe', 'pipe', 'pipe', 'pipe'] });
    child.stderr.on('data', onStderr);
    child.on('exit', () => signalGroup(child.pid as number, 'SIGKILL'));
    return observe(child, (pid) => {
      signalGroup(pid, 'SIGTERM');
      const killer = setTimeout(signalGroup, SANDBOX_LIMITS.graceMs, pid, 'SIGKILL');
      child.on('exit', () => clearTimeout(killer));
    });
  };
}

export function launchInSandbox(sandbox: Sandbox, { env, files }: Deployment): Launch {
  const contents = files.map(({ base64 }) => Buffer.from(base64, 'base64'));
  const announced = files.map(({ name, isExecutable }, index) => ({ name, isExecutable, bytes: contents[index]?.length ?? 0 }));
  return (command, variables, timeoutMs) => {
    const confined = sandbox({
      id: randomBytes(8).toString('hex'),
      command,
      environment: { ...env, ...variables },
      timeoutMs,
      memoryBytes: null,
      files: announced,
    });
    const [program = '', ...words] = confined.argv;
    let child: ChildProcess;
    try {
      child = spawn(program, words, { cwd: confined.cwd, env: confined.environment, detached: true });
    } catch (error) {
      confined.cleanUp();
      throw error;
    }
    if (child.pid !== undefined) confined.started?.(child.pid);
    child.on(child.pid === undefined ? 'error' : 'exit', () => confined.cleanUp());
    const started = observe(child, (pid) => confined.stop(pid));
    for (const content of contents) started.stdin.write(content);
    return started;
  };
}

function observe(child: ChildProcess, stop: (pid: number) => void): Process {
  const [stdin, stdout] = [child.stdin as Writable, child.stdout as Readable];
  let tail = Buffer.alloc(0);
  child.stderr?.on('data', (chunk: Buffer) => (tail = Buffer.concat([tail, chunk]).subarray(-LIMITS.stderrCharactersMax)));
  stdin.on('error', () => undefined); // its exit tells the rest
  const exit = new Promise<Exit>((resolve) => {
    child.on('error', (error) => resolve({ code: null, reason: `did not start: ${error.message}`, stderr: '' }));
    child.on('close', (code, signal) => {
      const stderr = tail.toString();
      const lastLine = stderr.trimEnd().split('\n').at(-1) ?? '';
      const how = code === null ? `was killed by ${String(signal)}` : `exited with code ${String(code)}`;
      resolve({ code, reason: lastLine === '' ? how : `${how}: ${lastLine}`, stderr });
    });
  });
  return {
    stdin,
    stdout,
    exit,
    stop: () => {
      if (child.pid !== undefined && child.exitCode === null && child.signalCode === null) stop(child.pid);
    },
  };
}
