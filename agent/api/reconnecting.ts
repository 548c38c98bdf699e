/** Follows work that outlasts the connection through which a command has started it. */
import { isTransient } from '#agent/platform/operations/rules.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { printable } from '#core/terminal/table.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { AgentClient } from './client.ts';

/** How long a command tries to reconnect. It covers the reboot of a mesh's only node. */
const RECONNECT_MS_MAX = 3 * MINUTE;
/** An attempt that has lasted this long was connected, because a silent node is given up sooner. */
const CONNECTED_MS_MIN = MINUTE;
const PAUSE_MS = SECOND / 2;

export interface FollowContext {
  readonly signal: AbortSignal;
  readonly output?: { note(line: string): void };
}

/**
 * Yields the items of `open`. If the connection is lost, it connects to any member, or to the local agent when that is
 * back, and calls `open` again with `isResumed`. `open` must then continue the same work, without starting it anew.
 */
export async function* reconnecting<Item>(
  client: AgentClient,
  open: (isResumed: boolean) => AsyncIterable<Item>,
  { signal, output }: FollowContext,
): AsyncGenerator<Item, void> {
  let lostAt: number | undefined;
  for (let isResumed = false; ; isResumed = true) {
    const openedAt = systemClock.mono();
    try {
      for await (const item of open(isResumed)) {
        lostAt = undefined;
        yield item;
      }
      return;
    } catch (error) {
      if (signal.aborted || !isTransient(error) || !client.reconnect()) throw error;
      const now = systemClock.mono();
      if (lostAt === undefined || now - openedAt >= CONNECTED_MS_MIN) {
        lostAt = now;
        output?.note(printable(`${messageOf(error)}; reconnecting`));
      }
      if (now - lostAt > RECONNECT_MS_MAX) throw error;
    }
    await systemClock.sleep(PAUSE_MS, { signal });
  }
}

/** Like `reconnecting`, for a call that may be repeated. */
export async function callReconnecting<Result>(
  client: AgentClient,
  call: () => Promise<Result>,
  context: FollowContext,
): Promise<Result> {
  async function* open(): AsyncGenerator<Result> {
    yield await call();
  }
  const [result] = await Array.fromAsync(reconnecting(client, open, context));
  return result as Result;
}
