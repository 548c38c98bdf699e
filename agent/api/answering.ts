import { dirname } from 'node:path';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { AgentClient } from './client.ts';
import { endWords, lastEnd } from './last-end.ts';

const START_MS_MAX = 15_000;
const POLL_MS = 100;

/** Waits until the agent responds. Gives up early if it has exited and will not be restarted. */
export async function answering(client: AgentClient, signal: AbortSignal): Promise<OutputOf<Api['status']>> {
  const deadline = systemClock.mono() + START_MS_MAX;
  for (;;) {
    try {
      return await client.call('status', {}, { signal });
    } catch (error) {
      if (!isFault(error, ERROR_CODE.agentNotRunning)) throw error;
      const end = lastEnd(dirname(client.path));
      if (end?.retry === 'never')
        throw new Fault(ERROR_CODE.agentDidNotStart, `the agent did not start: ${endWords(end)}`, {
          cause: error,
          next: end.next,
        });
      if (systemClock.mono() > deadline) {
        const silence = `the agent did not respond on ${client.path} within ${String(START_MS_MAX / 1_000)} s`;
        if (end === undefined) throw new Fault(ERROR_CODE.agentDidNotStart, silence, { cause: error });
        throw new Fault(ERROR_CODE.agentDidNotStart, `${silence}: ${endWords(end)}`, { cause: error, next: end.next });
      }
    }
    await systemClock.sleep(POLL_MS);
  }
}
