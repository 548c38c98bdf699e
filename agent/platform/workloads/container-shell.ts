/** The node's root shell for the short commands that watch containers. */
import { SECOND } from '#core/time/time.ts';
import { systemClock } from '../time/clock.ts';
import { seconds } from './container-arguments.ts';
import { RootShells } from './root-shell.ts';

/** The longest time that a command waits for the one before it. It then runs in another shell. */
const PATIENCE_MS = 250;

/**
 * The root shells for container checks. An idle shell outlasts Docker's default interval between health checks. The
 * high CPU weight keeps a busy app from making a check time out; the checked command runs with its container's own
 * weight.
 */
const shells = new RootShells(40 * SECOND, ['CPUWeight=500']);
let lastTurn: Promise<unknown> = Promise.resolve();

/**
 * Runs a command as root after the previous one, and returns its output. Without `timeoutMs`, the command must limit
 * its own time.
 */
export function runInTurn(command: readonly string[], timeoutMs?: number): Promise<Buffer> {
  const limit = timeoutMs === undefined ? [] : ['timeout', '-k', '1', seconds(timeoutMs)];
  const { promise: turn, resolve: endTurn } = Promise.withResolvers<void>();
  const output = lastTurn.then(() => {
    const timer = systemClock.after(PATIENCE_MS, endTurn);
    return shells.run([...limit, ...command]).finally(() => {
      clearTimeout(timer);
      endTurn();
    });
  });
  lastTurn = turn;
  return output;
}
