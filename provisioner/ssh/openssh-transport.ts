/**
 * A session through the installed OpenSSH client. One `ssh` process logs in and stays until its input closes, so it
 * cannot outlive this program. Commands share its connection, or log in again where OpenSSH cannot multiplex.
 */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { devNull } from 'node:os';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { localSystem } from '#provisioner/os/local-system.ts';
import { serveAskpass, type Askpass } from './askpass.ts';
import { hostKeyNames, readKnownHosts, recordedName } from './host-keys.ts';
import {
  commandTimeoutMsDefault,
  connectTimeoutMs,
  keepaliveCountMax,
  keepaliveIntervalMs,
  openSshLoginTimeoutMs,
  outputBytesMaxDefault,
} from './limits.ts';
import { commandNotStarted } from './login-faults.ts';
import { directAddressIn, hostKeyIn, loginFaultIn, messagesIn, withKeyPermissions } from './openssh-log.ts';
import { OpenSshPrompts } from './openssh-prompts.ts';
import { AfterMark, remoteLine } from './remote-line.ts';
import type { OpenSshCall, Route } from './route.ts';
import type { Command, CommandResult, SshSession } from './session.ts';
import { Stopwatch } from './stopwatch.ts';
import { OutputCollector, pipeInput } from './streams.ts';
import type { OfferedKeys, SshOptions } from './transport.ts';

/** The exit code of `ssh` for its own failures. */
const sshFailed = 255;
/** How long the login process may take to notice a closed connection. */
const exitGraceMs = 1_000;

/** Connect and log in. */
export async function openOpenSsh(
  route: Route,
  call: OpenSshCall,
  options: SshOptions,
  keys: OfferedKeys,
): Promise<SshSession> {
  const words = [
    ...(await forcedOptions(route, call, options, keys)).flatMap((option) => ['-o', option]),
    ...call.arguments,
  ];
  const connection = new Connection(
    route,
    call,
    words,
    await mkdtemp(join(localSystem.socketFolder(), 'robonet-ssh-')),
  );
  try {
    const addresses = await connection.login(options);
    return {
      where: `${route.user}@${route.name}`,
      ...addresses,
      run: (command) => connection.run(command),
      close: () => connection.close(),
    };
  } catch (error) {
    await connection.close();
    throw error;
  }
}

/** Overrides of the user's configuration: our host-key policy, no forwarding, and a plain command channel. */
async function forcedOptions(
  route: Route,
  { settings }: OpenSshCall,
  options: SshOptions,
  keys: OfferedKeys,
): Promise<readonly string[]> {
  const names = hostKeyNames({
    host: route.name,
    hostName: route.address,
    address: route.address,
    port: route.port,
    alias: route.hostKeyAlias,
  });
  const recorded = recordedName(await readKnownHosts(route.knownHostsFiles), names);
  const newer = ['SessionType=default', 'StdinNull=no', 'ForkAfterAuthentication=no'];
  return [
    `StrictHostKeyChecking=${options.hostKeys.mode === 'strict' ? 'yes' : options.hostKeys.mode}`,
    ...(recorded === names[0] ? [] : [`HostKeyAlias=${recorded}`]),
    ...'NoHostAuthenticationForLocalhost UpdateHostKeys BatchMode ForwardAgent ForwardX11 PermitLocalCommand ControlPersist'
      .split(' ')
      .map((name) => `${name}=no`),
    'FingerprintHash=sha256',
    'ClearAllForwardings=yes',
    'RemoteCommand=none',
    `ServerAliveInterval=${keepaliveIntervalMs / 1000}`,
    `ServerAliveCountMax=${keepaliveCountMax}`,
    ...newer.filter((option) => settings.has(option.replace(/=.*/, '').toLowerCase())),
    // Behind a proxy this timeout would keep running while the user answers the jump host's prompts.
    ...(settings.get('connecttimeout')?.[0] === 'none' && !settings.has('proxyjump') && !settings.has('proxycommand')
      ? [`ConnectTimeout=${Math.ceil((options.connectTimeoutMs ?? connectTimeoutMs) / 1000)}`]
      : []),
    ...{ all: [], files: ['IdentitiesOnly=yes'], none: ['PubkeyAuthentication=no'] }[keys],
  ];
}

