import { outputOf } from '../sandbox/execution.ts';
import { hasSystemd } from './root-unit.ts';

const QUERY = ['systemctl', 'is-system-running'];

/**
 * Whether the machine is shutting down. The agent then outlives the workloads for up to a minute while it hands volumes
 * over, so their exits and failed starts do not count as failures.
 */
export async function isSystemStopping(): Promise<boolean> {
  if (!hasSystemd()) return false;
  const first = await outputOf(QUERY);
  // systemd sends SIGTERM to the agent and then to its children, which can include this query.
  const wasKilled = first.code === null;
  const { stdout } = wasKilled ? await outputOf(QUERY) : first;
  return stdout.trim() === 'stopping';
}
