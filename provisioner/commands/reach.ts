/**
 * Turns login options into connectable hosts, using ~/.ssh/config, secrets from files or prompts, and the host-key policy. Secrets are held only in this
 * object.
 */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { parsePassword } from '#core/node/user-files/password.ts';
import { printable } from '#core/terminal/table.ts';
import type { FleetHost } from '#provisioner/fleet/colonize-host.ts';
import type { Asker } from '#provisioner/screens/asker.ts';
import { openSsh } from '#provisioner/ssh/connect.ts';
import type { HostKeyMode, NewHostKey } from '#provisioner/ssh/host-keys.ts';
import { formatHostTarget, type HostTarget } from '#provisioner/ssh/host-name.ts';
import { passwordAttemptCountMax, secretFileBytesMax } from '#provisioner/ssh/limits.ts';
import { RouteResolver, TRANSPORTS, type Transport } from '#provisioner/ssh/resolve.ts';
import type { Route } from '#provisioner/ssh/route.ts';

/** A host as named on the command line, in an inventory, or chosen from a scan. */
export interface NamedHost extends HostTarget {
  readonly label: string;
  readonly passwordFile: string | null;
  readonly sudoPasswordFile: string | null;
  /** The name under which the host's key is recorded in known_hosts, if it is not the host's own name. */
  readonly hostKeyAlias?: string;
}

export interface ReachOptions {
  readonly user: string | null;
  readonly port: number | null;
  readonly identityFiles: readonly string[];
  readonly passwordFile: string | null;
  readonly askPassword: boolean;
  readonly sudoPasswordFile: string | null;
  readonly askSudoPassword: boolean;
  readonly hostKeys: HostKeyMode;
  readonly transport: Transport;
}

export function reachOptions(invocation: Invocation, personPresent: boolean): ReachOptions {
  const mode = invocation.flag('acceptNew') ? 'accept-new' : invocation.text('hostKeys');
  const port = invocation.value('port');
  return {
    user: invocation.text('user') ?? null,
    port: typeof port === 'number' ? port : null,
    identityFiles: invocation.texts('identity'),
    passwordFile: invocation.text('passwordFile') ?? null,
    askPassword: invocation.flag('askPassword'),
    sudoPasswordFile: invocation.text('sudoPasswordFile') ?? null,
    askSudoPassword: invocation.flag('askSudoPassword'),
    transport: TRANSPORTS.find((name) => name === invocation.text('transport')) ?? 'auto',
    // Without a user to compare fingerprints, accept only known keys.
    hostKeys: mode === 'accept-new' || mode === 'strict' || mode === 'ask' ? mode : personPresent ? 'ask' : 'strict',
  };
}

export class Reach {
  readonly #options: ReachOptions;
  readonly #asker: Asker;
  readonly #routes: RouteResolver;
  readonly #showKey: (key: NewHostKey, status: 'known' | 'accepted') => void;
  readonly #shared = new Map<string, Promise<string | null>>();
  #inputText: string | null = null;

  constructor(
    options: ReachOptions,
    asker: Asker,
    environment: Readonly<Record<string, string | undefined>>,
    showKey: (key: NewHostKey, status: 'known' | 'accepted') => void,
  ) {
    this.#options = options;
    this.#asker = asker;
    this.#showKey = showKey;
    this.#routes = new RouteResolver(environment, options.transport, options);
  }

  /** Whether a host key is accepted although nobody has compared it. */
  get acceptsNewHostKeys(): boolean {
    return this.#options.hostKeys === 'accept-new';
  }

