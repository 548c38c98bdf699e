/**
 * A session whose commands run as root, directly or through sudo. The sudo password is sent on stdin and must not reach the program. sudo may not ask for it
 * (NOPASSWD, a cached timestamp), so a wrapper discards lines up to a marker before it starts the program.
 */
import { PassThrough, Readable } from 'node:stream';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { sudoPasswordSecondsMax } from './limits.ts';
import type { Command, CommandResult, Session } from './session.ts';

/** How this user becomes root on a host; found out by the inspection. */
export type RootAccess =
  | { readonly kind: 'is-root' }
  | { readonly kind: 'sudo-free' }
  | { readonly kind: 'sudo-password'; readonly password: string };

const opening = 'robonet-gate-open';
/**
 * A script that discards stdin up to the marker `$1`, then runs the program. POSIX `read` consumes a pipe byte by byte,
 * so everything after the marker reaches the program.
 */
const gate = `while IFS= read -r line; do [ "$line" = "$1" ] && break; done; shift; exec "$@"`;
/**
 * A script that starts sudo only once the empty line before the password has arrived. After a lost connection, sudo
 * would wait five minutes for a password.
 */
const porch = `timeout ${sudoPasswordSecondsMax} sh -c 'read -r line' && exec "$@"`;

/** The same session, running commands as root. */
export function asRoot(session: Session, access: RootAccess): Session {
  if (access.kind === 'is-root')
    return {
      where: session.where,
      close: () => session.close(),
      run: (command) => session.run({ ...command, argv: onPath(command.argv) }),
    };
  return {
    where: session.where,
    close: () => session.close(),
    run: async (command) => {
      const result = await session.run(throughSudo(command, access));
      if (result.exitCode !== 0) refuseSudo(result, session.where);
      return result;
    },
  };
}

/** Checks that this way of becoming root works, and throws the reason if not. */
export async function checkRoot(session: Session, access: RootAccess): Promise<void> {
  const result = await asRoot(session, access).run({ argv: ['id', '-u'], timeoutMs: 20_000 });
  if (result.stdout.trim() !== '0')
    throw new Fault(
      ERROR_CODE.cannotBecomeRoot,
      `sudo on ${session.where} did not give root: ${(result.stderr.trim() || 'no reason given').slice(0, 300)}`,
    );
}

function throughSudo(command: Command, access: Exclude<RootAccess, { kind: 'is-root' }>): Command {
  const program = onPath(command.argv);
  if (access.kind === 'sudo-free') return { ...command, argv: ['env', 'LC_ALL=C', 'sudo', '-n', '--', ...program] };
  const head = `\n${access.password}\n${opening}\n`;
  const sudo = ['env', 'LC_ALL=C', 'sudo', '-S', '-p', '', '--'];
  const gated = ['sh', '-c', gate, 'sh', opening, ...program];
  return { ...command, argv: ['sh', '-c', porch, 'sh', ...sudo, ...gated], stdin: withHead(head, command.stdin) };
}

/**
 * Wraps a command so that it runs with a fixed PATH. sudo's secure_path may be missing, and a non-interactive login's
 * PATH often lacks the agent's folder.
 */
function onPath(argv: readonly string[]): readonly string[] {
  return ['env', 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', ...argv];
}

function withHead(head: string, stdin: Command['stdin']): Uint8Array | Readable {
  if (stdin === undefined) return Buffer.from(head, 'utf8');
  if (stdin instanceof Readable) {
    const joined = new PassThrough();
    joined.write(head);
    stdin.on('error', (error) => joined.destroy(error));
    joined.on('close', () => stdin.destroy());
    stdin.pipe(joined);
    return joined;
  }
  return Buffer.concat([Buffer.from(head, 'utf8'), Buffer.from(stdin)]);
}

/** Throws if sudo itself refused the command. Its fixed messages distinguish that from a failure of the program. */
function refuseSudo(result: CommandResult, where: string): void {
  const text = result.stderr;
  checkSudoPolicy(text, where);
  if (
    /^sudo: (a password is required|no password was provided|\d+ incorrect password attempt)/m.test(text) ||
    /^Sorry, try again\./m.test(text)
  )
    throw new Fault(ERROR_CODE.sudoPasswordRefused, `sudo on ${where} did not accept the password`);
  if (result.exitCode === 127 && /sudo: (command )?not found|sudo: not found/.test(text))
    throw new Fault(ERROR_CODE.cannotBecomeRoot, `${where} has no sudo, and the login is not root`);
}

/** Throws for a refusal by sudo that no password can fix. */
export function checkSudoPolicy(text: string, where: string): void {
  const user = where.replace(/@[^@]*$/, '');
  if (/is not in the sudoers file|may not run sudo|is not allowed to (run sudo|execute)/.test(text))
    throw new Fault(ERROR_CODE.cannotBecomeRoot, `the user of ${where} may not use sudo there`);
  if (/^sudo: sorry, you must have a tty/m.test(text))
    throw new Fault(ERROR_CODE.cannotBecomeRoot, `sudo on ${where} requires a terminal (requiretty)`, {
      next: `On the host, run \`sudo visudo\` and add \`Defaults:${user} !requiretty\` as the last line, or log in as root; then run again.`,
    });
  if (/^sudo: .*password (is )?expired/im.test(text))
    throw new Fault(ERROR_CODE.cannotBecomeRoot, `sudo on ${where} refuses because the password has expired`, {
      next: 'Set a new password with `passwd` on the host, then run again.',
    });
  const broken =
    /^sudo: .*(must be owned by uid 0|effective uid is not 0|no new privileges|no valid sudoers|is world writable).*/m.exec(
      text,
    )?.[0];
  if (broken !== undefined)
    throw new Fault(ERROR_CODE.cannotBecomeRoot, `sudo on ${where} does not work: ${broken}`, {
      next: 'Log in as root (--user root), or repair sudo on the host.',
    });
}
