/** `robonet semaphore run` and `list`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { PassThrough } from 'node:stream';
import { clientFor } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Api, InputOf } from '#agent/platform/contract/contract.ts';
import { signalGroup } from '#agent/platform/sandbox/become.ts';
import { withWatchdog } from '#agent/platform/sandbox/watchdog.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { errors } from './errors.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';

interface Running {
  readonly token: number;
  readonly exitCode: Promise<number>;
  readonly isRunning: boolean;
  kill(signal: NodeJS.Signals): void;
}

export function runWithSlot(invocation: Invocation, context: VerbContext): Promise<number> {
  const [name = '', ...command] = invocation.arguments;
  const request = { name, limit: invocation.number('limit') ?? 1, timeoutMs: invocation.number('timeout') };
  const steps = [`wait for one of the ${String(request.limit)} slots of ${name}, and run ${command.join(' ')}`];
  const run = (): Promise<number | undefined> => holdSlot(request, command, invocation, context);
  return runLocalChange({ method: 'pools.acquire', plan: () => Promise.resolve({ steps }), run }, invocation, context);
}

async function holdSlot(
  request: InputOf<Api['pools.acquire']>,
  command: readonly string[],
  invocation: Invocation,
  context: VerbContext,
): Promise<number | undefined> {
  const { output, signal } = context;
  const { name } = request;
  // Ending the body releases the slot.
  const body = new PassThrough();
  const cutOff = new AbortController();
  let running: Running | undefined;
  let silence: NodeJS.Timeout | undefined;
  let isWaiting = false;
  signal.addEventListener('abort', () => (running === undefined ? cutOff.abort() : running.kill('SIGTERM')));
  try {
    for await (const { token } of clientFor(invocation).stream('pools.acquire', request, {
      body,
      signal: cutOff.signal,
    })) {
      silence?.refresh();
      if (token === null && !isWaiting) output.note(`waiting for a slot of ${name}`);
      isWaiting = true;
      if (token === null || running !== undefined) continue;
      silence = systemClock.after(LIMITS.slotSilenceMsMax, () => cutOff.abort());
      running = start(command, token, context);
      void running.exitCode.then(() => body.end());
    }
  } catch (error) {
    if (running === undefined) throw error;
    if (running.isRunning) {
      running.kill('SIGKILL');
      if (isFault(error, ERROR_CODE.poolWaitFailed)) throw error;
      throw new Fault(
        errors.poolWaitFailed,
        `the slot of ${name} was lost: ${cutOff.signal.aborted ? 'the agent stopped answering' : messageOf(error)}`,
      );
    }
  } finally {
    clearTimeout(silence);
  }
  const exitCode = await running?.exitCode;
  output.document('semaphore-run', { name, token: running?.token, exitCode });
  return exitCode;
}

function start(command: readonly string[], token: number, { env, output }: VerbContext): Running {
  const child = spawn('/bin/sh', withWatchdog(command), {
    env: { ...env, ROBONET_FENCING_TOKEN: String(token) },
    detached: true,
    stdio: ['inherit', output.json ? process.stderr.fd : 'inherit', 'inherit', 'pipe'],
  });
  const kill = (signal: NodeJS.Signals): void => {
    if (child.pid !== undefined) signalGroup(child.pid, signal);
  };
  const exitCode = once(child, 'exit').then(() => {
    kill('SIGKILL');
    return child.exitCode ?? 128 + constants.signals[child.signalCode ?? 'SIGKILL'];
  });
  return {
    token,
    exitCode,
    kill,
    get isRunning() {
      return child.exitCode === null && child.signalCode === null;
    },
  };
}

export async function list(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const semaphores = await clientFor(invocation).call('pools.semaphores', {}, { signal });
  output.document('semaphores', { semaphores });
  if (semaphores.length === 0) {
    output.note('no semaphore is in use');
    return;
  }
  const rows = semaphores.map(({ name, limit, holders, waiting }) =>
    [name, String(limit), holders.join(', '), waiting.join(', ')].map(printable),
  );
  output.table(['SEMAPHORE', { heading: 'LIMIT', align: 'right' }, 'HOLDERS', 'WAITING'], rows);
}
