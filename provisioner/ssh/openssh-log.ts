/** Reads the debug log of an OpenSSH login. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { removeKeysAdvice, type NewHostKey } from './host-keys.ts';
import { commandNotStarted, loginLost, loginRefused, TooManyAttempts } from './login-faults.ts';
import type { Route } from './route.ts';

/** The key that the target presented. */
export function hostKeyIn(log: string, route: Route): NewHostKey | null {
  const [, keyType, fingerprint] = /Server host (?:key|certificate): (\S+) ([^\s,]+)/.exec(log) ?? [];
  return keyType === undefined || fingerprint === undefined
    ? null
    : { host: route.name, address: route.address, port: route.port, keyType, fingerprint };
}

/** The target's IP address; null behind a proxy. */
export function directAddressIn(log: string): string | null {
  return [...log.matchAll(/^Authenticated to \S+ \((?:\[([^\]]+)\])?/gm)].at(-1)?.[1] ?? null;
}

/** The last lines that `ssh` would have shown without debugging. */
export function messagesIn(log: string): string {
  const noise = /^(debug\d|OpenSSH_|Authenticated to|Transferred:|Bytes per second|Warning: Permanently added|@|\s*$)/;
  return log
    .split(/\r?\n/)
    .filter((line) => !noise.test(line))
    .slice(-4)
    .map((line) => line.trim())
    .join(' / ')
    .slice(0, 400);
}

/** Returns the error that explains, from the debug log, why `ssh` ended before the first command started. */
export function loginFaultIn(
  log: string,
  route: Route,
  end: { readonly code: number | null; readonly stdout: string },
  remarks: readonly string[],
): Fault {
  const said = messagesIn(log);
  if (/^Authenticated to /m.test(log) && end.code !== 255)
    return commandNotStarted(route, '"sh"', `${end.stdout} ${said}`, end.code);
  const keyFault = hostKeyFault(log, route);
  if (keyFault !== null) return keyFault;
  if (/Too many authentication failures/i.test(log)) return new TooManyAttempts(route);
  const [, user = route.user, name = route.name, methods] =
    /(?:(\S+)@(\S+): )?Permission denied \(([^)]*)\)/.exec(log) ?? [];
  if (methods !== undefined) {
    const keys = [...log.matchAll(/Offering public key: (.+?) \S+ SHA256:/g)].map(([, key = '']) => `the key ${key}`);
    const tried = [...keys, ...(/Next authentication method: (password|keyboard)/.test(log) ? ['the password'] : [])];
    return loginRefused(
      { user, name },
      [tried.length === 0 ? 'no key was accepted' : `tried ${tried.join(', ')}`, ...remarks],
      methods.split(','),
    );
  }
  if (hostKeyIn(log, route) !== null) return loginLost(route, said);
  if (/Connection established|Unable to negotiate/.test(log))
    return new Fault(
      ERROR_CODE.keyExchangeFailed,
      `${route.name} (port ${route.port}) did not complete the SSH key exchange: ${said}`,
    );
  if (/Executing proxy/.test(log))
    return new Fault(ERROR_CODE.hostUnreachable, `${route.name} cannot be reached through its proxy: ${said}`, {
      next: `Check its ProxyJump or ProxyCommand with \`ssh -v ${route.name}\`, then run again.`,
    });
  return new Fault(
    ERROR_CODE.hostUnreachable,
    `${route.name} cannot be reached: ${said}${said.includes('Connection refused') ? ' (no SSH server listens there, or a firewall rejects the port)' : ''}`,
  );
}

/**
 * Adds to a refused login's error the private key that OpenSSH skipped because other users can read it, if the log
 * names one.
 */
export function withKeyPermissions(fault: Fault, log: string): Fault {
  const file = /Permissions \S* ?for '(.+)' are too open/.exec(log)?.[1];
  if (file === undefined || fault.code !== ERROR_CODE.loginRefused) return fault;
  return new Fault(fault.code, `${fault.message}; ssh ignored ${file} because other users can read it`, {
    next: `Run \`chmod 600 "${file}"\`, then run again.`,
  });
}

function hostKeyFault(log: string, route: Route): Fault | null {
  const key = hostKeyIn(log, route);
  const shown = key === null ? 'another key' : `${key.keyType} ${key.fingerprint}`;
  if (/REVOKED HOST KEY|revoked by file/.test(log))
    return new Fault(ERROR_CODE.hostKeyRevoked, `the host key of ${route.name} (${shown}) is revoked`);
  const name = /host key for (\S+) has changed/i.exec(log)?.[1];
  const [, file, line = ''] = /Offending \S+ key in (.+):(\d+)/.exec(log) ?? [];
  if (name !== undefined && file !== undefined)
    return new Fault(
      ERROR_CODE.hostKeyChanged,
      `the host key of ${name} has changed: it shows ${shown}, which differs from ${file} line ${line}`,
      {
        next: removeKeysAdvice([{ file, name }]),
      },
    );
  if (!log.includes('Host key verification failed')) return null;
  return new Fault(
    ERROR_CODE.hostKeyUnknown,
    `the host key of ${key === null ? `a jump host of ${route.name}` : `${route.name} (${shown})`} is not trusted: ${messagesIn(log)}`,
  );
}