  /** Resolves the address, port, user and keys for a connection to the host, without connecting. */
  async route({ hostKeyAlias, ...host }: HostTarget & Pick<NamedHost, 'hostKeyAlias'>): Promise<Route> {
    return { ...(await this.#routes.resolve(host)), ...(hostKeyAlias !== undefined && { hostKeyAlias }) };
  }

  /**
   * Returns the host with functions that connect to it and supply its sudo password, using this run's secrets and
   * host-key policy. `onHostKey` gets each host key that is accepted; the host's own comes after those of jump hosts.
   */
  bind(host: NamedHost, onHostKey?: (key: NewHostKey) => void): FleetHost {
    let loginPassword: string | null = null;
    const password = async (route: Pick<Route, 'name' | 'user'>, attempt: number): Promise<string | null> => {
      const answer = await this.#password(host, route, attempt);
      // A jump host's password is not for the target's sudo.
      if (route.name === host.host) loginPassword = answer;
      return answer;
    };
    return {
      label: host.label,
      destination: formatHostTarget({
        host: host.host,
        user: host.user ?? this.#options.user,
        port: host.port ?? this.#options.port,
      }),
      sudoPassword: () => this.#sudoPassword(host, loginPassword),
      connect: async (signal) =>
        openSsh(await this.route(host), {
          signal,
          secrets: {
            password,
            challenge: (prompt) => this.#asker.secret(printable(`${host.label}: ${prompt}`)),
            passphrase: (file) => this.#once(`passphrase ${file}`, () => this.#asker.secret(`passphrase for ${file}`)),
          },
          hostKeys: {
            mode: this.#options.hostKeys,
            onKey: (key, status) => {
              onHostKey?.(key);
              this.#showKey(key, status);
            },
            confirm: (key) =>
              this.#asker.confirm(`${key.host}: the ${key.keyType} host key is ${key.fingerprint}; trust it?`),
          },
        }),
    };
  }

  async #password(host: NamedHost, route: Pick<Route, 'name' | 'user'>, attempt: number): Promise<string | null> {
    const file = host.passwordFile ?? this.#options.passwordFile;
    if (file !== null) return attempt === 1 ? readSecret(file, () => this.#standardInput()) : null;
    if (this.#options.askPassword)
      return attempt === 1
        ? this.#once('login password', () => this.#asker.secret('login password for the hosts'))
        : null;
    if (attempt > passwordAttemptCountMax) return null;
    return this.#asker.secret(`${attempt === 1 ? '' : 'that was refused; '}password of ${route.user}@${route.name}`);
  }

  /** Returns the sudo password from --sudo-password-file or --ask-sudo-password, or null if neither is given. */
  async sharedSudoPassword(file = this.#options.sudoPasswordFile): Promise<string | null> {
    if (file !== null) return readSecret(file, () => this.#standardInput());
    if (!this.#options.askSudoPassword) return null;
    return this.#once('sudo password', () => this.#asker.secret('sudo password for the hosts'));
  }

  async #sudoPassword(host: NamedHost, loginPassword: string | null): Promise<string | null> {
    const file = host.sudoPasswordFile ?? this.#options.sudoPasswordFile;
    if (file !== null || this.#options.askSudoPassword) return this.sharedSudoPassword(file);
    if (loginPassword !== null) return loginPassword;
    // A key logged in, so the login password has not been read yet.
    if ((host.passwordFile ?? this.#options.passwordFile) !== null || this.#options.askPassword)
      return this.#password(host, await this.route(host), 1);
    return this.#asker.secret(`sudo password on ${host.label}`);
  }

  /** Returns the text of standard input. It can be read only once, so later hosts get the same text. */
  #standardInput(): string {
    this.#inputText ??= readSecretText('-');
    return this.#inputText;
  }

  /** Calls `ask` only the first time for each key, so that all hosts share one prompt. */
  #once(key: string, ask: () => Promise<string | null>): Promise<string | null> {
    const asked = this.#shared.get(key) ?? ask();
    this.#shared.set(key, asked);
    return asked;
  }
}

/** The first line of a file, or of standard input for `-`, without its newline. */
function readSecret(file: string, standardInput: () => string): string {
  const parsed = parsePassword(file === '-' ? standardInput() : readSecretText(file));
  if (parsed.kind === 'problem') throw new Fault(ERROR_CODE.credentialFileUnusable, `${nameOf(file)} ${parsed.why}`);
  return parsed.password;
}

function readSecretText(file: string): string {
  const read = readTextFile(file, secretFileBytesMax);
  if (read.kind === 'problem')
    throw new Fault(ERROR_CODE.credentialFileUnusable, `the password cannot be read from ${nameOf(file)}: ${read.why}`);
  return read.text;
}

function nameOf(file: string): string {
  return file === '-' ? 'standard input' : file;
}
