/**
 * An SSH session through node-ssh. The login starts only after the key exchange and the host-key check
 * (`host-keys.ts`). It forwards no SSH agent and requests no terminal, and `quoting.ts` quotes every command.
 */
import type { Socket } from 'node:net';
import { NodeSSH } from 'node-ssh';
import type { Client, ClientChannel } from 'ssh2';
import type { Duplex } from 'node:stream';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { dial } from './dial.ts';
import {
  checkHostKey,
  hostKeyNames,
  recordedName,
  preferredKeyTypes,
  readKnownHosts,
  type HostKeyPolicy,
} from './host-keys.ts';
import {
  commandTimeoutMsDefault,
  handshakeTimeoutMs,
  keepaliveCountMax,
  keepaliveIntervalMs,
  outputBytesMaxDefault,
} from './limits.ts';
import { loginHandler, type LoginRecord } from './login.ts';
import { commandNotStarted, loginLost, loginRefused, TooManyAttempts } from './login-faults.ts';
import { AfterMark, remoteLine } from './remote-line.ts';
import type { Route } from './route.ts';
import type { Command, CommandResult, SshSession } from './session.ts';
import { Stopwatch } from './stopwatch.ts';
import { OutputCollector, pipeInput } from './streams.ts';
import type { OfferedKeys, SecretSource, SshOptions } from './transport.ts';

/**
 * Connects, through any jump hosts, and logs in with the built-in client. Each kind of failure throws its own error
 * code.
 */
export async function openBuiltin(route: Route, options: SshOptions, keys: OfferedKeys): Promise<SshSession> {
  const opened: SshConnection[] = [];
  try {
    let through: Duplex | null = null;
    for (const [index, hop] of [...route.jumps, route].entries()) {
      const connection = await openHop(hop, through, options, hop === route ? keys : 'all');
      opened.push(connection);
      const following = [...route.jumps, route][index + 1];
      through = following === undefined ? null : await connection.forward(following.address, following.port);
    }
  } catch (error) {
    for (const connection of opened.reverse()) connection.end();
    throw error;
  }
  const target = opened.pop();
  if (target === undefined) throw new Fault(ERROR_CODE.hostUnreachable, `${route.name} has no route`);
  return {
    where: `${route.user}@${route.name}`,
    address: target.address,
    ownAddress: target.ownAddress,
    run: (command) => target.run(command),
    close: () => {
      target.end();
      for (const connection of opened.reverse()) connection.end();
      return Promise.resolve();
    },
  };
}

/** One logged-in connection. */
class SshConnection {
  readonly address: string;
  readonly ownAddress: string | null;
  readonly #route: Route;
  readonly #client: Client;
  readonly #ssh: NodeSSH;
  #lost: string | null = null;
  readonly #onLost = new Set<() => void>();