class Connection {
  readonly #route: Route;
  readonly #call: OpenSshCall;
  readonly #words: readonly string[];
  readonly #folder: string;
  readonly #log = new OutputCollector(outputBytesMaxDefault);
  readonly #children = new Set<ChildProcessWithoutNullStreams>();
  readonly #ended = Promise.withResolvers<void>();
  #askpass: Askpass | undefined;
  #lost = false;

  constructor(route: Route, call: OpenSshCall, words: readonly string[], folder: string) {
    this.#route = route;
    this.#call = call;
    this.#words = words;
    this.#folder = folder;
  }

  async login(options: SshOptions): Promise<Pick<SshSession, 'address' | 'ownAddress'>> {
    const route = this.#route;
    const prompts = new OpenSshPrompts(route, options);
    const { promise, resolve, reject } = Promise.withResolvers<string>();
    const watch = new Stopwatch(openSshLoginTimeoutMs, () => {
      reject(
        new Fault(
          ERROR_CODE.keyExchangeFailed,
          `${route.name} did not finish the login within ${openSshLoginTimeoutMs / 1000} s. ${messagesIn(this.#log.text())}`.trim(),
        ),
      );
    });
    const onAbort = (): void =>
      reject(new Fault(ERROR_CODE.provisionInterrupted, `the connection to ${route.name} was interrupted`));
    try {
      this.#askpass = await serveAskpass(this.#folder, (prompt) =>
        watch
          .paused(() => prompts.answer(prompt))
          .catch((error: unknown) => {
            reject(error);
            this.#children.forEach(terminate);
            return '';
          }),
      );
      options.signal?.addEventListener('abort', onAbort, { once: true });
      if (options.signal?.aborted === true) onAbort();
      else this.#startLogin(prompts, resolve, reject);
      const [client = '', , server = route.address] = (await promise).trim().split(' ');
      prompts.loggedIn();
      const log = this.#log.text();
      const direct = directAddressIn(log);
      return { address: direct ?? server, ownAddress: direct === null || client === '' ? null : client };
    } catch (error) {
      throw isFault(error) ? withKeyPermissions(error, this.#log.text()) : error;
    } finally {
      watch.end();
      options.signal?.removeEventListener('abort', onAbort);
      const log = this.#log.text();
      const key = hostKeyIn(log, route);
      if (key !== null && log.includes('SSH2_MSG_NEWKEYS sent'))
        options.hostKeys.onKey?.(key, log.includes('is known and matches') ? 'known' : 'accepted');
    }
  }

