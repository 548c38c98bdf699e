/** Changes the user of a command on a machine without systemd. */
import { spawnSync } from 'node:child_process';
import { chmodSync, rmSync, writeFileSync } from 'node:fs';
import { type Account, passwdWith } from './accounts.ts';
import { refusalOf } from './group-places.ts';
import { PATH } from './sandbox.ts';

const WITH_PASSWD = [
  'unshare',
  '--mount',
  '--propagation=slave',
  '/bin/sh',
  '-c',
  'mount -n --bind "$0" /etc/passwd && exec "$@"',
] as const;

let canMount: boolean | undefined;

export function becomeSandboxUser(uid: number, groups: readonly number[] = []): readonly string[] {
  const membership = groups.length === 0 ? '--clear-groups' : `--groups=${groups.join(',')}`;
  return [
    'setpriv',
    `--reuid=${String(uid)}`,
    `--regid=${String(uid)}`,
    membership,
    '--no-new-privs',
    '--inh-caps=-all',
    '--bounding-set=-all',
  ];
}

export function becomeAccount({ uid, gid }: Account): readonly string[] {
  return ['setpriv', `--reuid=${String(uid)}`, `--regid=${String(gid)}`, '--init-groups'];
}

/** A prefix that gives a sandbox user a name, in a private /etc/passwd kept at `file`. Empty in a container that forbids mounts. */
export function withUserName(uid: number, home: string, file: string): readonly string[] {
  canMount ??=
    spawnSync(WITH_PASSWD[0], [...WITH_PASSWD.slice(1), '/etc/passwd', 'true'], { stdio: 'ignore', env: { PATH } })
      .status === 0;
  if (!canMount) return [];
  // A full disk must not keep commands from running.
  const refusal = refusalOf(() => {
    rmSync(file, { force: true });
    writeFileSync(file, passwdWith([uid], home), { flag: 'wx' });
    chmodSync(file, 0o644);
  });
  return refusal === undefined ? [...WITH_PASSWD, file] : [];
}

/**
 * Returns a command prefix that sets environment variables. Put it after the change of user, so that variables such as
 * LD_PRELOAD reach no privileged program.
 */
export function withVariables(environment: Readonly<Record<string, string>>): readonly string[] {
  return ['env', ...Object.entries(environment).map(([name, value]) => `${name}=${value}`)];
}

export function signalGroup(group: number, signal: NodeJS.Signals): void {
  refusalOf(() => process.kill(-group, signal));
}
