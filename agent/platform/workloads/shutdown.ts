import { outputOf } from '../sandbox/execution.ts';
import { hasSystemd } from './root-unit.ts';

/** Matches the job that ends a shutdown after which the machine starts again. */
const REBOOT_JOB = /^\s*\d+\s+(?:reboot|kexec|soft-reboot)\.target\s+start\b/m;

async function query(...words: readonly string[]): Promise<string> {
  if (!hasSystemd()) return '';
  const first = await outputOf(['systemctl', ...words]);
  // systemd sends SIGTERM to the agent and then to its children, which can include this query.
  const wasKilled = first.code === null;
  return (wasKilled ? await outputOf(['systemctl', ...words]) : first).stdout;
}

/**
 * Whether the machine is shutting down. The agent then outlives the workloads for up to a minute while it hands volumes
 * over, so their exits and failed starts do not count as failures.
 */
export async function isSystemStopping(): Promise<boolean> {
  return (await query('is-system-running')).trim() === 'stopping';
}

/** Whether the machine is shutting down in order to start again. */
export async function isSystemRebooting(): Promise<boolean> {
  return REBOOT_JOB.test(await query('list-jobs', '--no-legend', '--full'));
}
