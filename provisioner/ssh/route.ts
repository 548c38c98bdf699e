/** Where an SSH connection goes and how it authenticates. */

/** How to run the installed OpenSSH client for a host. */
export interface OpenSshCall {
  /** Options that select the configuration, user, port and keys. */
  readonly arguments: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** Whether commands share one connection (ControlMaster). */
  readonly multiplex: boolean;
  /** The output of `ssh -G`, by lower-case keyword. */
  readonly settings: ReadonlyMap<string, readonly string[]>;
  /** Why the built-in client cannot be used; null when it can. */
  readonly requiredBy: string | null;
}

export interface Route {
  /** The host as the user named it. */
  readonly name: string;
  readonly address: string;
  readonly port: number;
  readonly user: string;
  /** The key files, in the order in which they are tried. Missing files are skipped. */
  readonly identityFiles: readonly string[];
  /** Whether the user chose the key files. If so, they are offered before the SSH agent's keys. */
  readonly identitiesNamed: boolean;
  readonly identitiesOnly: boolean;
  readonly agentSocket: string | null;
  /** The known_hosts files. New host keys are written to the first. */
  readonly knownHostsFiles: readonly string[];
  readonly hostKeyAlias?: string | undefined;
  /** Jump hosts for the built-in client, nearest first. */
  readonly jumps: readonly Route[];
  /** How to connect with OpenSSH. Absent if OpenSSH is not installed, or with `--transport builtin`. */
  readonly openSsh?: OpenSshCall;
}

/** The local account and the command line's login options. */
export interface ClientEnvironment {
  readonly home: string;
  readonly user: string;
  readonly agentSocket: string | null;
  /** The login options from the command line, which take precedence over the SSH configuration. */
  readonly override: {
    readonly user: string | null;
    readonly port: number | null;
    readonly identityFiles: readonly string[];
  };
}

/** Replace a leading `~`. */
export function expandHome(path: string, home: string): string {
  return path.replace(/^~(?=[/\\]|$)/, () => home);
}
