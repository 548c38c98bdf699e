/** The accounts, groups and devices on this machine that a grant refers to. */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, type Stats, statSync } from 'node:fs';
import { join } from 'node:path';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Grant } from './grant.ts';
import { PATH } from './sandbox.ts';
import { trySystemCall } from '#core/node/try-system-call.ts';

/** systemd's range for dynamic users, which no distribution gives to accounts. */
export const DYNAMIC_UIDS = { first: 61_184, last: 65_519 } as const;
/** Without systemd, tasks have the lowest of those uids, and services and plugins each have a range above them. */
export const SERVICE_UIDS = { first: DYNAMIC_UIDS.first + 2_048, last: DYNAMIC_UIDS.first + 3_071 } as const;
export const PLUGIN_UIDS = { first: SERVICE_UIDS.last + 1, last: DYNAMIC_UIDS.last } as const;
export const SANDBOX_USER = 'robonet-task';

export interface Account {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
}

export function findAccount(name: string): Account {
  const { status, stdout } = spawnSync('getent', ['passwd', name], { encoding: 'utf8', env: { PATH }, timeout: 2_000 });
  if (status !== 0)
    throw new Fault(ERROR_CODE.invalidTask, `this node has no user '${name}'`, {
      next: inTerminal('Create the account there, or give another --user.'),
    });
  const [, , uid, gid, , home = '/'] = stdout.split(':');
  return { name, uid: Number(uid), gid: Number(gid), home };
}

export function loginVariables({ name, home }: Pick<Account, 'name' | 'home'>): Record<string, string> {
  return { USER: name, LOGNAME: name, HOME: home };
}

/** This machine's /etc/passwd with entries for sandbox users. ssh, git and whoami fail without one. */
export function passwdWith(uids: readonly number[], home: string): string {
  const entries = uids.map((uid) => `${SANDBOX_USER}:x:${String(uid)}:${String(uid)}::${home}:/bin/sh\n`);
  return `${readFileSync('/etc/passwd', 'utf8').trimEnd()}\n${entries.join('')}`;
}

/** The granted devices, with a folder such as /dev/snd replaced by its entries. */
export function deviceNodes({ devices = [] }: Grant): readonly string[] {
  return devices.flatMap((path) =>
    statOf(path)?.isDirectory() === true ? readdirSync(path).map((name) => join(path, name)) : [path],
  );
}

/** The groups that open the granted devices and folders, such as `video`. Never root's group. */
export function grantedGroups(grant: Grant): readonly number[] {
  const stats = [...deviceNodes(grant), ...(grant.write ?? [])].flatMap((path) => statOf(path) ?? []);
  return [
    ...new Set(stats.filter(({ gid, mode }) => gid !== 0 && ((mode >> 3) & ~mode & 0o6) !== 0).map(({ gid }) => gid)),
  ];
}

/** The first granted folder whose mode keeps the sandbox user from writing. */
export function unwritableFolder({ user, write = [] }: Grant): string | undefined {
  if (user !== undefined) return undefined;
  return write.find((path) => {
    const stats = statOf(path);
    return stats !== undefined && (stats.mode & (stats.gid === 0 ? 0o002 : 0o022)) === 0;
  });
}

/**
 * Returns a path's file status, or undefined on an error. The agent cannot see every path, so the sandboxed command
 * itself reports a missing one.
 */
const statOf = (path: string): Stats | undefined => trySystemCall(() => statSync(path));
