/** Inspects a host with two read-only commands: how its user becomes root, then its facts. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { checkRoot, checkSudoPolicy, type RootAccess } from '#provisioner/ssh/as-root.ts';
import type { Session } from '#provisioner/ssh/session.ts';
import { parseFacts, type Facts } from './facts.ts';
import { inspectScript } from './script.ts';

/** Find out how to become root; `sudoPassword` is asked for only when sudo wants one. */
export async function findRootAccess(
  session: Session,
  sudoPassword: () => Promise<string | null>,
  signal?: AbortSignal,
): Promise<RootAccess> {
  const question =
    'id -u; if command -v sudo >/dev/null 2>&1; then LC_ALL=C sudo -k -n true 2>&1 && echo sudo-free; else echo no-sudo; fi';
  const result = await session.run({ argv: ['sh', '-c', question], timeoutMs: 30_000, signal });
  const [uid, ...rest] = result.stdout.trim().split('\n');
  if (uid === '0') return { kind: 'is-root' };
  if (uid === undefined || !/^\d+$/.test(uid))
    throw new Fault(
      ERROR_CODE.hostInspectionFailed,
      `${session.where} answered "${result.stdout.trim().slice(0, 80)}" where a user number was expected`,
    );
  const answer = rest.join('\n');
  if (answer.includes('sudo-free')) return { kind: 'sudo-free' };
  if (answer.includes('no-sudo'))
    throw new Fault(ERROR_CODE.cannotBecomeRoot, `${session.where} is not root, and there is no sudo on the host`);
  checkSudoPolicy(answer, session.where);
  const password = await sudoPassword();
  if (password === null)
    throw new Fault(ERROR_CODE.sudoPasswordRefused, `sudo on ${session.where} asks for a password, and none was given`);
  const access: RootAccess = { kind: 'sudo-password', password };
  await checkRoot(session, access);
  return access;
}

/** Runs the inspection script and returns the host's facts. `session` must run commands as root. */
export async function inspect(session: Session, signal?: AbortSignal): Promise<Facts> {
  const before = Date.now();
  const result = await session.run({ argv: ['sh', '-s'], stdin: inspectScript, timeoutMs: 60_000, signal });
  const parsed = parseFacts(result.stdout, Math.round((before + Date.now()) / 2000));
  if (parsed.kind === 'problem')
    throw new Fault(
      ERROR_CODE.hostInspectionFailed,
      `${session.where}: ${parsed.why}${result.stderr.trim() === '' ? '' : ` (${result.stderr.trim().slice(0, 200)})`}`,
    );
  return parsed.facts;
}
