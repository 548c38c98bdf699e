/** The real fence script, with a staged /proc and control groups. Its clock stands at 100 s after boot. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { onTestFinished } from 'vitest';
import { LinuxFences } from '#agent/platform/workloads/linux-fences.ts';
import { FENCE } from '#agent/platform/workloads/shell/scripts.ts';

/** It guards the service `db`. */
export function stagedFence(agentState = 'S') {
  const folder = mkdtempSync(join(tmpdir(), 'fence-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const read = (path: string): string => readFileSync(join(folder, path), 'utf8').trim();
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  };
  write('uptime', '100.00 0\n');
  write(`${process.pid}/stat`, `1 (robonet) ${agentState} 0\n`);
  for (const path of ['robonet-fence.service/cgroup.procs', 'fence/db.guarded', 'systemctl']) write(path, '');
  /** Runs commands after the script's definitions. The calls of systemctl go to the file of that name. */
  const run = async (commands = 'round'): Promise<void> => {
    await new Promise(setImmediate);
    const script = `${FENCE}\nsystemctl() { echo "$*" >>systemctl; }\n${commands}; wait`;
    await promisify(execFile)('bash', ['-c', script, 'fence', '', folder, folder, folder], { cwd: folder });
  };
  return { fences: new LinuxFences(folder), folder, read, write, run };
}
