/** The invoking user's files in ~/.config/robonet. */
import { existsSync } from 'node:fs';
import { homedir, userInfo } from 'node:os';
import { join } from 'node:path';

export type Environment = Readonly<Record<string, string | undefined>>;

export const CONTEXTS_FILE = 'contexts.json';

export function operatorKeyPath(env: Environment, folder: string): string {
  return env['ROBONET_OPERATOR_KEY'] || join(folder, 'operator.key');
}

export function hasOperatorKey(env: Environment): boolean {
  return asInvokingUser(env, (folder) => existsSync(operatorKeyPath(env, folder)));
}

export function hasContexts(env: Environment): boolean {
  return asInvokingUser(env, (folder) => existsSync(join(folder, CONTEXTS_FILE)));
}

/**
 * Returns the current user's login name and home folder. Undefined for a user id without a passwd entry, as in some
 * containers.
 */
export function account(): { readonly username: string; readonly homedir: string } | undefined {
  try {
    return userInfo();
  } catch {
    return undefined;
  }
}

/**
 * Runs `action` with the invoking user's configuration folder. Under sudo it runs with that user's ids, so that the
 * files are in their home and belong to them.
 */
export function asInvokingUser<Result>(env: Environment, action: (folder: string) => Result): Result {
  const uid = Number(env['SUDO_UID']);
  const isSudo = process.geteuid?.() === 0 && uid > 0;
  const ownGid = process.getegid?.() ?? 0;
  try {
    if (isSudo) {
      process.setegid?.(Number(env['SUDO_GID'] ?? uid));
      process.seteuid?.(uid);
    }
    const home = (isSudo ? undefined : env['HOME']) ?? account()?.homedir ?? (isSudo ? homedir() : '/');
    return action(join(home, '.config', 'robonet'));
  } finally {
    if (isSudo) {
      process.seteuid?.(0);
      process.setegid?.(ownGid);
    }
  }
}
