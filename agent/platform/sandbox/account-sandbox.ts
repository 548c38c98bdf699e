/** A command under a granted account, without systemd. The account has other processes, so the command is stopped by its process group. */
import { chownSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Account, loginVariables } from './accounts.ts';
import { becomeAccount, withVariables } from './become.ts';
import { SANDBOX_LIMITS as LIMITS } from './limits.ts';
import { inProcessGroup } from './process-group.ts';
import { carryOut, type Confined, memoryOf, PATH, type SandboxCommand, wordsOf } from './sandbox.ts';

export function accountSandbox(order: SandboxCommand, account: Account): Confined {
  const folder = mkdtempSync(join(tmpdir(), 'robonet-task-'));
  chownSync(folder, account.uid, account.gid);
  const argv = [
    'prlimit',
    `--data=${String(memoryOf(order))}`,
    '--core=0',
    ...becomeAccount(account),
    ...withVariables(order.environment),
    ...wordsOf(order),
  ];
  const environment = { ...order.secrets, PATH, LANG: 'C.UTF-8', TMPDIR: folder, ...loginVariables(account) };
  const confined = inProcessGroup({ argv, cwd: folder, environment }, LIMITS.graceMs);
  return {
    ...confined,
    cleanUp: () => {
      confined.cleanUp();
      carryOut([...becomeAccount(account), 'rm', '-rf', '--one-file-system', '--', folder]);
    },
  };
}
