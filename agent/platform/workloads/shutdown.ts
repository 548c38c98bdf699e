import { outputOf } from '../sandbox/execution.ts';
import { hasSystemd } from './root-unit.ts';

/** The agent outlives the workloads in a shutdown, for up to a minute while it hands volumes over. Their ends and failed starts are then no failures. */
export async function isSystemStopping(): Promise<boolean> {
  return hasSystemd() && (await outputOf(['systemctl', 'is-system-running'])).stdout.trim() === 'stopping';
}
