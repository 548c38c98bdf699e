/**
 * Answers OpenSSH's prompts. `ssh` starts this program again as its SSH_ASKPASS helper, which relays the prompt over a
 * private socket, so no secret appears in a file, an argument or the environment.
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { isSea } from 'node:sea';
import { localSystem } from '#provisioner/os/local-system.ts';
import { commandFor, packageFolder } from '#core/node/npm-package.ts';
import { quoteArgv } from '#core/terminal/quoting.ts';

const socketVariable = 'ROBONET_ASKPASS_SOCKET';
const tokenVariable = 'ROBONET_ASKPASS_TOKEN';

export interface Askpass {
  /** The variables to add to the environment of `ssh`, so that it uses this helper. */
  readonly env: NodeJS.ProcessEnv;
  close(): void;
}

/** Serve prompts on a socket in the private `folder`. `answer` must not reject. */
export async function serveAskpass(folder: string, answer: (prompt: string) => Promise<string>): Promise<Askpass> {
  // The token authenticates the helper, because the folder does not protect a named pipe on Windows.
  const token = randomUUID();
  const server = createServer((socket) => {
    createInterface(socket)
      .on('error', () => socket.destroy())
      .once('line', (line) => {
        const [given, prompt = ''] = line.split(' ');
        if (given === token)
          void answer(Buffer.from(prompt, 'base64').toString()).then((text) => socket.end(`${text}\n`));
        else socket.destroy();
      });
    socket.on('error', () => socket.destroy());
  });
  const path = localSystem.socketPath(folder, randomUUID().slice(0, 8));
  const helper = isSea() ? process.execPath : await scriptHelper(folder);
  await once(server.listen(path), 'listening');
  return {
    // Before 8.4, OpenSSH uses the helper only with DISPLAY set and no terminal.
    env: {
      SSH_ASKPASS: helper,
      SSH_ASKPASS_REQUIRE: 'force',
      DISPLAY: process.env['DISPLAY'] ?? 'none',
      [socketVariable]: path,
      [tokenVariable]: token,
    },
    close: () => void server.close(),
  };
}

async function scriptHelper(folder: string): Promise<string> {
  const path = join(folder, 'askpass');
  const code = `(await import(${JSON.stringify(import.meta.url)})).runAsAskpass()`;
  const fromSource = [process.execPath, '--no-warnings', '--input-type=module', '-e', code, 'askpass'];
  const command = packageFolder() === undefined ? fromSource : commandFor('provision');
  await writeFile(path, `#!/bin/sh\nexec ${quoteArgv(command)} "$@"\n`, { mode: 0o700 });
  return path;
}

/** If `ssh` started this process as its helper, relay the prompt and return true. */
export function runAsAskpass(): boolean {
  const path = process.env[socketVariable];
  if (path === undefined) return false;
  // A notice, such as "touch your security key", takes no answer.
  if (process.env['SSH_ASKPASS_PROMPT'] === 'none') return true;
  const socket = connect(path).on('error', () => {
    process.exitCode = 1;
  });
  socket.write(
    `${process.env[tokenVariable] ?? ''} ${Buffer.from(process.argv.slice(2).join(' ')).toString('base64')}\n`,
  );
  socket.pipe(process.stdout);
  return true;
}