  constructor(route: Route, address: string, ownAddress: string | null, ssh: NodeSSH, client: Client) {
    this.#route = route;
    this.address = address;
    this.ownAddress = ownAddress;
    this.#ssh = ssh;
    this.#client = client;
    const lose = (why: string): void => {
      this.#lost ??= why;
      for (const listener of this.#onLost) listener();
    };
    client.on('error', (error) => lose(error.message));
    client.on('close', () => lose('closed by the other side'));
  }

  end(): void {
    this.#ssh.dispose();
  }

  forward(host: string, port: number): Promise<Duplex> {
    return new Promise((resolve, reject) => {
      this.#client.forwardOut('127.0.0.1', 0, host, port, (error, channel) => {
        if (error === undefined) resolve(channel);
        else
          reject(
            new Fault(
              ERROR_CODE.hostUnreachable,
              `${host}:${port} cannot be reached through ${this.#route.name}: ${error.message}`,
              { cause: error },
            ),
          );
      });
    });
  }

  #lostFault(what: string): Fault {
    return new Fault(
      ERROR_CODE.hostConnectionLost,
      `the connection to ${this.#route.name} was lost during ${what}: ${this.#lost ?? 'unknown reason'}`,
    );
  }

  run(command: Command): Promise<CommandResult> {
    const what = `"${command.argv[0] ?? ''}"`;
    if (this.#lost !== null) return Promise.reject(this.#lostFault(what));
    return new Promise((resolve, reject) => {
      const bytesMax = command.outputBytesMax ?? outputBytesMaxDefault;
      const timeoutMs = command.timeoutMs ?? commandTimeoutMsDefault;
      const stdout = new OutputCollector(bytesMax);
      const stderr = new OutputCollector(bytesMax);
      const answer = new AfterMark((chunk) => stdout.add(chunk));
      let channel: ClientChannel | null = null;
      let settled = false;
      const settle = (act: () => void): void => {
        if (settled) return;
        settled = true;
        clearTimeout(timer);
        command.signal?.removeEventListener('abort', onAbort);
        this.#onLost.delete(onLost);
        act();
      };
      const stop = (fault: Fault): void => {
        settle(() => {
          channel?.signal('KILL');
          channel?.close();
          reject(fault);
        });
      };
      const timer = setTimeout(
        () =>
          stop(
            new Fault(
              ERROR_CODE.hostCommandTimeout,
              `${what} on ${this.#route.name} timed out after ${timeoutMs / 1000} s`,
            ),
          ),
        timeoutMs,
      );
      const onAbort = (): void =>
        stop(new Fault(ERROR_CODE.provisionInterrupted, `${what} on ${this.#route.name} was interrupted`));
      const onLost = (): void => stop(this.#lostFault(what));
      this.#onLost.add(onLost);
      command.signal?.addEventListener('abort', onAbort, { once: true });
      if (command.signal?.aborted === true) return onAbort();
      const started = (error: Error | undefined, stream: ClientChannel): void => {
        if (error !== undefined)
          return stop(
            this.#lost === null
              ? new Fault(
                  ERROR_CODE.hostStepFailed,
                  `${what} could not be started on ${this.#route.name}: ${error.message}`,
                  {
                    cause: error,
                  },
                )
              : this.#lostFault(what),
          );
        channel = stream;
        if (settled) return stream.close();
        let ended: { code: number | null; signal: string | null } | null = null;
        stream.on('data', (chunk: Buffer) => answer.add(chunk));
        stream.stderr.on('data', (chunk: Buffer) => stderr.add(chunk));
        stream.on('exit', (code: number | null, signal?: string) => {
          ended = { code, signal: signal ?? null };
        });
        stream.on('close', () => {
          const end = ended;
          if (end === null)
            stop(
              this.#lost === null
                ? new Fault(
                    ERROR_CODE.hostConnectionLost,
                    `${what} on ${this.#route.name} ended without an exit status`,
                  )
                : this.#lostFault(what),
            );
          else if (!answer.begun)
            stop(
              commandNotStarted(this.#route, what, `${answer.noise} ${stderr.text()}`.trim(), end.code ?? end.signal),
            );
          else
            settle(() =>
              resolve({ exitCode: end.code, signal: end.signal, stdout: stdout.text(), stderr: stderr.text() }),
            );
        });
        pipeInput(command.stdin, stream, stop);
      };
      this.#client.exec(remoteLine(command.argv), started);
    });
  }
}

async function openHop(
  route: Route,
  through: Duplex | null,
  options: SshOptions,
  keys: OfferedKeys,
): Promise<SshConnection> {
  const entries = await readKnownHosts(route.knownHostsFiles);
  const socket = through ?? (await dial(route, options));
  const address =
    'remoteAddress' in socket && typeof socket.remoteAddress === 'string'
      ? socket.remoteAddress.replace(/^::ffff:/, '')
      : route.address;
  const ssh = new NodeSSH();
  const record: LoginRecord = { tried: [], remarks: [], methods: [] };
  const target = { host: route.name, hostName: route.address, address, port: route.port, alias: route.hostKeyAlias };
  let stopped: Fault | null = null;
  const fail = (fault: Fault): void => {
    stopped ??= fault;
    socket.destroy();
  };
  let keySeen = false;
  // The timeout is paused while the user answers a prompt.
  const watch = new Stopwatch(handshakeTimeoutMs, () => {
    fail(
      new Fault(
        keySeen ? ERROR_CODE.loginRefused : ERROR_CODE.keyExchangeFailed,
        `${route.name} did not finish the ${keySeen ? 'login' : 'key exchange'} within ${handshakeTimeoutMs / 1000} s`,
      ),
    );
  });
  const onAbort = (): void => {
    fail(new Fault(ERROR_CODE.provisionInterrupted, `the connection to ${route.name} was interrupted`));
  };
  options.signal?.addEventListener('abort', onAbort, { once: true });
  const secrets: SecretSource = {
    password: (about, attempt) => watch.paused(() => options.secrets.password(about, attempt)),
    passphrase: (file) => watch.paused(() => options.secrets.passphrase(file)),
    challenge: (prompt) => watch.paused(() => options.secrets.challenge(prompt)),
  };
  const policy: HostKeyPolicy = {
    ...options.hostKeys,
    files: route.knownHostsFiles,
    confirm: (key) => watch.paused(() => options.hostKeys.confirm(key)),
  };
  try {
    await ssh.connect({
      sock: socket as Socket,
      username: route.user,
      readyTimeout: 0,
      keepaliveInterval: keepaliveIntervalMs,
      keepaliveCountMax,
      algorithms: {
        serverHostKey: [...preferredKeyTypes(entries, [recordedName(entries, hostKeyNames(target))])] as never,
      },
      hostVerifier: (key: Buffer, verify: (valid: boolean) => void): void => {
        keySeen = true;
        checkHostKey(policy, target, key).then(
          () => verify(true),
          (error: unknown) => {
            fail(
              error instanceof Fault
                ? error
                : new Fault(
                    ERROR_CODE.hostKeyUnknown,
                    `the host key of ${route.name} could not be checked: ${String(error)}`,
                    {
                      cause: error,
                    },
                  ),
            );
            verify(false);
          },
        );
      },
      authHandler: loginHandler({ route, secrets, keys, record, fail }),
    });
  } catch (error) {
    ssh.dispose();
    socket.destroy();
    throw stopped ?? loginFault(route, error, keySeen, record);
  } finally {
    watch.end();
    options.signal?.removeEventListener('abort', onAbort);
  }
  const client = ssh.connection;
  if (client === null)
    throw new Fault(ERROR_CODE.hostConnectionLost, `${route.name} closed the connection right after the login`);
  return new SshConnection(
    route,
    address,
    'localAddress' in socket && typeof socket.localAddress === 'string'
      ? socket.localAddress.replace(/^::ffff:/, '')
      : null,
    ssh,
    client,
  );
}

function loginFault(route: Route, error: unknown, keySeen: boolean, record: LoginRecord): Fault {
  const text = messageOf(error);
  const level = error instanceof Error && 'level' in error ? error.level : null;
  if (keySeen && /too many authentication failures/i.test(text)) return new TooManyAttempts(route);
  if (level === 'client-authentication') {
    const tried =
      record.tried.length === 0 ? 'no key, SSH agent or password was available' : `tried ${record.tried.join(', ')}`;
    return loginRefused(route, [tried, ...record.remarks], record.methods);
  }
  if (!keySeen)
    return new Fault(
      ERROR_CODE.keyExchangeFailed,
      `${route.name} (port ${route.port}) did not complete the SSH key exchange: ${text}`,
      { cause: error },
    );
  return loginLost(route, text, error);
}
