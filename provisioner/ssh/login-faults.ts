/** Login failures that both transports report in the same words. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Route } from './route.ts';

/** The server disconnected at its MaxAuthTries, possibly before the right credential was offered. */
export class TooManyAttempts extends Fault {
  constructor(route: Route) {
    super(
      ERROR_CODE.loginRefused,
      `${route.name} refused the login of "${route.user}" after too many keys were offered (MaxAuthTries)`,
      {
        next: 'Name the right key with --identity FILE, or give the password with --ask-password.',
      },
    );
  }
}

/** Whether a prompt or message of sshd, PAM or sudo demands a new password. */
export function demandsNewPassword(text: string): boolean {
  return /password (has |is )?expired|required to change your password|password change required|\b(new|old|current)\)? (unix )?password/i.test(
    text,
  );
}

/** Returns the error for an expired password, which the user must change at a terminal. */
export function expiredPassword(route: Route): Fault {
  return new Fault(ERROR_CODE.loginRunsNoCommands, `the password of "${route.user}" on ${route.name} has expired`, {
    next: `Set a new password by logging in once with \`ssh ${route.port === 22 ? '' : `-p ${route.port} `}${route.user}@${route.name}\`, then run again.`,
  });
}

/** Returns the error for a refused login. `methods` are the authentication methods that the server accepts. */
export function loginRefused(
  route: Pick<Route, 'name' | 'user'>,
  details: readonly string[],
  methods: readonly string[],
): Fault {
  const keysOnly =
    methods.includes('publickey') && !methods.includes('password') && !methods.includes('keyboard-interactive');
  return new Fault(
    ERROR_CODE.loginRefused,
    `${route.name} refused the login of "${route.user}": ${[...details, ...(keysOnly ? ['the server accepts no passwords'] : [])].join('; ')}`,
    keysOnly
      ? {
          next: "Check the user (--user), and name a key from that user's ~/.ssh/authorized_keys with --identity FILE.",
        }
      : {},
  );
}

/** Returns the error for a login shell that ended without starting the command. */
export function commandNotStarted(route: Route, what: string, output: string, end: number | string | null): Fault {
  if (demandsNewPassword(output)) return expiredPassword(route);
  const said =
    output.trim() === '' ? 'no output' : `it printed "${output.trim().replaceAll(/\s+/g, ' ').slice(0, 200)}"`;
  return new Fault(
    ERROR_CODE.loginRunsNoCommands,
    `the login at ${route.name} does not run commands: ${what} was not started; ${said} (exit ${end ?? 'unknown'})`,
  );
}

export function loginLost({ name }: Pick<Route, 'name'>, why: string, cause?: unknown): Fault {
  return new Fault(ERROR_CODE.hostConnectionLost, `the connection to ${name} was lost during the login: ${why}`, {
    cause,
    effect: 'Nothing was changed on the host.',
    changedNothing: true,
    next: 'Run the same command again. A host closes logins while it boots or shuts down, and those of an expired account.',
  });
}
