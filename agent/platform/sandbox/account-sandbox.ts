/** A command under a granted account, without systemd. The account has other processes, so the command is stopped by its process group. */
import { chownSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Account, loginVariables } from './accounts.ts';
import { becomeAccount, signalGroup, withVariables } from './become.ts';
import { SANDBOX_LIMITS as LIMITS } from './limits.ts';
import { carryOut, type Confined, memoryOf, PATH, type SandboxCommand, wordsOf } from './sandbox.ts';

export function accountSandbox(order: SandboxCommand, account: Account): Confined {
  const folder = mkdtempSync(join(tmpdir(), 'robonet-task-'));
  chownSync(folder, account.uid, account.gid);
  let leader: number | undefined;
  let killer: NodeJS.Timeout | undefined;
  return {
    argv: ['prlimit', `--data=${String(memoryOf(order))}`, '--core=0', ...becomeAccount(account), ...withVariables(order.environment), ...wordsOf(order)],
    cwd: folder,
    environment: { ...order.secrets, PATH, LANG: 'C.UTF-8', TMPDIR: folder, ...loginVariables(account) },
    started: (group) => (leader = group),
    stop: (group) => {
      signalGroup(group, 'SIGTERM');
      killer = setTimeout(signalGroup, LIMITS.graceMs, group, 'SIGKILL');
    },
    cleanUp: () => {
      clearTimeout(killer);
      if (leader !== undefined) signalGroup(leader, 'SIGKILL');
      carryOut([...becomeAccount(account), 'rm', '-rf', '--one-file-system', '--', folder]);
    },
  };
}