  #startLogin(prompts: OpenSshPrompts, ready: (sshConnection: string) => void, failed: (fault: Fault) => void): void {
    const control = this.#call.multiplex
      ? ['-o', 'ControlMaster=yes', '-S', join(this.#folder, 'control')]
      : ['-S', 'none'];
    const child = this.#spawn(
      [...control, '-o', 'LogLevel=DEBUG1', ...this.#words],
      ['sh', '-c', 'echo "$SSH_CONNECTION"; read -r line'],
    );
    const output = new OutputCollector(256);
    const answer = new AfterMark((chunk) => {
      output.add(chunk);
      // The log arrives on another pipe; let this turn's reads finish first.
      if (chunk.includes('\n')) setImmediate(() => ready(output.text()));
    });
    child.stdout.on('data', (chunk: Buffer) => answer.add(chunk));
    child.stderr.on('data', (chunk: Buffer) => this.#log.add(chunk));
    child.on('error', (error) =>
      failed(new Fault(ERROR_CODE.hostStepFailed, `ssh could not be started: ${error.message}`, { cause: error })),
    );
    child.on('exit', () => {
      this.#lost = true;
      this.#ended.resolve();
      // A proxy that stays in the background may hold the pipe open.
      setTimeout(() => child.stderr.destroy(), exitGraceMs).unref();
    });
    child.on('close', (code) =>
      failed(loginFaultIn(this.#log.text(), this.#route, { code, stdout: answer.noise }, [...prompts.remarks])),
    );
  }

  async run(command: Command): Promise<CommandResult> {
    const { name } = this.#route;
    const what = `"${command.argv[0] ?? ''}"`;
    const lost = (): Fault =>
      new Fault(
        ERROR_CODE.hostConnectionLost,
        `the connection to ${name} was lost during ${what}: ${messagesIn(this.#log.text()) || 'ssh ended'}`,
      );
    const interrupted = (): Fault => new Fault(ERROR_CODE.provisionInterrupted, `${what} on ${name} was interrupted`);
    if (this.#lost) throw lost();
    if (command.signal?.aborted === true) throw interrupted();
    // Without the failing ProxyCommand, a client whose master is gone would connect to whatever the bare name resolves to.
    const words = this.#call.multiplex
      ? ['-F', devNull, '-S', join(this.#folder, 'control'), '-o', 'ProxyCommand=false']
      : ['-S', 'none', ...this.#words];
    const child = this.#spawn(['-o', 'LogLevel=ERROR', ...words], command.argv);
    const stdout = new OutputCollector(command.outputBytesMax ?? outputBytesMaxDefault);
    const stderr = new OutputCollector(command.outputBytesMax ?? outputBytesMaxDefault);
    const answer = new AfterMark((chunk) => stdout.add(chunk));
    const { promise, resolve, reject } = Promise.withResolvers<number | null>();
    const timeoutMs = command.timeoutMs ?? commandTimeoutMsDefault;
    const timer = setTimeout(
      () =>
        reject(new Fault(ERROR_CODE.hostCommandTimeout, `${what} on ${name} timed out after ${timeoutMs / 1000} s`)),
      timeoutMs,
    );
    const onAbort = (): void => reject(interrupted());
    command.signal?.addEventListener('abort', onAbort, { once: true });
    child.stdout.on('data', (chunk: Buffer) => answer.add(chunk));
    child.stderr.on('data', (chunk: Buffer) => stderr.add(chunk));
    child.on('error', (error) =>
      reject(new Fault(ERROR_CODE.hostStepFailed, `ssh could not be started: ${error.message}`, { cause: error })),
    );
    child.on('close', resolve);
    pipeInput(command.stdin, child.stdin, reject);
    try {
      const exitCode = await promise;
      if (
        exitCode === null ||
        (exitCode === sshFailed && (!answer.begun || !this.#call.multiplex || (await this.#endsSoon())))
      )
        throw lost();
      if (!answer.begun) throw commandNotStarted(this.#route, what, `${answer.noise} ${stderr.text()}`, exitCode);
      return { exitCode, signal: null, stdout: stdout.text(), stderr: stderr.text() };
    } finally {
      clearTimeout(timer);
      command.signal?.removeEventListener('abort', onAbort);
      terminate(child);
    }
  }

  async close(): Promise<void> {
    this.#lost = true;
    this.#children.forEach(terminate);
    this.#askpass?.close();
    await rm(this.#folder, { recursive: true, force: true });
  }

  #endsSoon(): Promise<boolean> {
    return Promise.race([this.#ended.promise.then(() => true), wait(exitGraceMs, false)]);
  }

  /** Starts `ssh` in its own process group, so that Ctrl-C leaves the connection open for the rollback. */
  #spawn(words: readonly string[], argv: readonly string[]): ChildProcessWithoutNullStreams {
    const env = { ...this.#call.env, ...this.#askpass?.env };
    const child = spawn('ssh', ['-T', ...words, '--', this.#route.name, remoteLine(argv)], {
      env,
      detached: localSystem.processGroups,
      windowsHide: true,
    });
    this.#children.add(child);
    return child.on('close', () => this.#children.delete(child));
  }
}

/** End `ssh` together with its proxy. */
function terminate(child: ChildProcessWithoutNullStreams): void {
  try {
    if (child.pid !== undefined && child.exitCode === null && child.signalCode === null)
      process.kill(localSystem.processGroups ? -child.pid : child.pid);
  } catch (error) {
    // It has just exited; macOS reports that as EPERM.
    if (!(error instanceof Error && 'code' in error && (error.code === 'ESRCH' || error.code === 'EPERM'))) throw error;
  }
  for (const stream of [child.stdin, child.stdout, child.stderr]) stream.destroy();
}
