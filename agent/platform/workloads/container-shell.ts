/** The node's root shell for the short commands that watch containers. */
import { SECOND } from '#core/time/time.ts';
import { systemClock } from '../time/clock.ts';
import { seconds } from './container-arguments.ts';
import { RootShells } from './root-shell.ts';

/** A command waits this long for the one before it, and then gets another shell. */
const PATIENCE_MS = 250;

/**
 * The shell outlasts Docker's default interval between health checks. A busy neighbour must not make a check time out;
 * the checked command runs with its container's own weight.
 */
const shells = new RootShells(40 * SECOND, ['CPUWeight=500']);
let lastTurn: Promise<unknown> = Promise.resolve();

/** Returns the output. Without `timeoutMs`, the command must limit its own time. */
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
