/**
 * A session that runs commands on this machine, such as those for the local agent. Programs are started directly from
 * argv, without a shell.
 */
import { spawn } from 'node:child_process';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { commandFor } from '#core/node/npm-package.ts';
import { pipeInput, OutputCollector } from './streams.ts';
import type { Command, CommandResult, Session } from './session.ts';
import { commandTimeoutMsDefault, outputBytesMaxDefault } from './limits.ts';

export function sessionHere(environment: NodeJS.ProcessEnv = process.env): Session {
  return {
    where: 'this machine',
    run: (command) => runHere(command, environment),
    close: () => Promise.resolve(),
  };
}

function runHere(command: Command, environment: NodeJS.ProcessEnv): Promise<CommandResult> {
  const [program, ...rest] = command.argv;
  if (program === undefined)
    return Promise.resolve({ exitCode: 127, signal: null, stdout: '', stderr: 'no program given' });
  return new Promise((resolve, reject) => {
    const [executable, ...first] = commandFor(program);
    const child = spawn(executable, [...first, ...rest], { env: environment, stdio: ['pipe', 'pipe', 'pipe'] });
    const bytesMax = command.outputBytesMax ?? outputBytesMaxDefault;
    const stdout = new OutputCollector(bytesMax);
    const stderr = new OutputCollector(bytesMax);
    const timeoutMs = command.timeoutMs ?? commandTimeoutMsDefault;
    let stopped: Fault | null = null;
    const stop = (fault: Fault): void => {
      stopped ??= fault;
      child.kill('SIGKILL');
    };
    const timer = setTimeout(
      () =>
        stop(
          new Fault(
            ERROR_CODE.hostCommandTimeout,
            `"${program}" on this machine timed out after ${timeoutMs / 1000} s`,
          ),
        ),
      timeoutMs,
    );
    const onAbort = (): void =>
      stop(new Fault(ERROR_CODE.provisionInterrupted, `"${program}" on this machine was interrupted`));
    command.signal?.addEventListener('abort', onAbort, { once: true });
    if (command.signal?.aborted === true) onAbort();
    const finish = (): void => {
      clearTimeout(timer);
      command.signal?.removeEventListener('abort', onAbort);
    };
    child.on('error', (error) => {
      finish();
      if ('code' in error && (error.code === 'ENOENT' || error.code === 'EACCES'))
        resolve({ exitCode: 127, signal: null, stdout: '', stderr: `${program}: not found` });
      else reject(error);
    });
    child.stdout.on('data', (chunk: Buffer) => stdout.add(chunk));
    child.stderr.on('data', (chunk: Buffer) => stderr.add(chunk));
    child.on('close', (exitCode, signal) => {
      finish();
      if (stopped !== null) reject(stopped);
      else resolve({ exitCode, signal, stdout: stdout.text(), stderr: stderr.text() });
    });
    pipeInput(command.stdin, child.stdin, (error) => stop(error));
  });
}
