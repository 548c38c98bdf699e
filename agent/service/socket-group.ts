import { spawnSync } from 'node:child_process';
import type { ServiceStep } from '#agent/service/plan.ts';
import { shareSocketScript, SOCKET_GROUP } from '#provisioner/plan/socket-access.ts';

/** The ordinary user on whose behalf root runs this command. */
export function invokingUser(): string | undefined {
  const user = process.env['SUDO_USER'] ?? process.env['DOAS_USER'];
  return user === '' || user === 'root' ? undefined : user;
}

/** Steps that create the group and add the invoking user to it. */
export function groupPlan(): readonly ServiceStep[] {
  const members = groupMembers();
  const user = invokingUser();
  const steps: ServiceStep[] = [];
  if (members === null) steps.push({ kind: 'change-group', argv: ['groupadd', '--system', SOCKET_GROUP] });
  if (user !== undefined && members?.includes(user) !== true)
    steps.push({ kind: 'change-group', argv: ['gpasswd', '--add', user, SOCKET_GROUP] });
  return steps;
}

export function groupRemovalPlan(): readonly ServiceStep[] {
  return groupMembers() === null ? [] : [{ kind: 'change-group', argv: ['groupdel', SOCKET_GROUP] }];
}

/** Opens the running agent's socket to the group and the invoking user. Does nothing unless called as root. */
export function shareSocket(): void {
  if (process.getuid?.() === 0)
    spawnSync('/bin/sh', ['-c', shareSocketScript, 'sh', invokingUser() ?? ''], { stdio: 'ignore', timeout: 30_000 });
}

function groupMembers(): readonly string[] | null {
  const { status, stdout } = spawnSync('getent', ['group', SOCKET_GROUP], { encoding: 'utf8' });
  return status === 0 ? (stdout.trim().split(':')[3] ?? '').split(',') : null;
}
