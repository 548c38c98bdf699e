/** What both SSH transports need for a login. */
import type { HostKeyPolicy } from './host-keys.ts';
import type { Route } from './route.ts';

/** Where secrets come from; null means that none is available. */
export interface SecretSource {
  /** Returns an account's password. It is called again with `attempt` 2, 3, … after a refusal. */
  readonly password: (account: Pick<Route, 'name' | 'user'>, attempt: number) => Promise<string | null>;
  readonly passphrase: (file: string) => Promise<string | null>;
  /** Returns the reply to any other prompt, such as a one-time code or a PIN. */
  readonly challenge: (prompt: string) => Promise<string | null>;
}

export interface SshOptions {
  readonly secrets: SecretSource;
  readonly hostKeys: Omit<HostKeyPolicy, 'files'>;
  readonly connectTimeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
}

/** Which keys a login offers: the agent's too, only those of the identity files, or none. */
export type OfferedKeys = 'all' | 'files' | 'none';
