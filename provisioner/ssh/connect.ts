/** Opens an SSH session with the transport that can honour the route. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { openBuiltin } from './builtin-transport.ts';
import { concurrentCommandsMax, loginRetryDelaysMs } from './limits.ts';
import { TooManyAttempts } from './login-faults.ts';
import { openOpenSsh } from './openssh-transport.ts';
import type { Route } from './route.ts';
import type { SshSession } from './session.ts';
import type { OfferedKeys, SshOptions } from './transport.ts';

/** Connect and log in. When unrelated keys use up the server's attempts, reconnect with fewer. */
export async function openSsh(route: Route, options: SshOptions): Promise<SshSession> {
  let passwordTried = false;
  const password: SshOptions['secrets']['password'] = async (account, attempt) => {
    const answer = await options.secrets.password(account, attempt);
    passwordTried ||= answer !== null;
    return answer;
  };
  for (const keys of ['all', 'files', 'none'] as const) {
    try {
      return withCommandQueue(
        await openRetrying(route, { ...options, secrets: { ...options.secrets, password } }, keys),
      );
    } catch (error) {
      if (error instanceof TooManyAttempts) continue;
      if (keys !== 'all' && !passwordTried && isFault(error, ERROR_CODE.loginRefused)) break;
      throw error;
    }
  }
  throw new TooManyAttempts(route);
}

/**
 * Opens the connection, and retries if the server closes it during the login, as sshd does while its host boots
 * (pam_nologin).
 */
async function openRetrying(route: Route, options: SshOptions, keys: OfferedKeys): Promise<SshSession> {
  for (const delayMs of loginRetryDelaysMs) {
    try {
      return await openTransport(route, options, keys);
    } catch (error) {
      if (!isFault(error, ERROR_CODE.hostConnectionLost)) throw error;
    }
    await sleep(delayMs, undefined, { signal: options.signal }).catch(() => {
      throw new Fault(ERROR_CODE.provisionInterrupted, `the connection to ${route.name} was interrupted`);
    });
  }
  return openTransport(route, options, keys);
}

async function openTransport(route: Route, options: SshOptions, keys: OfferedKeys): Promise<SshSession> {
  const call = route.openSsh;
  if (call !== undefined && call.requiredBy !== null) return openOpenSsh(route, call, options, keys);
  try {
    return await openBuiltin(route, options, keys);
  } catch (error) {
    // Fall back to OpenSSH. Only the server's reply reveals that it needs an algorithm or Kerberos, which node-ssh
    // lacks.
    if (call !== undefined && isFault(error) && /no matching|GSSAPI/.test(error.message))
      return openOpenSsh(route, call, options, keys);
    throw error;
  }
}

/**
 * Limits how many commands run at once on a session, and queues the rest. The inviting node's connection serves every
 * host of a run, and sshd refuses channels beyond MaxSessions.
 */
function withCommandQueue(session: SshSession): SshSession {
  const waiting: (() => void)[] = [];
  let running = 0;
  return {
    ...session,
    run: async (command) => {
      if (running < concurrentCommandsMax) running += 1;
      else await new Promise<void>((resolve) => waiting.push(resolve));
      try {
        return await session.run(command);
      } finally {
        const next = waiting.shift();
        if (next === undefined) running -= 1;
        else next();
      }
    },
  };
}
