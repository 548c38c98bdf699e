/** The programs that the backup commands start. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { inTerminal } from '#core/errors/advice.ts';
import { APT_FUNCTIONS } from '#core/node/shell/scripts.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Environment } from '#mesh/driver/operator/user-folder.ts';
import { errors } from './errors.ts';

const execute = promisify(execFile);

function rethrow(cause: NodeJS.ErrnoException): never {
  const text = cause.code === 'ENOENT' ? 'rclone is not installed' : messageOf(cause);
  throw new Fault(errors.rcloneUnavailable, text, { cause });
}

export async function runRclone(words: readonly string[], env: Environment, input?: string): Promise<string> {
  const running = execute('rclone', words, { env });
  // A program that does not start is reported through its result.
  running.child.stdin?.on('error', () => undefined).end(input);
  return (await running.catch(rethrow)).stdout.trim();
}

/**
 * Starts rclone with its standard input and output on one socket, `stdio[3]`. HTTP/2 over a pair of streams would run
 * in JavaScript.
 */
export async function startRclone(words: readonly string[], env: Environment): Promise<ChildProcess> {
  if (process.platform === 'win32')
    throw new Fault(errors.rcloneUnavailable, 'a remote target cannot be opened on Windows', {
      next: inTerminal('Run the command on a node, or schedule the backup with --every.'),
    });
  await execute('/bin/sh', ['-c', 'command -v rclone'], { env }).catch((cause: unknown) => {
    throw new Fault(errors.rcloneUnavailable, 'rclone is not installed', { cause });
  });
  const command = ['-c', 'exec rclone "$@" <&3 >&3', 'sh', ...words];
  const child = spawn('/bin/sh', command, { env, stdio: ['ignore', 'ignore', 'pipe', 'pipe'] });
  await once(child, 'spawn');
  return child;
}

/** Installs rclone with apt if it is missing. Used by a scheduled run, which has root's rights. */
export async function installRclone(): Promise<void> {
  await execute('/bin/sh', ['-euc', `${APT_FUNCTIONS}require rclone rclone ca-certificates`]).catch(
    (cause: unknown) => {
      throw new Fault(errors.rcloneUnavailable, 'rclone is not installed, and apt could not install it', { cause });
    },
  );
}

/**
 * Returns the host's lines in a known_hosts file, or an empty string if it is unknown. The names in the file may be
 * hashed, so OpenSSH looks them up.
 */
export function knownHostKeys(host: string, file: string): Promise<string> {
  return execute('ssh-keygen', ['-F', host, '-f', file]).then(
    ({ stdout }) => stdout.replaceAll(/^#.*\n/gm, '').trim(),
    () => '',
  );
}
