/** Maps OpenSSH's prompts to the run's secrets and host-key policy. */
import { approveNewKey } from './host-keys.ts';
import { demandsNewPassword, expiredPassword, loginRefused } from './login-faults.ts';
import type { Route } from './route.ts';
import type { SshOptions } from './transport.ts';

export class OpenSshPrompts {
  /** Why credentials were skipped, for the message when the login fails. */
  readonly remarks = new Set<string>();
  readonly #route: Route;
  readonly #options: SshOptions;
  readonly #attempts = new Map<string, number>();
  readonly #passwords = new Map<string, string>();
  #loggedIn = false;

  constructor(route: Route, options: SshOptions) {
    this.#route = route;
    this.#options = options;
  }

  /**
   * Marks the first login as complete. Without multiplexing every command logs in again, and reuses the passwords that
   * worked.
   */
  loggedIn(): void {
    this.#loggedIn = true;
  }

  /**
   * Returns the reply to a prompt of `ssh`. Throws if the login cannot continue, because `ssh` would otherwise send an
   * empty password.
   */
  async answer(prompt: string): Promise<string> {
    const attempt = this.#loggedIn ? 1 : (this.#attempts.get(prompt) ?? 0) + 1;
    this.#attempts.set(prompt, attempt);
    if (prompt.startsWith('The authenticity of host')) return this.#hostKey(prompt);
    const file = /^Enter passphrase for key '(.*)'/.exec(prompt)?.[1];
    if (file !== undefined) return this.#passphrase(file, attempt);
    if (demandsNewPassword(prompt)) throw expiredPassword(this.#route);
    if (/(?<!one-time )password/i.test(prompt)) return this.#password(prompt, attempt);
    const answer = await this.#options.secrets.challenge(prompt.trim());
    if (answer === null) throw loginRefused(this.#route, [`the prompt "${prompt.trim()}" needs a terminal`], []);
    return answer;
  }

  async #hostKey(prompt: string): Promise<string> {
    const [, host = this.#route.name, port = '22'] = /host '\[?([^\s\]']+)(?:\]:(\d+))?/.exec(prompt) ?? [];
    const [, keyType = 'unknown', fingerprint = 'unknown'] = /(\S+) key fingerprint is:? ([^\s.]+)/.exec(prompt) ?? [];
    const key = { host, address: host, port: Number(port), keyType, fingerprint };
    await approveNewKey(this.#options.hostKeys, key);
    if (this.#options.hostKeys.mode === 'accept-new') this.#options.hostKeys.onKey?.(key, 'accepted');
    return 'yes';
  }

  async #passphrase(file: string, attempt: number): Promise<string> {
    const passphrase = attempt === 1 ? await this.#options.secrets.passphrase(file) : null;
    if (passphrase === null)
      this.remarks.add(
        attempt === 1
          ? `${file} is locked by a passphrase; load it with ssh-add`
          : `the passphrase for ${file} is wrong`,
      );
    return passphrase ?? '';
  }

  async #password(prompt: string, attempt: number): Promise<string> {
    const known = this.#passwords.get(prompt);
    if (this.#loggedIn && known !== undefined) return known;
    const route = this.#route;
    const [, user = route.user, name = route.address] = /^\(?(\S+)@([^\s')]+)/.exec(prompt) ?? [];
    const account = { user, name: name === route.address || name === route.hostKeyAlias ? route.name : name };
    const password = await this.#options.secrets.password(account, attempt);
    if (password === null)
      throw loginRefused(
        account,
        [attempt === 1 ? 'no key was accepted and no password was given' : 'tried the password', ...this.remarks],
        [],
      );
    this.#passwords.set(prompt, password);
    return password;
  }
}
