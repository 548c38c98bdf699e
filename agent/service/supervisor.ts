/** A minimal service manager for machines without systemd: it starts the agent, restarts it with backoff, rotates its log, and stops it on request. */
import { spawn, spawnSync } from 'node:child_process';
import { appendFileSync, mkdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { STATE_DIRECTORY } from '#agent/platform/host/paths.ts';
import { PID_PATH, supervisorPid } from '#agent/service/supervisor-pid.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import { nextBackoffMs } from '#core/time/backoff.ts';
import { gateScript } from '#provisioner/plan/gate.ts';
import { MALLOC_ENVIRONMENT } from '#provisioner/plan/unit.ts';

const RESTART_MS_MIN = 1_000;
const RESTART_MS_MAX = 60_000;
/** The backoff resets after the agent has run this long. */
const STABLE_MS = 60_000;
/** agent.log is moved to agent.log.1 at this size; older lines are gone. */
const LOG_BYTES_MAX = 1024 * 1024;
const KILL_MS = 15_000;

export interface SuperviseOptions {
  readonly command: readonly string[];
  /** Shell commands before each start (provisioner/plan/gate.ts). */
  readonly gate: string;
  readonly pidPath: string;
  /** Where agent.log is kept. */
  readonly logDirectory: string;
  readonly signal: AbortSignal;
}

export function superviseDefaults(command: readonly string[], signal: AbortSignal): SuperviseOptions {
  return {
    command: [...command, 'agent'],
    gate: gateScript(command[0] ?? ''),
    pidPath: PID_PATH,
    logDirectory: STATE_DIRECTORY,
    signal,
  };
}

export async function supervise({ command, gate, pidPath, logDirectory, signal }: SuperviseOptions): Promise<ExitCode> {
  const log = (text: string | Buffer): void => {
    appendLog(join(logDirectory, 'agent.log'), text);
  };
  const running = supervisorPid(pidPath);
  if (running !== undefined && running !== process.pid)
    throw new Fault(ERROR_CODE.agentAlreadyRunning, `process ${String(running)} already supervises an agent`);
  mkdirSync(dirname(pidPath), { recursive: true, mode: 0o750 });
  mkdirSync(logDirectory, { recursive: true, mode: 0o700 });
  writeFileSync(pidPath, `${String(process.pid)}\n`, { mode: 0o644 });
  let delayMs = RESTART_MS_MIN;
  try {
    while (!signal.aborted) {
      const began = systemClock.mono();
      spawnSync('/bin/sh', ['-c', gate], { stdio: 'ignore' });
      const code = await runOnce(command, signal, log);
      if (signal.aborted) break;
      if (code === EXIT.badConfiguration) {
        log(`{"level":"error","text":"the agent exited because its configuration is invalid; not restarting"}\n`);
        return EXIT.badConfiguration;
      }
      delayMs = systemClock.mono() - began > STABLE_MS ? RESTART_MS_MIN : nextBackoffMs(delayMs, RESTART_MS_MAX);
      log(
        `{"level":"warning","text":"the agent exited with code ${String(code)}; restarting in ${String(delayMs)} ms"}\n`,
      );
      await sleep(delayMs, signal);
    }
    return EXIT.ok;
  } finally {
    rmSync(pidPath, { force: true });
  }
}

function runOnce(command: readonly string[], signal: AbortSignal, log: (text: Buffer) => void): Promise<number | null> {
  const [program = '', ...words] = command;
  return new Promise((resolve) => {
    const child = spawn(program, [...words], {
      stdio: ['ignore', 'ignore', 'pipe'],
      env: { ...MALLOC_ENVIRONMENT, ...process.env },
    });
    const stop = (): void => {
      child.kill('SIGTERM');
      systemClock.after(KILL_MS, () => child.kill('SIGKILL')).unref();
    };
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop, { once: true });
    child.stderr.on('data', (part: Buffer) => {
      log(part);
    });
    child.on('error', () => {
      resolve(null);
    });
    child.on('close', (code) => {
      signal.removeEventListener('abort', stop);
      resolve(code);
    });
  });
}

function appendLog(path: string, text: string | Buffer): void {
  try {
    if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) > LOG_BYTES_MAX) renameSync(path, `${path}.1`);
    appendFileSync(path, text, { mode: 0o600 });
  } catch (error) {
    if (!(error instanceof Error)) throw error; // a full or read-only disk must not end the supervision
  }
}

function sleep(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const timer = systemClock.after(ms, resolve);
    signal.addEventListener(
      'abort',
      () => {
        clearTimeout(timer);
        resolve();
      },
      { once: true },
    );
  });
}
