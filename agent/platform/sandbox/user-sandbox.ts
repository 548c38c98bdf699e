/** The sandbox without systemd: each running command has its own uid and resource limits. Its processes are found by that uid. */
import { chownSync, mkdtempSync, readdirSync, readFileSync, rmdirSync, unlinkSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../time/clock.ts';
import { accountSandbox } from './account-sandbox.ts';
import { DYNAMIC_UIDS, findAccount, grantedGroups, loginVariables, SANDBOX_USER } from './accounts.ts';
import { becomeSandboxUser, withUserName, withVariables } from './become.ts';
import { refusalOf } from './group-places.ts';
import { WITH_GUEST_NAME } from './guest.ts';
import { SANDBOX_LIMITS as LIMITS } from './limits.ts';
import { carryOut, memoryOf, PATH, type Sandbox, wordsOf } from './sandbox.ts';

/**
 * The number of uid ranges. Each agent process on a machine claims one, so that no agent kills the commands of another.
 */
const RANGES = 8;
const USERS = 256;
const RETRY_MS = 50;
/**
 * A shell script that deletes a command's folder. It runs as the folder's owner: a command may have removed its own
 * permissions, or left symbolic links that root must not follow.
 */
const CLEAR = 'chmod -R u+rwx "$1"; rm -rf -- "$1"';

/** Opens the sandbox that gives each command its own uid, after killing the commands that an earlier agent left. */
export async function openUserSandbox(): Promise<Sandbox> {
  let range = 0;
  while (range < RANGES - 1 && !(await claim(range))) range += 1;
  const first = firstUid() + range * USERS;
  endProcesses((user) => user >= first && user < first + USERS);
  return userSandbox(first);
}

/**
 * Returns the first uid for tasks. Tests override it, because a claim on a range holds in one network namespace, but a
 * kill also reaches the tasks of agents in containers.
 */
function firstUid(): number {
  const first = Number(process.env['ROBONET_FIRST_TASK_UID'] ?? DYNAMIC_UIDS.first);
  if (Number.isInteger(first) && first >= DYNAMIC_UIDS.first && first < 2 ** 31) return first;
  throw new Error(`ROBONET_FIRST_TASK_UID must be a uid from ${String(DYNAMIC_UIDS.first)}; unset it`);
}

/**
 * Claims a uid range by binding an abstract socket, which the kernel frees however the process ends. Resolves to false
 * if the range is taken.
 */
function claim(range: number): Promise<boolean> {
  return new Promise((resolve) => {
    const lock = createServer((socket) => socket.destroy()).on('error', () => resolve(false));
    lock.listen(`\0robonet-task-users-${String(range)}`, () => resolve(true)).unref();
  });
}

/** Kills the processes of these users, and returns whether there were any. */
function endProcesses(isMeant: (user: number) => boolean): boolean {
  let found = false;
  for (const name of readdirSync('/proc')) {
    if (!/^\d+$/.test(name)) continue;
    try {
      // The uid comes from the status file, because a process can make root the owner of its /proc folder.
      const [, state, user] =
        /^State:\s+(\S)[^]*^Uid:\s+(\d+)/m.exec(readFileSync(`/proc/${name}/status`, 'latin1')) ?? [];
      if (state === 'Z' || !isMeant(Number(user))) continue;
      found = true;
      process.kill(Number(name), 'SIGKILL');
    } catch (error) {
      if (!(error instanceof Error && 'code' in error && ['ENOENT', 'ESRCH'].includes(String(error.code)))) throw error; // it has ended
    }
  }
  return found;
}

/**
 * Returns a sandbox that assigns uids from `first` upward. Exported for its test, which passes another range so that it
 * kills no real command.
 */
export function userSandbox(first: number): Sandbox {
  const taken = new Set<number>();
  return (order) => {
    if (order.grant?.user !== undefined) return accountSandbox(order, findAccount(order.grant.user));
    let user = first;
    while (taken.has(user)) user += 1;
    taken.add(user);
    const become = becomeSandboxUser(user, grantedGroups(order.grant ?? {}));
    let hasEnded = false;
    let signalling = 0;
    const signal = (name: 'TERM' | 'KILL', after: () => void = () => undefined): void => {
      signalling += 1;
      carryOut([...become, '/bin/sh', '-c', `kill -${name} -1`], () => {
        signalling -= 1;
        after();
      });
    };
    // A kill as the same user reaches all processes at once, but they can kill the sender first. Root is safe from that, but signals them one by one. Use
    // both until none is left.
    const endAll = (isWanted: () => boolean, after: () => void): void => {
      if (!isWanted()) return;
      signal('KILL', () => {
        if (endProcesses((other) => other === user)) systemClock.after(RETRY_MS, () => endAll(isWanted, after));
        else after();
      });
    };
    // A pending kill must not hit the next command with this uid.
    const free = (): void => {
      if (signalling > 0) systemClock.after(RETRY_MS, free);
      else taken.delete(user);
    };
    const folder = mkdtempSync(join(tmpdir(), 'robonet-task-'));
    chownSync(folder, user, user);
    const limits = [`--nproc=${String(LIMITS.processesMax)}`, `--data=${String(memoryOf(order))}`, '--core=0'];
    const passwd = `${folder}.passwd`;
    const withName = withUserName(user, folder, passwd);
    const hasNamespaces = withName.length > 0;
    return {
      argv: [
        ...withName,
        ...(order.isGuest === true && hasNamespaces ? WITH_GUEST_NAME : []),
        'prlimit',
        ...limits,
        ...become,
        ...withVariables(order.environment),
        ...wordsOf(order),
      ],
      cwd: folder,
      environment: {
        ...order.secrets,
        PATH,
        LANG: 'C.UTF-8',
        TMPDIR: folder,
        ...loginVariables({ name: SANDBOX_USER, home: folder }),
      },
      stop: () => {
        signal('TERM');
        systemClock.after(LIMITS.graceMs, () =>
          endAll(
            () => !hasEnded,
            () => undefined,
          ),
        );
      },
      cleanUp: (isEmpty = false) => {
        hasEnded = true;
        refusalOf(() => unlinkSync(passwd));
        const removeFolder = (): void => {
          // Most commands leave no files, which saves a process.
          if (refusalOf(() => rmdirSync(folder)) === undefined) free();
          else carryOut([...become, '/bin/sh', '-c', CLEAR, 'sh', folder], free);
        };
        if (isEmpty) removeFolder();
        else endAll(() => true, removeFolder);
      },
    };
  };
}
