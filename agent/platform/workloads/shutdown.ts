import { outputOf } from '../sandbox/execution.ts';
import { hasSystemd } from './root-unit.ts';

const QUERY = ['systemctl', 'is-system-running'];

/** The agent outlives the workloads in a shutdown, for up to a minute while it hands volumes over. Their ends and failed starts are then no failures. */
export async function isSystemStopping(): Promise<boolean> {
  if (!hasSystemd()) return false;
  const first = await outputOf(QUERY);
  // systemd sends SIGTERM to the agent and then to its children, which can include this query.
  const wasKilled = first.code === null;
  const { stdout } = wasKilled ? await outputOf(QUERY) : first;
  return stdout.trim() === 'stopping';
}
