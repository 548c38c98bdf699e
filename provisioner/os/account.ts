/** The local user. */
import { homedir, userInfo } from 'node:os';

/** `$HOME`, or the profile folder on Windows. */
export function homeFolder(env: NodeJS.ProcessEnv): string {
  return env['HOME'] ?? homedir();
}

/** The default login name. */
export function userName(env: NodeJS.ProcessEnv): string {
  return env['USER'] ?? userInfo().username;
}

/** The home folder in the user database, which OpenSSH uses; null for a user without an entry. */
export function accountHome(): string | null {
  try {
    return userInfo().homedir;
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ERR_SYSTEM_ERROR') return null;
    throw error;
  }
}
