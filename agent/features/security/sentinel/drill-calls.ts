/** The side of a drill's target: calls unknown methods on the other nodes until they disconnect it. */
import { isUnsupportedByPeer } from '#agent/platform/calls/older-agents.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { DRILL_METHODS } from './drill.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';

const ROUND_MS = LIMITS.windowMs / 3;
/** One window for the alert, three for each further stage, and two to spare. */
const CALLS_MS_MAX = 9 * LIMITS.windowMs;

/**
 * Checks that every linked node can tell a drill from an attack, and returns the function that makes the calls. That
 * function resolves when it has stopped calling.
 */
export async function prepareDrill({ members, node, rpc, signal }: Platform): Promise<() => Promise<void>> {
  /** The nodes that have said that they can tell a drill from an attack. Only these get the drill's calls. */
  const observers = new Set<string>();
  const unasked = (): readonly NodeView[] =>
    members.list().filter((each) => !each.self && each.link === 'open' && !isRemote(each) && !observers.has(each.aid));
  const ask = async ({ aid, name }: NodeView): Promise<void> => {
    await rpc.call(aid, 'sentinel.drill-ready', {}).catch((error: unknown) => {
      if (!isUnsupportedByPeer(error)) throw error;
      throw new Fault(
        ERROR_CODE.invalidRequest,
        `the agent on ${name} is too old, and would take the drill for an attack`,
        { next: inTerminal('Run `robonet update --everywhere`.') },
      );
    });
    observers.add(aid);
  };
  await Promise.all(unasked().map(ask));
  return async () => {
    const end = systemClock.mono() + CALLS_MS_MAX;
    const isConnected = (): boolean => observers.values().every((aid) => members.get(aid)?.link === 'open');
    while (systemClock.mono() < end && isConnected()) {
      // The quorum may need a node whose link has opened since, as it does just after a restart.
      for (const member of unasked()) void ask(member).catch(ignoreFault);
      for (const aid of observers)
        for (const method of DRILL_METHODS)
          void node.request(aid, method, new Uint8Array(0), ROUND_MS).catch(ignoreFault);
      await systemClock.sleep(ROUND_MS, { signal });
    }
  };
}
